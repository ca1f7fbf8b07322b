#pragma once
// The file attributes that put, get and sync preserve. ACLs are not copied. In a file with an ACL
// the mode's group bits are the mask, so they are reduced to the owning group's actual rights.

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
