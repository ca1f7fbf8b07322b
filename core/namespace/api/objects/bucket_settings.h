#pragma once
// BucketSettings: the facts from a bucket's labels that every write into it needs. An index takes
// them from the row of each top-level directory, so that no write decodes the bucket's documents.

#include <cstdint>

#include "core/base/ids.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"

namespace dogfs::metadata {

struct BucketSettings {
  uint64_t digest = 0;  // hash of the bucket's id and all its labels
  Versioning versioning = Versioning::kNever;
  RetentionMode retention = RetentionMode::kNone;  // the default for new versions
  int64_t retention_seconds = 0;
};
BucketSettings bucket_settings(InodeId bucket, const Labels& labels);

// `period` counts days, or years with `in_years`. Years include every possible leap day.
int64_t retention_period_seconds(int64_t period, bool in_years);

}  // namespace dogfs::metadata
