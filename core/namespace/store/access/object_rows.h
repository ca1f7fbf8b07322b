#pragma once
// Transaction-safe access to the rows that only S3 objects have: noncurrent versions, their ids,
// and multipart uploads (../../rules/objects/README.md).

#include <cstdint>
#include <optional>
#include <set>
#include <string_view>

#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// The newest noncurrent version of a name whose sequence is at most `sequence`.
std::optional<NamedDentry> find_noncurrent(const Tables& tables, InodeId directory,
                                           std::string_view name, uint64_t sequence);
std::optional<VersionIdRow> find_version_id(const Tables& tables, InodeId directory,
                                            std::string_view name, std::string_view id);
void put_version_id(Tables& tables, InodeId directory, std::string_view name, std::string_view id,
                    const VersionIdRow& row);
ObjectPresence objects_below(const Tables& tables, InodeId directory);

// Looks up the bucket's legacy directory of noncurrent versions.
std::optional<DentryRow> find_old_versions(const Tables& tables, InodeId bucket);
// If a bucket that spans groups has no legacy version directory, records that for all its groups.
void settle_bucket(Tables& tables, InodeId bucket);

bool is_multipart_upload(const Tables& tables, const MultipartUpload& upload);
// Returns a superset of the multipart uploads in the directory `uploads`.
const std::set<MultipartUpload>& multipart_uploads(const Tables& tables, InodeId uploads);
// Chooses the numbered upload directory that puts a multipart upload into the same metadata
// partition as its future object. Returns nothing if the unnumbered directory is to be used.
std::optional<uint16_t> choose_uploads_number(const Tables& tables, InodeId bucket, InodeId parent,
                                              std::string_view name);

}  // namespace dogfs::metadata
