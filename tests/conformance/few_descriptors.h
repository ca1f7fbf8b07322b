#pragma once
// FewDescriptors: leaves the process only `left` free file descriptors, until it is destroyed.
// Unrelated work that needs a descriptor, such as a sanitizer's first check of a class, must have
// happened before.

#include <sys/resource.h>
#include <unistd.h>

namespace dogfs::conformance {

class FewDescriptors {
 public:
  explicit FewDescriptors(int left) {
    getrlimit(RLIMIT_NOFILE, &before_);
    const int lowest_free = dup(0);
    close(lowest_free);
    rlimit few = before_;
    // For `left` 0, forbids all new descriptors, since another thread may still free a low number.
    few.rlim_cur = static_cast<rlim_t>(left == 0 ? STDERR_FILENO + 1 : lowest_free + left);
    setrlimit(RLIMIT_NOFILE, &few);
  }
  ~FewDescriptors() { setrlimit(RLIMIT_NOFILE, &before_); }
  FewDescriptors(const FewDescriptors&) = delete;
  FewDescriptors& operator=(const FewDescriptors&) = delete;

 private:
  rlimit before_{};
};

}  // namespace dogfs::conformance
