#pragma once
// Tree: the entries below a local or a cluster directory, in one form for both, so that trees can
// be copied and compared. Plain values.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/namespace/api/inode.h"
#include "nodes/client/procedures/paths.h"

namespace dogfs::tool {

// The attributes that are copied with a file's bytes; absent if unknown.
struct PreservedAttributes {
  std::optional<uint16_t> mode;  // the permission bits, with setuid, setgid and sticky
  std::optional<WallTime> modified;
  uint16_t mask_only_bits = 0;  // group bits that an ACL's mask has, but its owning group lacks
  bool operator==(const PreservedAttributes&) const = default;
};

// Whether a copy keeps symbolic links as links. If not, it follows local links to files, and leaves
// the other links out.
enum class Symlinks { kNotKept, kKept };

struct TreeEntry {
  std::string path;  // relative to the tree's top, as in "a/b"
  bool directory = false;
  uint64_t bytes = 0;  // the size of a file
  PreservedAttributes attributes;
  bool kept = false;  // the entry, or an entry below it, must not be removed
  metadata::FileType type = metadata::FileType::kRegular;
  std::string target = {};  // the target of a symbolic link
  bool operator==(const TreeEntry&) const = default;
};

// Depth-first order: a directory is followed directly by its whole subtree.
inline bool in_tree_order(std::string_view a, std::string_view b) {
  return std::ranges::lexicographical_compare(
      a, b, {}, [](char c) { return c == '/' ? 0 : 1 + static_cast<unsigned char>(c); },
      [](char c) { return c == '/' ? 0 : 1 + static_cast<unsigned char>(c); });
}

using Tree = std::vector<TreeEntry>;  // sorted by in_tree_order()

inline void sort_tree(Tree& tree) { std::ranges::sort(tree, in_tree_order, &TreeEntry::path); }

using procedures::is_below;

}  // namespace dogfs::tool
