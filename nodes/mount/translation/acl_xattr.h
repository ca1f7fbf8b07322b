#pragma once
// Turns the value of system.posix_acl_access or system.posix_acl_default into a complete ACL with
// names, and back. The value has the layout of <linux/posix_acl_xattr.h>, little-endian:
//
//   version 32 bits | (tag 16 bits | rights 16 bits | id 32 bits) ...

#include <string>

#include "core/namespace/api/posix/protection.h"
#include "nodes/mount/translation/owner_mapping.h"

namespace dogfs::mount {

// EINVAL for a malformed ACL, E2BIG for too many entries.
Task<MountResult<metadata::PosixAcl>> acl_from_xattr(OwnerMapping& owners, std::string value);
// Encodes an ACL for the kernel. Omits users and groups that have no account on this machine.
Task<MountResult<std::string>> acl_to_xattr(OwnerMapping& owners, metadata::PosixAcl acl);

// Whether the kernel would give the caller these rights, by the inode's mode and stored ACL.
Task<MountResult<bool>> kernel_grants(OwnerMapping& owners, Caller caller, Stat stat,
                                      metadata::PosixAcl acl, uint32_t rights);

}  // namespace dogfs::mount
