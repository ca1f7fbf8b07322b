#pragma once
// Linux fetches an inode's attributes once more before it refuses access. That request looks like
// the request of a stat(2), but only the present mode may answer it. These functions tell the two
// apart. Pure.

#include <cstdint>

#include "nodes/mount/requests.h"

namespace dogfs::mount {

// The rights, as in access(2), that the kernel may deny to the user. The user's groups are unknown.
inline uint32_t doubtful_rights(uint32_t uid, const Stat& stat, bool has_acl) {
  if (uid == 0) return stat.is_directory || (stat.mode & 0111) != 0 ? 0 : 1;
  if (uid == stat.uid) return ~(stat.mode >> 6) & 7;
  return has_acl ? 7 : ~(stat.mode & (stat.mode >> 3)) & 7;
}

// Whether the system call may need any of these rights.
inline bool may_need(ThreadCall::Kind call, uint32_t rights, bool is_directory) {
  if (is_directory) return (rights & (call == ThreadCall::kOther ? 5 : 7)) != 0;
  if (call == ThreadCall::kCheckRights || call == ThreadCall::kExecute) return rights != 0;
  return (call == ThreadCall::kOpen || call == ThreadCall::kUnknown) && (rights & 6) != 0;
}

}  // namespace dogfs::mount
