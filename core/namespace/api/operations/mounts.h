#pragma once
// The operations that register and evict mounts, and that restore their locks
// (rules/posix/README.md). Plain values that come in a client's session.

#include <cstdint>
#include <string>
#include <vector>

#include "core/namespace/api/posix/inode_status.h"

namespace dogfs::metadata {

inline constexpr size_t kMountTextBytesMax = 255;
inline constexpr size_t kFormerClaimsMax = 64;

// How a mount describes itself to administrators. The cluster does not verify these texts.
struct MountDescription {
  uint64_t token = 0;  // random id of the mount, kept across its restarts and sessions
  std::string host = {};
  std::string mount_point = {};
  std::string path = {};  // the mounted directory of the cluster

  void describe(auto& fields) {
    fields(1, "token", token);
    fields(2, "host", host, kMountTextBytesMax);
    fields(3, "mount_point", mount_point, kMountTextBytesMax);
    fields(4, "path", path, kMountTextBytesMax);
  }
  bool operator==(const MountDescription&) const = default;
};

// Lists the sender's session as a mount, in place of an earlier session with the same key and
// token.
struct AnnounceMount {
  MountDescription mount = {};
  bool ends = false;  // removes the mount from the list instead

  void describe(auto& fields) {
    fields(1, "mount", mount);
    fields(2, "ends", ends);
  }
  bool operator==(const AnnounceMount&) const = default;
};

// Fences a mount: the metadata group of `first_slot` refuses its further changes with kEvicted.
struct EvictMount {
  ClientId mount = {};
  uint32_t first_slot = 0;

  void describe(auto& fields) {
    fields(1, "mount", mount);
    fields(2, "first_slot", first_slot);
  }
  bool operator==(const EvictMount&) const = default;
};

// Ends an open-file lease of another session, with its locks. kDenied unless that session is
// evicted, or was opened with the sender's key. A lease that has ended already is no error.
struct RevokeClaim {
  FileHandle claim = {};

  void describe(auto& fields) { fields(1, "claim", claim); }
  bool operator==(const RevokeClaim&) const = default;
};

// Moves one owner's locks from its former open-file leases to a new lease. The owner's other locks
// end. Obstacle::kChanged: another owner has locked a part meanwhile. kLocked: a former lease
// belongs to another session, and has not expired yet.
struct RegainLocks {
  FileHandle file = {};
  std::vector<FileHandle> former = {};
  std::vector<FileLock> locks = {};  // ascending and disjoint; at least one

  void describe(auto& fields) {
    fields(1, "file", file);
    fields(2, "former", former, kFormerClaimsMax);
    fields(3, "locks", locks, limits::kLocksPerFileMax);
  }
  bool operator==(const RegainLocks&) const = default;
};

}  // namespace dogfs::metadata
