#pragma once
// Which blocks a file has only a part of, as far as the rows of one group show it.
// The function only reads rows; RewriteIndex keeps its results.

#include <vector>

#include "core/namespace/store/btree.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

// The partly used blocks whose live bytes are not counted yet. `with_foreign` adds the blocks of
// other groups that may be partly used: only a transaction can read their lengths.
std::vector<BlockId> truncated_blocks(const BTreeView& rows, const FileRow& file,
                                      bool with_foreign);

}  // namespace dogfs::metadata
