#pragma once
// LifecycleSweeper: removes what the lifecycles of buckets say has expired. Every gateway has one,
// and they take turns, about once an hour. A removal names the version that was judged, so a sweep
// that is late, or double, removes nothing else. Time is the earlier of two clocks, the gateway's
// and the leader's. Owned by the gateway, which runs run().

#include "core/s3/lifecycle.h"
#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes {

class LifecycleSweeper {
 public:
  LifecycleSweeper(Env& env, Client& client, int64_t day_seconds)
      : env_(env), client_(client), day_(day_seconds) {}

  // For ever.
  Task<> run();

 private:
  Task<Result<void>> sweep();
  Task<Result<std::optional<int64_t>>> take_turn();
  int64_t interval() const;

  Env& env_;
  Client& client_;
  const int64_t day_;
};

}  // namespace dogfs::nodes
