#pragma once
// Reads images, the complete metadata of entries, for backups (README.md). Paths may lead through
// hidden directories. Only administrators may ask: a query that names a user gets kDenied.

#include <optional>
#include <string>
#include <string_view>

#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// The content fingerprint that a restore stored; empty if none, or if the file was written since.
std::string fingerprint_of(FileHandle file, const FileRow& row);
void set_fingerprint(FileHandle file, FileRow& row, std::string_view fingerprint);

Result<ImageFound> find_image(const Tables& tables, const Asker* asker, const ImageQuery& query);
// Lists a directory with hidden names and each entry's complete metadata (ListQuery::verbatim).
Result<Listing> list_images(const Tables& tables, const Asker* asker, const ListQuery& query);

}  // namespace dogfs::metadata
