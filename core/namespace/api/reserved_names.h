#pragma once
// File names that are reserved for the cluster and its gateways. Both functions check the last name
// of a path, so that a walk or a mount may start inside such a directory. Pure.

#include <string_view>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/pack_path.h"
#include "core/namespace/api/users_directory.h"

namespace dogfs::metadata {

// Whether the path is internal (is_bookkeeping()), or is the escaped name of an S3 object whose key
// is no valid path. Wildcards and tree walks that delete skip both; tree copies keep the objects.
inline bool is_reserved(std::string_view path) {
  return path == "/.trash" || path == kUsersDirectory || path == kDisabledUsersFile ||
         path == kPacksDirectory || path.substr(path.rfind('/') + 1).starts_with(kReservedName);
}

// Whether the path holds DogFS's internal state and not a user's file: /.trash, /.users,
// /.users-disabled, /.packs, or a "%s3-" name such as a bucket's multipart uploads. Escaped object
// keys do not count. Recursive commands skip these paths, and mounts hide them.
inline bool is_bookkeeping(std::string_view path) {
  const std::string_view name = path.substr(path.rfind('/') + 1);
  const bool object =
      name == kOwnObject || name.starts_with(kLastPiece) || name.starts_with(kMorePiece);
  return is_reserved(path) && !object;
}

}  // namespace dogfs::metadata
