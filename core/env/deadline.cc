#include "core/env/deadline.h"

namespace dogfs {

Deadline::Deadline(Env& env, Stream& stream, Duration limit) : env_(env) {
  timer_ = env.operations().park([this, &stream](error_code, size_t) {
    expired_ = true;
    stream.close();
  });
  env.clock().complete_at(env.now() + limit, timer_);
}

Deadline::~Deadline() { env_.operations().discard(timer_); }

}  // namespace dogfs
