#pragma once
// The rules of POSIX ACLs, as Linux applies them (acl(5)). A "complete" ACL has the entries that
// getfacl shows; an inode stores three of them in its mode (protection.h). Pure.

#include <cstdint>
#include <string>

#include "core/base/error.h"
#include "core/namespace/api/inode.h"

namespace dogfs::metadata {

// kInvalid unless the ACL is empty, or complete and sorted. kTooLarge over the limits.
Result<> check_posix_acl(const PosixAcl& complete);
// Validates both ACLs of an inode like check_posix_acl(), and also its security attributes.
Result<> check_protection(const InodeAttributes& attributes);

// Adds the three entries that the mode holds to a stored ACL. An empty ACL stays empty.
PosixAcl complete_acl(const PosixAcl& stored, uint32_t mode);
// Stores an ACL that passed check_posix_acl(). A non-empty ACL also sets the mode's permissions.
void set_access_acl(InodeAttributes& attributes, const PosixAcl& complete);
// The change that gives another inode the same ACLs and security attributes.
ProtectionChange copy_protection_change(const InodeAttributes& attributes);

// Whether owner, group, mode and ACL give the caller all `rights`. `mode` overrides the inode's.
bool grants_rights(const InodeAttributes& attributes, uint32_t mode, const Asker& asker,
                   uint32_t rights);

// Formats an ACL like "user::rw-,user:ann:r--,group::---,mask::r--,other::---".
std::string posix_acl_text(const PosixAcl& complete);

}  // namespace dogfs::metadata
