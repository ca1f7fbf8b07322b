#pragma once
// EventDesk: the leader's part in events. It holds back long polls, remembers which gateway
// delivers each webhook's queue, and expires the feeds' old events. Claims live only in memory,
// since a lost claim causes only duplicates. Owned by the RequestService; one thread.

#include <cstdint>
#include <map>
#include <string>

#include "core/env/env.h"
#include "core/env/task.h"
#include "core/namespace/api/queries.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {

class EventDesk {
 public:
  EventDesk(Env& env, MetadataGroup& group) : env_(env), group_(group) {}

  // Runs until it is cancelled.
  Task<> expire_feeds();

  // Ends when the long poll has news, or after a second.
  Task<> await_news(metadata::Query query);

  // Updates the asking gateway's claims, and adds grants and failures to the answer.
  void assign(const metadata::WebhookQueuesQuery& query, metadata::WebhookQueues& answer);

 private:
  struct Claim {
    uint64_t gateway = 0;
    Instant until = {};
    // The gateway has given up. Until `until`, only other gateways get the queue.
    bool is_given_up = false;
    std::string failure = {};
    uint64_t failed_behind = 0;  // WebhookQueue::delivered at the time of the failure
  };

  bool has_news(const metadata::Query& query) const;
  bool may_claim(const std::string& webhook, uint64_t gateway) const;

  Env& env_;
  MetadataGroup& group_;
  std::map<std::string, Claim> claims_;
};

}  // namespace dogfs::nodes
