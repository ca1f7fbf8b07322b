#pragma once
// BufferBudget: bytes that requests take and give back. A request that does not fit waits. One
// request always passes, however large it is. One thread.

#include "core/env/event.h"

namespace dogfs::mount {

class BufferBudget {
 public:
  BufferBudget(Env& env, size_t bytes_max) : bytes_max_(bytes_max), freed_(env) {}

  size_t used() const { return used_; }
  bool has_space(size_t bytes) const { return used_ == 0 || used_ + bytes <= bytes_max_; }
  Task<> wait() { return freed_.wait(); }
  Task<bool> wait_for(Duration limit) { return freed_.wait_for(limit); }

  void take(size_t bytes) { used_ += bytes; }
  void give_back(size_t bytes) {
    used_ -= bytes;
    freed_.notify();
  }

 private:
  const size_t bytes_max_;
  size_t used_ = 0;
  Event freed_;
};

}  // namespace dogfs::mount
