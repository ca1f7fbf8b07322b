#pragma once
// Inline bytes that several versions of a file's row have in common are stored once, in the newest
// of them (../../snapshots/README.md). An old row that *borrows* has their digest in their place.
// Pure functions of a group's rows.

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/namespace/store/btree.h"
#include "core/namespace/store/snapshots/old_rows.h"

namespace dogfs::metadata {

// Whether this value of a file's row can borrow or lend its bytes.
bool has_sharable_content(std::string_view file);

// The old row at the cursor, with its inline bytes. kCorrupt: no later version has those bytes.
Result<OldRow> whole_old_row(const BTreeView& rows, const Cursor& at);

// Keeps the borrowed bytes right while one version of a file's row is written or erased. Make it
// before the change; `key` is that of the file's row or of one of its old rows.
class ContentSharing {
 public:
  ContentSharing(const BTreeView& rows, std::string key);

  // After the change: the keys and new values of the old rows that begin or cease to borrow.
  std::vector<std::pair<std::string, std::string>> rewrites(const BTreeView& rows) const;

 private:
  const std::string key_;
  std::string previous_key_;
  std::optional<OldRow> previous_;  // the version before the one that changes, with its bytes
};

}  // namespace dogfs::metadata
