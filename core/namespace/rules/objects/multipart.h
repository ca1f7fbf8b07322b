#pragma once
// Multipart uploads. Each is a directory, named by its id, in one of the bucket's uploads
// directories (api/objects/key_path.h). Its labels hold the key and the labels of the future
// object, and it has a file for each part. Parts come through Destination. Completion gives the
// blocks of the parts to a new file, and moves no bytes. README.md draws the ids.

#include <string>
#include <string_view>
#include <vector>

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// The bucket's subdirectories that hold multipart uploads.
std::vector<DentryRow> uploads_directories(const Tables& tables, InodeId bucket);

// The directory of the upload; 0: the key has no upload of this id.
InodeId find_upload(const Tables& tables, InodeId bucket, std::string_view key,
                    std::string_view upload);

Response apply(Tables& tables, const EntryContext& entry, const BeginMultipart& operation);
Response apply(Tables& tables, const EntryContext& entry, const CompleteMultipart& operation);
Response apply(Tables& tables, const EntryContext& entry, const AbortMultipart& operation);

}  // namespace dogfs::metadata
