#pragma once
// Object lock in the S3 protocol: the documents and headers that ask for retentions and legal
// holds. What a lock does is decided by the metadata (core/namespace/rules/objects/locks.h). Pure
// functions; times are seconds since 1970.

#include "core/http/headers.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "core/s3/error.h"
#include "core/s3/xml.h"

namespace dogfs::s3 {

// The retention that new objects of a bucket get unless they ask for another.
struct LockConfiguration {
  metadata::RetentionMode mode = metadata::RetentionMode::kNone;
  int64_t period = 0;
  bool in_years = false;  // false: `period` counts days

  XmlWriter document() const;
};
Result<LockConfiguration> read_lock_configuration(std::string_view text);

// Parses a PutObjectRetention body. An empty document removes the retention.
Result<metadata::RetentionRequest> read_retention(std::string_view text, int64_t now);
Result<metadata::Label> read_legal_hold(std::string_view text);
// The labels that the headers x-amz-object-lock-* ask for.
Result<std::vector<metadata::Label>> read_lock_headers(const http::Headers& headers, int64_t now);

}  // namespace dogfs::s3
