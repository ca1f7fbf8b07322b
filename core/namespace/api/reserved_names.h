#pragma once
// File names that are reserved for the cluster and its gateways. Both functions check the last name
// of a path, so that a walk or a mount may start inside such a directory. Pure.

#include <string_view>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/pack_path.h"
#include "core/namespace/api/users_directory.h"

namespace dogfs::metadata {

// True for bookkeeping, and for "%s3-own" and "%s3-key...", the objects whose keys are not paths.
// Objects are copied with their tree. No pattern matches a reserved name, and no walk removes it.
inline bool is_reserved(std::string_view path) {
  return path == "/.trash" || path == kUsersDirectory || path == kDisabledUsersFile ||
         path == kPacksDirectory || path.substr(path.rfind('/') + 1).starts_with(kReservedName);
}

// True for /.trash, /.users, /.users-disabled, /.packs, and at any depth the names that begin with
// "%s3-", such as noncurrent versions and multipart uploads, except the names of objects. No walk
// enters or copies these, and no mount shows them.
inline bool is_bookkeeping(std::string_view path) {
  const std::string_view name = path.substr(path.rfind('/') + 1);
  const bool object =
      name == kOwnObject || name.starts_with(kLastPiece) || name.starts_with(kMorePiece);
  return is_reserved(path) && !object;
}

}  // namespace dogfs::metadata
