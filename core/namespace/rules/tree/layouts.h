#pragma once
// Layouts: the storage policy, block size, cell size and content mode of files. The cluster is
// created with defaults for the first three, and without content hashing. A directory may override
// each for new files in its tree. A single file may override the first three, and keeps the layout
// that it was created with. Pure functions, and the operation that sets a directory's layout.

#include <string_view>

#include "core/namespace/api/commands.h"
#include "core/namespace/api/queries.h"
#include "core/namespace/api/sizes.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// The default layout with which the cluster was created.
LayoutInForce founding_layout(const Tables& tables);
// The effective layout below a directory at `level` whose settings `own` override `above`.
LayoutInForce layout_below(LayoutInForce above, const Layout& own, uint32_t level);

// Overrides of the layout for one file. A size of 0 overrides nothing.
struct LayoutAsked {
  std::optional<placement::Policy> policy;
  uint64_t block_bytes = 0;
  uint32_t cell_bytes = 0;
};
// The layout of a new file, with its overrides applied. Fails like check_block_sizes().
Result<LayoutInForce> chosen_layout(LayoutInForce in_force, const LayoutAsked& asked);

// Stores a file's layout. The row records block and cell sizes only if they are not the defaults.
void set_layout(const Tables& tables, FileRow& row, const LayoutInForce& layout);
uint64_t block_bytes_of(const Tables& tables, const FileRow& row);
uint32_t cell_bytes_of(const Tables& tables, uint32_t in_row);

Response apply(Tables& tables, const EntryContext& entry, const SetLayout& operation);

}  // namespace dogfs::metadata
