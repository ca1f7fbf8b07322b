#pragma once
// Copies and moves. As with CopyObject, the target belongs to the caller, and has the source's
// headers and tags, but neither its ACL nor its lock.

#include <string>

#include "nodes/gateway/rest/files/places.h"

namespace dogfs::nodes::rest {

struct CopyOptions {
  bool move = false;
  bool replace = false;      // if false, an existing target gives kExists
  std::string version = {};  // the source's version; empty: the current version
};

// Copies or moves an object in one log entry. Errors: kNotFound, kDenied, kExists.
Task<Result<void>> copy_object(RestCall& call, BucketKey from, BucketKey to, CopyOptions options);

// For a source that is no object, such as an entry of the trash: moves the file, and gives it this
// ACL label, or none. Checks no permissions.
Task<Result<void>> move_with_acl(RestCall& call, std::string from, std::string to,
                                 std::optional<std::string> acl, bool replace);

// The answer to a move or a restore. An empty warning is left out.
Task<Result<void>> answer_moved(RestCall& call, std::string path, std::string warning);

}  // namespace dogfs::nodes::rest
