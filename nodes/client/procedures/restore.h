#pragma once
// Restores entries of the trash, and single files and directories inside them. A restore never
// replaces a file. It may be interrupted anywhere: each file is then either in the trash or
// restored.

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/client/client.h"

namespace dogfs::procedures {

struct TrashRestore {
  std::string from;  // the path in the trash
  std::string to;
};

// The entries of the trash, the oldest first.
Task<Result<std::vector<metadata::ListEntry>>> removed_entries(nodes::Client& client);

// Plans the restore of `path`, an original path or a path in the trash, from this trash entry.
// Returns nothing if the path is outside the entry.
std::optional<TrashRestore> plan_trash_restore(const metadata::ListEntry& entry,
                                               std::string_view path);
// Returns the attributes at `path`, or nothing if the path does not exist.
Task<Result<std::optional<metadata::Attributes>>> find_in_trash(nodes::Client& client,
                                                                std::string path);

// The step that restores one name. kExists: the destination is taken.
Task<Result<void>> move_back(nodes::Client& client, TrashRestore what);
Task<bool> are_directories(nodes::Client& client, TrashRestore what);

struct TrashRestoreOptions {
  // Missing parents get the owner and mode that they had.
  bool to_old_place = true;
  // If a directory exists again, its entries are restored one by one.
  bool merge = false;
  // Replaces move_back(), for an interface that authorises or reports each step.
  std::function<Task<Result<void>>(TrashRestore)> move = {};
  // A merge continues after failures. It returns the last error, and passes earlier errors here.
  std::function<void(const Error&)> on_failure = [](const Error&) {};
};

// Moves an entry out of the trash, after creating the missing parents of its destination.
Task<Result<void>> restore(nodes::Client& client, TrashRestore what, TrashRestoreOptions options);

}  // namespace dogfs::procedures
