#pragma once
// Tree: what lies below a directory, here or in the cluster, in one form for both, so that one can
// be copied to the other and compared with it. Plain values.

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

// What goes along with the bytes of a file; absent: not known.
struct CarriedAttributes {
  std::optional<uint16_t> mode;  // 12 bits
  std::optional<WallTime> modified;
  uint16_t mask_only_bits = 0;  // group bits that an ACL's mask has, but its owning group lacks
  bool operator==(const CarriedAttributes&) const = default;
};

// Whether a copy keeps symbolic links as links. If not, it follows local links to files, and leaves
// the other links out.
enum class Symlinks { kNotKept, kKept };

struct TreeEntry {
  std::string path;  // below the directory, as in "a/b"
  bool directory = false;
  uint64_t bytes = 0;  // of a file
  CarriedAttributes attributes;
  bool kept = false;  // it must not be removed, or it holds such an entry
  metadata::FileType type = metadata::FileType::kRegular;
  std::string target = {};  // of a symbolic link
  bool operator==(const TreeEntry&) const = default;
};

// A directory comes before what is in it, and nothing else comes in between.
inline bool in_tree_order(std::string_view a, std::string_view b) {
  return std::ranges::lexicographical_compare(
      a, b, {}, [](char c) { return c == '/' ? 0 : 1 + static_cast<unsigned char>(c); },
      [](char c) { return c == '/' ? 0 : 1 + static_cast<unsigned char>(c); });
}

using Tree = std::vector<TreeEntry>;  // in that order

inline void sort_tree(Tree& tree) { std::ranges::sort(tree, in_tree_order, &TreeEntry::path); }

using procedures::is_below;

}  // namespace dogfs::tool
