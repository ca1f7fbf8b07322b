#pragma once
// What lies below a local directory, and the making and removing of local directories: all that a
// copy of a tree does here beside the files. Off the event loop where it may take long.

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

// A link to a directory or to nothing, a pipe, a socket or a device: no tree is copied with these.
struct SpecialEntry {
  std::string path;  // below the directory
  Error reason;
  bool links_to_directory = false;
};

struct WalkedTree {
  Tree tree;
  CarriedAttributes top;  // of the directory itself
  std::vector<Error> unreadable;
  std::vector<SpecialEntry> special;
};

// Links are entries if they are kept; else links to files are followed. A directory that the
// selection does not enter is in the tree, without its contents. kNotFound, kDenied: the directory
// itself.
Task<Result<WalkedTree>> walk_local_tree(Env& env, std::string directory, Selection selection,
                                         Symlinks links);

// Also those above, whose names are on the disk then. False: it was there. Others get no more
// than `mode` allows; its owner may do all, until finish_local_directories().
Result<bool> make_local_directory(const std::string& path, std::optional<uint16_t> mode = {});

// Gives directories what they carry, the lower ones first, and then brings their names to the disk:
// until then their files may still be coming. The path of `top` itself is "".
Task<Result<void>> finish_local_directories(Env& env, std::string top, Tree directories);

// Nine bits. Of a file that is another's it stays as it is.
Result<void> set_local_mode(const std::string& path, uint16_t mode);

// A file, or a directory with all that is in it.
Task<Result<void>> remove_local(Env& env, std::string path);
// Likewise, and `from`, which is in the same directory, gets its name. It stays when that fails.
Task<Result<void>> replace_local(Env& env, std::string from, std::string path);

}  // namespace dogfs::tool
