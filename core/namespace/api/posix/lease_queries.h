#pragma once
// An administrator's query for mounts, leases and locks, and its answer. Plain values, true at one
// applied index of one group.

#include <cstdint>
#include <string>
#include <vector>

#include "core/namespace/api/leases.h"
#include "core/namespace/api/operations/mounts.h"
#include "core/namespace/api/posix/directory_leases.h"

namespace dogfs::metadata {

inline constexpr size_t kLeasesPerPage = 200;
inline constexpr size_t kLocksListedMax = 64;  // per lease

// Lists a page of the leases in the metadata group of `first_slot`. The root group adds mounts.
struct LeasesQuery {
  uint32_t first_slot = 0;
  FileHandle after = {};
  ClientId after_mount = {};

  void describe(auto& fields) {
    fields(1, "first_slot", first_slot);
    fields(2, "after", after);
    fields(3, "after_mount", after_mount);
  }
  bool operator==(const LeasesQuery&) const = default;
};

struct ListedMount {
  ClientId session = {};
  MountDescription description = {};
  std::string user = {};  // the mounting user; empty for an admin or without authentication
  WallTime heard = {};    // time of the mount's last announcement
  bool evicted = false;

  void describe(auto& fields) {
    fields(1, "session", session);
    fields(2, "description", description);
    fields(3, "user", user, limits::kUserNameBytesMax);
    fields(4, "heard", heard);
    fields(5, "evicted", evicted);
  }
  bool operator==(const ListedMount&) const = default;
};

struct ListedLease {
  FileHandle lease = {};
  LeaseKind kind = LeaseKind::kUpload;
  ClientId session = {};
  WallTime since = {};
  InodeId file = {};      // the file that is pinned or written
  std::string path = {};  // for an open-file lease: the file's path when the lease began
  std::vector<FileLock> locks = {};
  uint32_t lock_count = 0;  // including the locks that are not listed

  void describe(auto& fields) {
    fields(1, "lease", lease);
    fields(2, "kind", kind);
    fields(3, "session", session);
    fields(4, "since", since);
    fields(5, "file", file);
    fields(6, "path", path, limits::kPathBytesMax);
    fields(7, "locks", locks, kLocksListedMax);
    fields(8, "lock_count", lock_count);
  }
  bool operator==(const ListedLease&) const = default;
};

struct LeaseListing {
  std::vector<ListedMount> mounts = {};
  std::vector<ListedLease> leases = {};
  bool more = false;
  uint32_t last_slot = 0;                       // the last slot of the answering group
  std::vector<ListedLeaseHolder> holders = {};  // of leases on directories; on the last page

  void describe(auto& fields) {
    fields(1, "mounts", mounts, kLeasesPerPage);
    fields(2, "leases", leases, kLeasesPerPage);
    fields(3, "more", more);
    fields(4, "last_slot", last_slot);
    fields(90, "holders", holders, kLeaseHoldersMax);
  }
  bool operator==(const LeaseListing&) const = default;
};

}  // namespace dogfs::metadata
