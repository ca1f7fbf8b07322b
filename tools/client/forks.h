#pragma once
// Makes fork() safe for a program with clients. A child has only the thread that forked, so a lock
// that another thread held, such as one of OpenSSL's, would stay held there for ever. Therefore the
// threads of all clients pause between two pieces of work while the process is copied.

#include <cstddef>
#include <cstdint>

namespace dogfs {

namespace net {
class Loop;
}

// The loop and its pool pause during each fork while this object lives.
class ForkPauseHook {
 public:
  ForkPauseHook(net::Loop& loop, size_t compute_threads);
  ~ForkPauseHook();
  ForkPauseHook(const ForkPauseHook&) = delete;
  ForkPauseHook& operator=(const ForkPauseHook&) = delete;

 private:
  net::Loop& loop_;
};

// Differs between a process and each of its forks.
uint64_t fork_generation();

}  // namespace dogfs
