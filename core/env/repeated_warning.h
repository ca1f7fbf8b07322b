#pragma once
// RepeatedWarning: a rate-limited warning about an operation that is being retried. Failures in the
// first five seconds are logged at debug level. After that, one warning is logged per minute.

#include <utility>

#include "core/base/time.h"
#include "core/env/env.h"

namespace dogfs {

class RepeatedWarning {
 public:
  explicit RepeatedWarning(Env& env) : env_(env), next_(env.now() + kPatience) {}

  template <class... Args>
  void say(fmt::format_string<Args...> text, Args&&... args) {
    if (env_.now() < next_) return env_.log().debug(text, std::forward<Args>(args)...);
    next_ = env_.now() + kEvery;
    env_.log().warning(text, std::forward<Args>(args)...);
  }

 private:
  static constexpr Duration kPatience = 5s;
  static constexpr Duration kEvery = 60s;

  Env& env_;
  Instant next_;
};

}  // namespace dogfs
