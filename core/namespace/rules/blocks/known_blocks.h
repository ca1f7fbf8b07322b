#pragma once
// The deduplication index: blocks are found by their SHA-256, so stored content is not sent again.
// A file's volume is the nearest directory above it that sets content_mode, if that mode is dedup.
// A volume indexes at most one block per digest, which had all its shards when it was indexed. An
// indexed ("known") block counts as shared, and leaves the index in the entry that makes it
// garbage. These functions do not repeat their callers' checks.

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// The directory within which files of `directory` are deduplicated, or 0 if they are not.
InodeId volume_of(const Tables& tables, InodeId directory);

// Indexes the block for deduplication, if the file's directory deduplicates, the block has a digest
// and all its shards, and no equally usable block is indexed. The file must be the block's only
// referrer, unless the block is already shared.
void know_block(Tables& tables, FileHandle file, BlockId id);

// Deduplicates a block that the upload has just committed: if an indexed block has the same
// content, the upload uses that block, and its own becomes garbage. This covers writers that cannot
// look up digests first, or that write the same bytes concurrently.
void prefer_known_block(Tables& tables, const EntryContext& entry, FileHandle upload, BlockId id);

// Removes a block that becomes garbage from the deduplication index. The caller writes its row.
void forget_block(Tables& tables, BlockRow& block);

Response apply(Tables& tables, const EntryContext& entry, const UseBlocks& operation);
Response apply(Tables& tables, const EntryContext& entry, const DisownBlock& operation);

}  // namespace dogfs::metadata
