#pragma once
// ClientActivity: whether clients read or write shards here at the moment, and whether they wait
// longer than they do without repairs, so that repair gives way to them. Other servers do not
// count: they name their node when they connect. Owned by the chunk node; one thread.

#include <algorithm>

#include "core/base/time.h"
#include "core/env/env.h"
#include "core/rpc/types.h"

namespace dogfs::nodes {

class ClientActivity {
 public:
  explicit ClientActivity(Env& env) : env_(env) {}

  void called(const rpc::Peer& peer) {
    (peer.identity.node ? last_of_server_ : last_) = env_.now();
  }
  // Notes that a read or write that began at `begun` has finished.
  void served(const rpc::Peer& peer, Instant begun) {
    if (peer.identity.node) return;
    const Duration took = env_.now() - begun;
    latency_ += (took - latency_) / kLatencyCalls;
    if (last_of_server_ && env_.now() - *last_of_server_ < kRecent) return;
    usual_calls_ = std::min(usual_calls_ + 1, kUsualCalls);
    usual_ += (took - usual_) / usual_calls_;
  }
  // Whether the latency of clients is more than 1.5 times the usual latency.
  bool clients_are_slowed() const { return usual_calls_ > 0 && 2 * latency_ > 3 * usual_; }
  bool recent() const { return last_ && env_.now() - *last_ < kRecent; }

 private:
  static constexpr Duration kRecent = std::chrono::seconds(1);

  // The lengths of the moving averages, in calls.
  static constexpr int kLatencyCalls = 8;
  static constexpr int kUsualCalls = 256;

  Env& env_;
  std::optional<Instant> last_;
  std::optional<Instant> last_of_server_;
  Duration latency_{};
  Duration usual_{};  // the latency while no other server reads or writes here
  int usual_calls_ = 0;
};

}  // namespace dogfs::nodes
