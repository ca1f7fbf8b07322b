#pragma once
// Leases on directories: their limits, the leader's log entries, and a mount's query
// (core/namespace/rules/leases/README.md). Plain values.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/namespace/api/posix/inode_status.h"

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
inline constexpr size_t kGrantsMax = 256;   // in each list of a query
inline constexpr size_t kTreeEndsMax = 16;  // in one log entry
// The next three limits apply to each metadata group.
inline constexpr size_t kLeaseHoldersMax = 1024;
inline constexpr size_t kLeaseRowsPerHolderMax = 32'768;
inline constexpr size_t kLeaseRowsMax = 262'144;

// Bits for the requests that the holder's access policies allow on every name in a leased
// directory, at any time and from any address. Modes apply as well.
inline constexpr uint32_t kLeaseLists = 1;
inline constexpr uint32_t kLeaseReads = 2;
inline constexpr uint32_t kLeaseWrites = 4;
inline constexpr uint32_t kLeaseNeedsNoTickets = 8;  // no access policy applies to the holder
inline constexpr uint32_t kAllLeaseRights = 15;

// A lease that a change has to wait for, or that ends.
struct RecalledLease {
  Epoch holder = {};
  InodeId directory = {};
  bool whole = false;  // the change affects the directory's tree, where the holder has leases

  void describe(auto& fields) {
    fields(1, "holder", holder);
    fields(2, "directory", directory);
    fields(3, "whole", whole);
  }
  auto operator<=>(const RecalledLease&) const = default;
};

// kPrecondition: the directory cannot be leased now. kNoSpace: the group has too many leases.
struct GrantDirectoryLease {
  uint64_t token = 0;      // the holder's secret, which its own changes carry
  uint64_t mount = 0;      // MountDescription::token, for display
  bool is_user = false;    // the cluster checks the holder's rights
  InodeId directory = {};  // may be 0 if a list is not empty
  // Directories in these lists that cannot be leased are left out.
  std::vector<InodeId> more = {};
  std::vector<InodeId> homes = {};  // of files; they may be removed

  bool is_batch() const { return !more.empty() || !homes.empty(); }
  void describe(auto& fields) {
    fields(1, "token", token);
    fields(2, "mount", mount);
    fields(3, "is_user", is_user);
    fields(4, "directory", directory);
    fields(700, "more", more, 2 * kGrantsMax);
    fields(701, "homes", homes, kGrantsMax);
  }
  bool operator==(const GrantDirectoryLease&) const = default;
};

// Ends leases, and erases a bounded number of the rows that ended holders have left.
struct EndDirectoryLeases {
  std::vector<RecalledLease> leases = {};  // `whole` ends all leases of the holder
  // Leases of idle holders. Their rows stay as recalled, until the holder has heard of the end.
  std::vector<RecalledLease> untold = {};
  // Trees in which the holder has no lease any more, so that their changes need no recall.
  std::vector<RecalledLease> trees = {};
  // No leader renews a suspended holder. So the wait for its leases outlasts elections.
  Epoch suspended = {};
  Epoch resumed = {};

  void describe(auto& fields) {
    fields(1, "leases", leases, kRecallsMax);
    fields(700, "untold", untold, kRecallsMax);
    fields(701, "trees", trees, kTreeEndsMax);
    fields(702, "suspended", suspended);
    fields(703, "resumed", resumed);
  }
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
  // From kLeaseBatchesVersion on, one log entry grants the leases of these three lists.
  std::vector<InodeId> directories = {};  // the answer brings their first names
  std::vector<InodeId> trees = {};        // up to kGrantsMax directories in them are leased ahead
  std::vector<InodeName> files = {};      // their homes are leased
  uint32_t names = 0;                     // the answer begins no further page beyond so many names
  bool follows_rights = false;  // the mount drops its leases itself when its rights change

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
    fields(700, "directories", directories, kGrantsMax);
    fields(701, "trees", trees, kGrantsMax);
    fields(702, "files", files, kGrantsMax);
    fields(703, "names", names);
    fields(704, "follows_rights", follows_rights);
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
