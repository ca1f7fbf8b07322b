#pragma once
// KernelGeneration: the one number that ends all that a mount believes about its kernel's caches:
// pages, attributes, names, and the settled uses of locks. Each belief about an inode counts from
// this number (inode_table.h), so raising it visits no inode and misses none. It rises when a
// worker takes over from a crashed worker, and when the world changes (world_changes.h). One
// thread.

#include <cstdint>

#include "core/base/time.h"

namespace dogfs::mount {

class KernelGeneration {
 public:
  // `cache_for`: how long the kernel keeps an answer.
  KernelGeneration(Duration cache_for, bool takes_over)
      : cache_for_(cache_for), is_inherited_(takes_over), number_(takes_over ? 1 : 0) {}

  uint64_t number() const { return number_; }
  void raise(Instant now) {
    ++number_;
    older_answers_until_ = now + cache_for_;
  }
  // Call when the worker begins to serve. Requests of the kernel have waited for it until now.
  void start_serving(Instant now) {
    if (is_inherited_) older_answers_until_ = inherited_answers_until_ = now + cache_for_;
  }

  // Whether the kernel may hold inodes that this worker has not heard of.
  bool is_inherited() const { return is_inherited_; }
  // Until then the kernel may act on names and attributes of an earlier generation.
  Instant older_answers_until() const { return older_answers_until_; }
  // The same for those of a crashed worker, which no list has and only time ends.
  Instant inherited_answers_until() const { return inherited_answers_until_; }

 private:
  const Duration cache_for_;
  const bool is_inherited_;
  uint64_t number_;
  Instant older_answers_until_ = Instant::min();
  Instant inherited_answers_until_ = Instant::min();
};

}  // namespace dogfs::mount
