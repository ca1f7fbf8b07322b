#include "nodes/transport/world/server_addresses.h"

#include <utility>

#include "core/rpc/waits.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {

std::string_view ServerAddresses::of(NodeId server, std::string_view named, Instant located) const {
  const placement::Node* known = located <= asked_ ? map_.find(server) : nullptr;
  return known == nullptr || known->address.empty() ? named : std::string_view(known->address);
}

Task<bool> ServerAddresses::renew() {
  const Instant asked = calls_.env().now();
  const uint64_t history = calls_.world()->history();
  const metadata::MapQuery query{.since = history == history_ ? map_.version() : MapVersion()};
  Session session(calls_.env(), calls_, waits::kSearch, std::nullopt);
  auto changes = co_await session.query_for<placement::MapChanges>(query);
  if (!changes || history != calls_.world()->history()) co_return false;
  if (asked < asked_) co_return true;
  map_.merge(std::move(changes->value));
  history_ = history;
  asked_ = asked;
  co_return true;
}

}  // namespace dogfs::nodes
