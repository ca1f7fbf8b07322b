#pragma once
// LastUse: how long a client has left something unused that servers end after a silence, such as a
// session. The monotonic clock stands still while a machine is suspended, so the wall clock counts,
// too. A step of the wall clock can only make the time seem longer.

#include "core/base/time.h"
#include "core/env/env.h"

namespace dogfs::nodes {

class LastUse {
 public:
  LastUse() = default;
  explicit LastUse(Env& env) { note(env); }

  void note(Env& env) {
    at_ = env.now();
    date_ = env.wall_now();
  }
  // Also true if there was no use.
  bool is_older_than(Duration time, Env& env) const {
    return at_ <= env.now() - time ||
           Duration(env.wall_now().nanoseconds - date_.nanoseconds) >= time;
  }

 private:
  Instant at_ = Instant::min();
  WallTime date_;
};

}  // namespace dogfs::nodes
