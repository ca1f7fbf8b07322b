#pragma once
// ConversionWalk: one pass of a storage policy conversion over this metadata group's files in a
// tree. It includes their noncurrent versions, the files that went from there to the trash, and the
// files that only snapshots have. It holds one name for each level, and may be continued after any
// change of the rows.

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/namespace/api/operations/rewriting.h"

namespace dogfs::metadata {
class Tables;
}

namespace dogfs::nodes {

class ConversionWalk {
 public:
  ConversionWalk(const metadata::Tables& tables, InodeId top);

  using Found = std::variant<std::monostate, metadata::FileStep, metadata::ConvertBlocks>;
  // Examines the next row, and returns the conversion step that it needs, if any.
  Found next(const metadata::Tables& tables);
  bool at_end() const { return levels_.empty() && !old_row_ && old_.blocks.empty(); }
  // The walk visits all names first, and then the old rows that snapshots keep.
  void skip_names() { levels_.clear(); }
  void skip_old_rows() { old_row_.reset(); }

 private:
  struct Level {
    InodeId directory;
    std::optional<placement::Policy> removed_from = {};
    std::string from = {};
  };

  Found next_name(const metadata::Tables& tables);
  void read_old_row(const metadata::Tables& tables);
  std::optional<placement::Policy> policy_at(const metadata::Tables& tables, InodeId place) const;

  InodeId top_;
  InodeId trash_;
  std::vector<Level> levels_;
  std::optional<std::string> old_row_;  // the next key among the rows kept for snapshots
  metadata::ConvertBlocks old_;         // the blocks still to return from the last snapshot row
};

}  // namespace dogfs::nodes
