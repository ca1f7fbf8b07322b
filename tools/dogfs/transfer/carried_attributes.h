#pragma once
// The attributes that put, get and sync carry. They carry no ACL. The group's bits of a file with
// an ACL are its mask, so the carried mode has only the rights that the owning group really has.

#include <string>

#include <sys/stat.h>

#include "core/base/error.h"
#include "core/namespace/api/queries.h"
#include "tools/dogfs/transfer/tree.h"

namespace dogfs::tool {

PreservedAttributes preserved_attributes(const metadata::Attributes& remote);
PreservedAttributes preserved_attributes(const struct stat& status, const std::string& path);
PreservedAttributes preserved_attributes(const struct stat& status, int fd);

// Gives the open file the ACL of the local file that it will replace, or none.
Result<void> take_local_acl(const std::string& replaced, int fd);

}  // namespace dogfs::tool
