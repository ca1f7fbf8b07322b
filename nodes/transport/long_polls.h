#pragma once
// Long polls: queries that the leader holds back until it has news. The leader and its clients must
// agree on which queries those are, and on how long the hold lasts. Pure functions.

#include <variant>

#include "core/base/time.h"
#include "core/namespace/api/queries.h"

namespace dogfs::nodes {

inline constexpr Duration kLongPollHeldFor = 1s;

inline bool is_long_poll(const metadata::Query& query) {
  if (const auto* events = std::get_if<metadata::EventsQuery>(&query)) return events->waits;
  const auto* queues = std::get_if<metadata::WebhookQueuesQuery>(&query);
  return queues != nullptr && queues->gateway != 0;
}

}  // namespace dogfs::nodes
