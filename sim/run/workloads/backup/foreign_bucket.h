#pragma once
// ForeignBucket: one bucket of another vendor's S3 store, in memory. It checks signatures and
// digests, and serves the four operations that backups use. Its region, clock, page size, ETags and
// support of ranges are chosen at random. It never waits, and loses nothing by itself.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/base/random.h"
#include "core/http/request_head.h"
#include "nodes/gateway/import/s3_client.h"

namespace dogfs::sim {

inline constexpr const char* kForeignBucket = "vault";
inline constexpr const char* kForeignSecret = "the secret of the vault";

struct BucketRequest {
  std::string method;
  http::RequestHead head;
  std::string body;

  // Returns the requested object key, or "" for a listing.
  std::string key() const;
  std::string parameter(std::string_view name) const;
  // Describes the request as "PUT key", "GET key", "RANGE key", "DELETE key" or "LIST prefix".
  std::string summary() const;
};

nodes::S3Answer s3_error_answer(int status, std::string_view code);

class ForeignBucket {
 public:
  explicit ForeignBucket(Random& random);

  nodes::S3Answer answer(const BucketRequest& request, WallTime now);
  uint64_t used_bytes() const;

  std::map<std::string, std::string> objects;
  uint64_t capacity_bytes = UINT64_MAX;
  std::string unlisted_key;  // listings omit this object

 private:
  nodes::S3Answer put(const BucketRequest& request);
  nodes::S3Answer get(const BucketRequest& request) const;
  nodes::S3Answer list(const BucketRequest& request) const;
  nodes::S3Answer answer_with_etag(std::string_view object) const;

  const std::string region_;
  const int64_t clock_offset_seconds_;
  const uint64_t page_keys_;
  const bool uses_kms_;  // as with SSE-KMS, the bucket's ETags are not MD5 digests
  const bool ignores_ranges_;
};

}  // namespace dogfs::sim
