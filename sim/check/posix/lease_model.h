#pragma once
// LeaseModel: the invariant of leases on directories. When a log entry changes a directory, no
// other mount relies on a lease on it (README.md). The model knows nothing of the leases' rows: it
// compares what mounts relied on with the operations of mounts in the log. Pure.

#include <cstdint>
#include <map>
#include <vector>

#include "sim/check/linearizability.h"
#include "sim/check/violation.h"

namespace dogfs::sim::posix {

class LeaseModel {
 public:
  // The holder took the directory to be unchanged by others for `age`, by its own clock, until
  // `now`.
  void note_use(uint64_t token, InodeId directory, Duration age, Instant now);
  // Reports kPosixModel. Returns the number of changes of directories that another mount had
  // leased.
  uint64_t find_violations(const std::vector<CommittedCommand>& commands,
                           Violations& violations) const;

 private:
  struct Reliance {
    Instant from;
    Instant until;
  };
  bool check_change(const CommittedCommand& committed, uint64_t sender, InodeId directory,
                    Violations& violations) const;

  std::map<InodeId, std::map<uint64_t, std::vector<Reliance>>> uses_;  // by directory and token
};

}  // namespace dogfs::sim::posix
