#pragma once
// Leases on directories: their limits, the leader's log entries, and a mount's query
// (core/namespace/rules/leases/README.md). Plain values.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"

namespace dogfs::metadata {

// A mount relies on its leases for this long after it has sent a renewal.
inline constexpr Duration kDirectoryLeaseTime = 2500ms;
// The leader waits this long after a renewal has arrived. The difference allows for clock drift.
inline constexpr Duration kDirectoryLeaseSilence = 2800ms;
// The leader holds a renewal back for this long, unless it has a lease to recall.
inline constexpr Duration kRenewalHeldFor = 1s;
static_assert(2 * kRenewalHeldFor < kDirectoryLeaseTime);
static_assert(kDirectoryLeaseTime + kDirectoryLeaseTime / 10 < kDirectoryLeaseSilence);

inline constexpr size_t kRecallsMax = 256;  // in one message or log entry
// The next three limits apply to each metadata group.
inline constexpr size_t kLeaseHoldersMax = 1024;
inline constexpr size_t kLeaseRowsPerHolderMax = 32'768;
inline constexpr size_t kLeaseRowsMax = 262'144;

// A lease that a change has to wait for, or that ends.
struct RecalledLease {
  Epoch holder = {};
  InodeId directory = {};
  bool whole = false;  // the change affects the directory's tree, so all the holder's leases end

  void describe(auto& fields) {
    fields(1, "holder", holder);
    fields(2, "directory", directory);
    fields(3, "whole", whole);
  }
  auto operator<=>(const RecalledLease&) const = default;
};

// kPrecondition: the directory cannot be leased now. kNoSpace: the group has too many leases.
struct GrantDirectoryLease {
  uint64_t token = 0;    // the holder's secret, which its own changes carry
  uint64_t mount = 0;    // MountDescription::token, for display
  bool is_user = false;  // the cluster checks the holder's rights
  InodeId directory = {};

  void describe(auto& fields) {
    fields(1, "token", token);
    fields(2, "mount", mount);
    fields(3, "is_user", is_user);
    fields(4, "directory", directory);
  }
  bool operator==(const GrantDirectoryLease&) const = default;
};

// Ends leases, and erases a bounded number of the rows that ended holders have left.
struct EndDirectoryLeases {
  std::vector<RecalledLease> leases = {};

  void describe(auto& fields) { fields(1, "leases", leases, kRecallsMax); }
  bool operator==(const EndDirectoryLeases&) const = default;
};

// Renews a mount's leases in the metadata group of `slot`. Only that group's leader answers.
struct DirectoryLeaseQuery {
  uint32_t slot = 0;
  uint64_t token = 0;
  uint64_t mount = 0;
  uint64_t sequence = 0;   // rises with each query of the mount
  InodeId wanted = {};     // a further directory to lease
  Term term = {};          // from the last answer; `confirmed` and `pauses` count only in that term
  uint64_t confirmed = 0;  // DirectoryLeaseAnswer::last_recall of that answer
  bool waits = false;      // the leader may hold the answer back for kRenewalHeldFor
  bool pauses = false;     // the mount relies on no lease until it has sent a later query
  bool ends = false;       // the mount never uses this token again

  void describe(auto& fields) {
    fields(1, "slot", slot);
    fields(2, "token", token);
    fields(3, "mount", mount);
    fields(4, "sequence", sequence);
    fields(5, "wanted", wanted);
    fields(6, "term", term);
    fields(7, "confirmed", confirmed);
    fields(8, "waits", waits);
    fields(9, "pauses", pauses);
    fields(10, "ends", ends);
  }
  bool operator==(const DirectoryLeaseQuery&) const = default;
};

// For administrators: how many directories of one group a mount has leased.
struct ListedLeaseHolder {
  uint64_t mount = 0;  // MountDescription::token
  uint64_t directories = 0;

  void describe(auto& fields) {
    fields(1, "mount", mount);
    fields(2, "directories", directories);
  }
  bool operator==(const ListedLeaseHolder&) const = default;
};

}  // namespace dogfs::metadata
