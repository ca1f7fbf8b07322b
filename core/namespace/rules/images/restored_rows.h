#pragma once
// Turns a file's backed-up metadata (its image) into its row, inside one log entry (README.md). The
// checks come first, and the other functions cannot fail.

#include <optional>
#include <string_view>
#include <vector>

#include "core/namespace/rules/encryption/encrypted_files.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Validates backed-up metadata (kInvalid). kPrecondition: it needs mounts, which are not enabled.
Result<> check_image(const Tables& tables, const RestoreEntry& restored);
// The attributes of a restored file, whose retention starts counting. Errors: kInvalid, kTooLarge.
Result<InodeAttributes> restored_attributes(const Tables& tables, const EntryContext& entry,
                                            const EntryImage& image);
// A restored file's length, with holes, and segments. kInvalid: the data do not match the metadata.
Result<PutBytes> restored_bytes(const Tables& tables, const LayoutInForce& layout,
                                const RestoreEntry& restored,
                                const std::optional<KeyReference>& key, uint64_t stored_bytes);

// Inserts holes into an unlinked file whose row has only the data, and writes the row.
void insert_holes(Tables& tables, const EntryContext& entry, FileHandle file, FileRow& row,
                  const std::vector<FileRange>& holes);
// Removes a name and drops its file. Hard links keep the time of change that a restore gave them.
void drop_for_restore(Tables& tables, const EntryContext& entry, InodeId directory,
                      std::string_view name, const DentryRow& named);
// Adjusts restored `labels` so that they neither weaken the existing file's retention nor change a
// locked file's headers. Only RestoreMode::kMirror lifts a legal hold.
void preserve_object_lock(const std::vector<Label>& old, RestoreMode mode,
                          std::vector<Label>& labels);

}  // namespace dogfs::metadata
