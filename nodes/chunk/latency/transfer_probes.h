#pragma once
// TransferProbes: how long a chunk server's own links take for a test transfer. A single ping
// passes a link that has low bandwidth or loses packets; a train of pings with bulk bytes does not.
// The quickest of a few peers counts. No train is sent until a writer calls a shard late, the
// leader asks, or an occasional padded ping gets stuck. Owned by the Heartbeat, which runs run();
// one thread.

#include <optional>
#include <vector>

#include "core/base/buffer.h"
#include "core/base/time.h"
#include "core/env/env.h"
#include "core/env/event.h"
#include "core/env/network.h"
#include "core/env/task.h"
#include "core/proto/messages.h"
#include "nodes/chunk/latency/link_probes.h"

namespace dogfs::nodes {

class TransferProbes {
 public:
  TransferProbes(Env& env, rpc::Client& rpc, const LinkProbes& links)
      : env_(env), rpc_(rpc), links_(links), wanted_(env), train_ended_(env) {}

  // Registers the handler for writers' reports of late shards.
  void register_with(rpc::Server& server);
  // Runs test transfers on demand, until cancelled.
  Task<> run();
  void tell(proto::HeartbeatRequest& request) const;
  void take(const proto::HeartbeatReply& reply);

 private:
  Task<> await_reason();
  Task<> rest();
  bool has_result() const;
  Task<> test_peers(Nursery& children);
  Task<> test_peer(Address peer, Buffer load);
  // Times a burst of pings. Nothing: no answer. Outliers::kEndless: only small packets pass.
  Task<std::optional<Duration>> time_packet_train(Address peer, Buffer load);

  Env& env_;
  rpc::Client& rpc_;
  const LinkProbes& links_;
  Event wanted_;
  Event train_ended_;
  std::vector<std::optional<Duration>> trains_;  // times of this round's finished bursts
  std::optional<Duration> time_;
  Instant holds_until_;
  int hurried_rounds_ = 0;  // consecutive rounds with a shortened pause
  std::optional<Instant> called_late_;
  bool suspect_ = false;  // the leader suspects this server's links
};

}  // namespace dogfs::nodes
