#pragma once
// LockModel: the history of a value that programs read and replace under a lock, and the oracle of
// that lock. Each new value is unique, so the effective writes must form one chain. A fork is a
// lost update: two holders at once, a stale read, or a write after its lock was lost. Pure.

#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>

#include "sim/check/posix/close_to_open.h"
#include "sim/check/violation.h"

namespace dogfs::sim::posix {

// A critical section, from the grant of a lock to its release.
struct CriticalSection {
  MountId mount = 0;
  bool exclusive = true;
  Instant granted;
  Instant held_until = {};           // when the successful unlock call began
  std::optional<uint64_t> saw = {};  // the value read; 0 before the first write
  uint64_t wrote = 0;                // the value written; 0 if there was no write
  bool confirmed = false;            // an fsync confirmed the write

  bool was_held() const { return held_until > granted; }
};

class LockModel {
 public:
  // Records a critical section. The caller fills in the returned section, which the model owns.
  CriticalSection& enter(CriticalSection section) { return sections_.emplace_back(section); }
  // Reports kPosixModel for locks that overlap, for lost updates and for stale reads.
  void find_violations(std::string_view name, Violations& violations) const;

 private:
  void check_exclusion(std::string_view name, Violations& violations) const;

  std::deque<CriticalSection> sections_;  // in the order of their grants
};

}  // namespace dogfs::sim::posix
