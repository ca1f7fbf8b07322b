#pragma once
// Reads the images of entries (README.md), inside one query or log entry. Paths may lead through
// dormant directories. Every query gives kDenied to an asker.

#include <optional>
#include <string>
#include <string_view>

#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// `file`: the row's own handle. Empty: no restore has written the file's present bytes.
std::string fingerprint_of(FileHandle file, const FileRow& row);
void set_fingerprint(FileHandle file, FileRow& row, std::string_view fingerprint);

Result<ImageFound> find_image(const Tables& tables, const Asker* asker, const ImageQuery& query);
// For ListQuery::verbatim.
Result<Listing> list_images(const Tables& tables, const Asker* asker, const ListQuery& query);

}  // namespace dogfs::metadata
