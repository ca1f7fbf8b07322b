#pragma once
// HeartbeatTrigger: lets the parts of a chunk server have the next heartbeat sent at once, because
// they have updates for the leader or want work from it. Requests that come close together share a
// heartbeat. While the leader does not answer, heartbeats keep their interval and nobody waits for
// them. Owned by the chunk node; one thread.

#include <cstdint>

#include "core/base/time.h"
#include "core/env/event.h"
#include "core/env/task.h"

namespace dogfs::nodes {

class HeartbeatTrigger {
 public:
  explicit HeartbeatTrigger(Env& env) : env_(env), changed_(env) {}

  void request();
  // Waits until the leader has answered a heartbeat that began after all requests so far, for a
  // second at most.
  Task<> delivered();

  // The heartbeat loop calls begin() before it builds its report, and end() after the call.
  void begin();
  void end(bool answered);
  // Waits until the next heartbeat is due.
  Task<> wait(Duration interval);

 private:
  Env& env_;
  Event changed_;
  uint64_t requested_ = 0;  // counts requests
  uint64_t sent_ = 0;       // requested_ when the last heartbeat began
  uint64_t delivered_ = 0;  // requested_ when the last answered heartbeat began
  Instant begun_{};
  bool answered_ = true;  // whether the last heartbeat was answered
};

}  // namespace dogfs::nodes
