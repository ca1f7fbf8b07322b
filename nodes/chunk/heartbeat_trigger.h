#pragma once
// HeartbeatTrigger: lets the parts of a chunk server have the next heartbeat sent at once, because
// they have news for the leader or want work from it. Requests that come close together share a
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
  // Until the leader has answered a heartbeat that began after all requests so far; a second at
  // most.
  Task<> delivered();

  // For the heartbeat: before it looks at what it has to say, and when it has ended.
  void begin();
  void end(bool answered);
  // Until the next heartbeat is due.
  Task<> wait(Duration interval);

 private:
  Env& env_;
  Event changed_;
  uint64_t requested_ = 0;  // counts requests
  uint64_t sent_ = 0;       // of those, before the last heartbeat began
  uint64_t delivered_ = 0;  // of those, before the last answered heartbeat began
  Instant begun_{};
  bool answered_ = true;  // the last heartbeat
};

}  // namespace dogfs::nodes
