#pragma once
// Selection: the entries of a tree that a command may copy or remove, by the user's filter and by
// the cluster's reserved names. The same value filters a local tree and its counterpart in the
// cluster. Pure.

#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "tools/dogfs/transfer/path_filter.h"
#include "tools/dogfs/transfer/tree.h"

namespace dogfs::tool {

class Selection {
 public:
  // `top`: the directory of the cluster to which paths are relative.
  Selection(PathFilter filter, std::string top)
      : filter_(std::move(filter)), top_(std::move(top)) {}

  const PathFilter& filter() const { return filter_; }
  std::string cluster_path(std::string_view path) const;

  // Whether a walk lists this directory.
  bool enters(std::string_view directory) const;

  // Reduces a walked tree to the selected entries and the directories above them.
  Tree to_copy(Tree tree) const;

  // Protects entries from removal (TreeEntry::kept) if they are reserved, filtered out, or at or
  // below a path in `spared`, along with their parent directories.
  void mark_kept(Tree& tree, const std::set<std::string>& spared = {}) const;

 private:
  PathFilter filter_;
  std::string top_;
};

}  // namespace dogfs::tool
