#pragma once
// Moves: a chunk server copies live bytes into a new block, and a log entry points their files at
// the copy. A block's bytes never change, so a late or repeated move is harmless.

#include <cstdint>
#include <string_view>

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

class Tables;

uint64_t inline_fingerprint(FileHandle file, std::string_view content);
// Whether the file's inline bytes may go into a block.
bool may_leave_memory(const Tables& tables, FileHandle file, const FileRow& row);

// Starts to record, for each file of the block, how many of its bytes the file uses. `file` is the
// owner of an unshared block. False, with nothing written, unless can_count_live_bytes().
bool count_live_bytes(Tables& tables, BlockId block, FileHandle file);
bool can_count_live_bytes(const Tables& tables, BlockId block, FileHandle file);
// Call it when a file keeps only a part of the block, so that the dead bytes get counted.
void note_truncated_block(Tables& tables, BlockId block, FileHandle file);

Result<InlineBytes> read_inline_bytes(const Tables& tables, const Asker* asker,
                                      const InlineBytesQuery& query);

Response apply(Tables& tables, const EntryContext& entry, const ReserveBlock& operation);
Response apply(Tables& tables, const EntryContext& entry, const MoveBytes& operation);
Response apply(Tables& tables, const EntryContext& entry, const CountLiveBytes& operation);

}  // namespace dogfs::metadata
