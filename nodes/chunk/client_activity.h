#pragma once
// ClientActivity: whether clients read or write shards here at the moment, so that repair gives way
// to them. Other servers do not count: they name their node when they connect. Owned by the chunk
// node; one thread.

#include "core/base/time.h"
#include "core/env/env.h"
#include "core/rpc/types.h"

namespace dogfs::nodes {

class ClientActivity {
 public:
  explicit ClientActivity(Env& env) : env_(env) {}

  void called(const rpc::Peer& peer) {
    if (!peer.identity.node) last_ = env_.now();
  }
  bool recent() const { return last_ && env_.now() - *last_ < kRecent; }

 private:
  static constexpr Duration kRecent = std::chrono::seconds(1);

  Env& env_;
  std::optional<Instant> last_;
};

}  // namespace dogfs::nodes
