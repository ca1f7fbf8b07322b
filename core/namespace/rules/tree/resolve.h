#pragma once
// Path resolution from the root, inside one log entry or read. The result is valid only for that
// entry: the next entry may move a directory on the path.

#include <optional>
#include <string_view>
#include <vector>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/namespace/api/queries.h"
#include "core/namespace/store/schema.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

struct Resolved {
  // From the root to the directory that holds the last name; empty for the path "/".
  std::vector<InodeId> directories;
  std::string_view name;  // the last component, a view into the path
  // The entry with that name, if it exists. For "/" it is the root itself.
  std::optional<DentryRow> entry;
  // The layout of new files in the parent directory; for "/" the cluster's initial layout.
  LayoutInForce layout;

  bool root() const { return directories.empty(); }
  // The depth of the path's last component, where the root has level 1.
  uint32_t level() const { return static_cast<uint32_t>(directories.size()) + 1; }
  InodeId parent() const { return directories.back(); }
};

// kInvalid and kTooLarge for a bad path. kNotFound: a directory on the path is missing.
// kPrecondition: a file is in its place. kDenied: the caller may not enter a directory, or the path
// leads into another user's trash entry. A missing last name is not an error.
Result<Resolved> resolve(const Tables& tables, std::string_view path, const Asker* asker = nullptr);

}  // namespace dogfs::metadata
