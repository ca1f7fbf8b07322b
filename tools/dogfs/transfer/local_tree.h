#pragma once
// Walks, creates and removes local directories: the local work of a tree copy, apart from the
// files. Calls that may take long run off the event loop.

#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/env/task.h"
#include "tools/dogfs/transfer/selection.h"
#include "tools/dogfs/transfer/tree.h"

namespace dogfs {
class Env;
}

namespace dogfs::tool {

// An entry that tree copies skip: a dangling link, a link to a directory, a pipe, socket or device.
struct SpecialEntry {
  std::string path;  // relative to the walked directory
  Error reason;
  bool links_to_directory = false;
};

struct WalkedTree {
  Tree tree;
  PreservedAttributes top;  // the attributes of the walked directory itself
  std::vector<Error> unreadable;
  std::vector<SpecialEntry> special;
};

// Lists a local tree. Unless `links` keeps them, links to files are followed. An excluded directory
// is listed without its contents. kNotFound and kDenied refer to `directory` itself.
Task<Result<WalkedTree>> walk_local_tree(Env& env, std::string directory, Selection selection,
                                         Symlinks links);

// Durably creates the directory and its parents. Returns false if it existed. Other users get no
// more than `mode` allows; the owner has all rights until finish_local_directories().
Result<bool> make_local_directory(const std::string& path, std::optional<uint16_t> mode = {});

// Sets the directories' attributes, deepest first, and then syncs them. Call it after all their
// files have been written. The path of `top` itself is "".
Task<Result<void>> finish_local_directories(Env& env, std::string top, Tree directories);

// Sets the nine permission bits. Leaves another user's file unchanged.
Result<void> set_local_mode(const std::string& path, uint16_t mode);

// Removes a file, or a directory with its whole tree.
Task<Result<void>> remove_local(Env& env, std::string path);
// Replaces the file or tree at `path` with its sibling `from`. On failure the old entry stays.
Task<Result<void>> replace_local(Env& env, std::string from, std::string path);

}  // namespace dogfs::tool
