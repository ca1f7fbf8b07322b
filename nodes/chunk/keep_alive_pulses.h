#pragma once
// KeepAlivePulses: in a large partitioned cluster, a chunk server with nothing to report sends only
// a keep-alive, a pulse. It goes to the metadata server that the root group's leader has named, its
// gatherer. That leader still gets a heartbeat when anything changes that it acts on, when a pulse
// fails, and every kHeartbeatAtLeastEvery for the figures that it only shows. Owned by the
// Heartbeat; one thread.

#include <chrono>
#include <cstdint>
#include <optional>

#include "core/base/error.h"
#include "core/base/time.h"
#include "core/env/env.h"
#include "core/env/network.h"
#include "core/env/task.h"
#include "core/proto/messages.h"

namespace dogfs::nodes {

class GroupLeaders;

class KeepAlivePulses {
 public:
  static constexpr Duration kHeartbeatAtLeastEvery = std::chrono::seconds(15);

  // `interval` is the time from one heartbeat or pulse to the next.
  KeepAlivePulses(Env& env, GroupLeaders& leaders, Duration interval)
      : env_(env), leaders_(leaders), interval_(interval) {}

  // Call at the start of each round of the heartbeat loop.
  void begin() { round_begun_ = env_.now(); }
  // Records that the root group's leader has answered this round's heartbeat.
  void answered(const proto::HeartbeatRequest& heartbeat, const proto::HeartbeatReply& reply);
  // Forces full heartbeats, instead of keep-alives, until the leader answers a heartbeat.
  void pause() { gatherer_.reset(); }

  // Whether the heartbeat would tell the leader nothing that it needs now.
  bool can_replace(const proto::HeartbeatRequest& heartbeat) const;
  bool due() const;
  // Sends a pulse; requires can_replace(). After an error, full heartbeats are used for a while.
  Task<Result<proto::HeartbeatReply>> send(proto::HeartbeatRequest heartbeat);
  // Shortens the wait before the next heartbeat round, so that the next keep-alive is not late.
  Duration shorten(Duration wait) const;

 private:
  Env& env_;
  GroupLeaders& leaders_;
  const Duration interval_;
  std::optional<Address> gatherer_;
  Instant round_begun_;
  Instant last_sign_;  // when the round of the last heartbeat or pulse began
  Instant last_heartbeat_;
  Instant avoided_until_;
  uint64_t told_digest_ = 0;
  uint64_t told_used_bytes_ = 0;
};

}  // namespace dogfs::nodes
