#pragma once
// RetryPause: the pause between two attempts of a command that waits for others. It tells the
// reason after some seconds, and again once a minute. Owned by the waiting task.

#include "core/base/error.h"
#include "core/env/env.h"
#include "tools/dogfs/cli/output.h"

namespace dogfs::tool {

class RetryPause {
 public:
  RetryPause(Env& env, Output& output) : env_(env), output_(output), tell_at_(env.now() + 3s) {}

  Task<> pause(Error reason) {
    if (env_.now() >= tell_at_) {
      output_.note("waiting: " + reason.message);
      tell_at_ = env_.now() + 60s;
    }
    co_await env_.sleep(500ms);
  }

 private:
  Env& env_;
  Output& output_;
  Instant tell_at_;
};

}  // namespace dogfs::tool
