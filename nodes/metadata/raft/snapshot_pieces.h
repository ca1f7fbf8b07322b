#pragma once
// The state in a snapshot file of a metadata server: its pieces, each with its length in front.
// No state of its own. A reader that fails has given `add` only a prefix of the pieces.

#include <functional>
#include <string_view>

#include "core/base/buffer.h"
#include "core/wal/snapshot_file.h"

namespace dogfs::nodes {

Buffer framed_piece(std::string_view piece);

// Whether the file is the empty marker that replaces the snapshot of a group that has moved away.
inline bool is_tombstone(const wal::SnapshotFile& file) { return file.head().empty(); }

using PieceSink = std::function<Result<void>(std::string_view)>;

// Gives each piece to `add`, in order. kCorrupt, and the errors of `add`.
Task<Result<void>> read_pieces(wal::SnapshotFile& file, PieceSink add);

}  // namespace dogfs::nodes
