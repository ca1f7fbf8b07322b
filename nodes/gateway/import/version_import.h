#pragma once
// The steps of an import that concern one version: copy it, update its labels, or remove it. Each
// step is safe to repeat, and fails if a client changes the version here meanwhile.

#include <optional>
#include <string>

#include "nodes/gateway/import/import_run.h"

namespace dogfs::nodes {

// The version with all its labels. An empty id names the latest.
Task<Result<std::optional<metadata::ObjectVersion>>> find_version_here(ImportRun& run,
                                                                       std::string key,
                                                                       std::string id);
// Whether `here` was written in this cluster, and not before `there`. Except on the way back, their
// times decide. In the same second, the primary of a mirror wins.
bool is_newer_here(const ImportRun& run, const s3::ListedObject& there,
                   const metadata::ObjectVersion& here);

// Reads both versions, and tells whether the longer begins with all bytes of the shorter.
Task<Result<bool>> compare_common_bytes(ImportRun& run, s3::ListedObject there,
                                        metadata::ObjectVersion here);
// Records that a copy has the bytes of the version with this time, to spare later comparisons.
Task<Result<void>> note_proven_bytes(ImportRun& run, s3::ListedObject there,
                                     metadata::ObjectVersion here);
bool has_proven_bytes(const ImportRun& run, const s3::ListedObject& there,
                      const metadata::ObjectVersion& here);

// Adds the object or delete marker as the key's latest version. kExists: that would destroy a
// newer object which was written here. kCorrupt: the bytes lack their digest.
Task<Result<void>> import_version(ImportRun& run, s3::ListedObject there);
// Copies a version again whose bytes or ETag have changed under its id, as those of an appended
// file do. The copy becomes the latest version.
Task<Result<void>> replace_imported_version(ImportRun& run, s3::ListedObject there);
// Makes a version that both stores have a copy of the other store's, as the way back from a
// failover needs. Its locks stay its own.
Task<Result<void>> adopt_version(ImportRun& run, metadata::ObjectVersion here);
// Brings the changes of headers, tags and locks. Changes that were made here stay, and are named.
Task<Result<void>> update_imported_version(ImportRun& run, s3::ListedObject there,
                                           metadata::ObjectVersion here);
// Puts a delete marker above the current version.
Task<Result<void>> hide_imported_version(ImportRun& run, metadata::ObjectVersion here);
// Overrides only those legal holds and governance retentions that the import has brought.
Task<Result<void>> remove_imported_version(ImportRun& run, metadata::ObjectVersion here);

}  // namespace dogfs::nodes
