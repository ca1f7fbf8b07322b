#pragma once
// Keeps a restore from putting private files into a public bucket. "Public" has the meaning of S3,
// and is evaluated for the whole bucket, with its public access block. Pure.

#include <string>

#include "core/base/error.h"
#include "core/namespace/api/images/entry_image.h"
#include "nodes/client/procedures/restoring/restore_rules.h"

namespace dogfs::procedures {

// Returns kPrecondition if the bucket `path`, with the settings `wanted`, would be more public than
// `saved_bucket`, the top-level directory that held the files when they were saved.
Result<void> check_stays_private(const RestoreRules& rules, const std::string& path,
                                 const metadata::EntryImage& wanted,
                                 const metadata::EntryImage& saved_bucket);

}  // namespace dogfs::procedures
