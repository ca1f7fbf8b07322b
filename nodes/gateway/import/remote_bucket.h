#pragma once
// RemoteBucket: the reads that an import makes in a bucket of another S3 store. Each answer is
// checked against its request. Owned by the import; any number of calls at a time.

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/env/run_concurrently.h"
#include "core/http/range.h"
#include "core/s3/answers.h"
#include "core/s3/events/native_line.h"
#include "core/s3/requests.h"
#include "nodes/gateway/import/bucket_client.h"
#include "nodes/gateway/objects/object_labels.h"

namespace dogfs::nodes {

inline constexpr uint64_t kRemoteRangeBytes = 8 * limits::kMiB;

// Errors: those of BucketClient, but kNotFound for a listing of a missing bucket.
class RemoteBucket {
 public:
  // `long_reads_max` limits the reads of over 1 MiB that are in flight.
  RemoteBucket(Env& env, const RemoteOptions& options, uint64_t long_reads_max = UINT64_MAX);

  // The names of the store's buckets. The options must name no bucket.
  Task<Result<std::vector<std::string>>> list_buckets();
  // "Enabled", "Suspended", or "" if the bucket has never kept versions.
  Task<Result<std::string>> versioning();
  // The document of a setting such as "cors"; "" if it is not set, or the store lacks the feature.
  Task<Result<std::string>> setting(std::string selector);
  // `from` is empty, or the `next` of the previous page.
  Task<Result<s3::ListedPage>> list(std::string prefix, bool versions, http::Query from);
  // The versions of one key, or its object.
  Task<Result<std::vector<s3::ListedObject>>> list_key(std::string key, bool versions);
  // Only DogFS is known to list all keys, and their versions in the true order.
  Task<Result<bool>> is_dogfs();
  // The headers of a listed version, and at least one byte of the range, unless the version is
  // empty.
  Task<Result<S3Answer>> read(s3::ListedObject object, http::ByteRange range);
  struct VersionTags {
    std::vector<s3::Tag> tags;
    std::string version;  // as the answer names it; may be empty
  };
  Task<Result<VersionTags>> tags(s3::ListedObject object);
  Task<Result<http::Headers>> headers(s3::ListedObject object);
  // The checksum that the uploader gave. `first` has the headers of the read at offset 0.
  Task<Result<std::optional<Checksum>>> checksum(s3::ListedObject object, http::Headers first);
  Task<Result<bool>> has_retention(s3::ListedObject object);
  // False if the store lacks ACLs, hides them, or has turned them off for this bucket.
  Task<bool> uses_acls();
  // Whether the version's ACL has a grant besides its owner's.
  Task<Result<bool>> has_grants(s3::ListedObject object);
  // True only if the store itself says that it has no such key or version, or with `or_bucket` no
  // such bucket.
  Task<Result<bool>> is_gone(std::string key, std::string version, bool or_bucket);

  // --- For followers ---

  // The key's current object, as a listing would show it. Nothing if the store denies having it.
  Task<Result<std::optional<s3::ListedObject>>> find_current(std::string key, bool versions);
  // The same for a bucket without versions, with all its bytes.
  Task<Result<std::pair<s3::ListedObject, S3Answer>>> read_current(std::string key);
  Task<Result<OpenedStream>> listen(http::Query query);
  // The value of kLineageHeader; empty unless the store is a DogFS.
  Task<Result<std::vector<std::string>>> lineage();
  // The open and appended files of a DogFS.
  Task<Result<std::vector<s3::NativeLine>>> list_unfinished(std::string prefix);

  // Set after an error that further requests would meet too, such as expired keys.
  const std::optional<Error>& fatal_error() const { return client_.fatal_error(); }

 private:
  BucketClient client_;
  std::shared_ptr<ByteBudget> long_reads_;  // each counts as one
  std::optional<bool> is_dogfs_;
};

}  // namespace dogfs::nodes
