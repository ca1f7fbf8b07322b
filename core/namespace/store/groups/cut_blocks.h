#pragma once
// Finds the blocks that a file uses only in part, as after a truncation, from one metadata group's
// rows. The function only reads rows; RewriteIndex keeps its results.

#include <vector>

#include "core/namespace/store/btree.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

// The partly used blocks whose live bytes are not counted yet. `with_foreign` adds the blocks of
// other metadata groups that may be partly used: only a transaction can read their lengths.
std::vector<BlockId> truncated_blocks(const BTreeView& rows, const FileRow& file,
                                      bool with_foreign);

}  // namespace dogfs::metadata
