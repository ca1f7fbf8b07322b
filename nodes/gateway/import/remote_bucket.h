#pragma once
// RemoteBucket: the reads that an import makes in a bucket of another S3 store. Each answer is
// checked against its request. Owned by the import; any number of calls at a time.

#include <optional>
#include <string>
#include <vector>

#include "core/s3/answers.h"
#include "core/s3/requests.h"
#include "nodes/gateway/import/bucket_client.h"

namespace dogfs::nodes {

// Errors: those of BucketClient, but kNotFound for a listing of a missing bucket.
class RemoteBucket {
 public:
  RemoteBucket(Env& env, const RemoteOptions& options);

  // Whether versioning is enabled or suspended.
  Task<Result<bool>> has_versions();
  // `from` is empty, or the `next` of the previous page.
  Task<Result<s3::ListedPage>> list(std::string prefix, bool versions, http::Query from);
  // The headers of a listed version, and a range of its bytes that begins at `offset`.
  Task<Result<S3Answer>> read(s3::ListedObject object, uint64_t offset);
  Task<Result<std::vector<s3::Tag>>> tags(s3::ListedObject object);

  // Set after an error that further requests would meet too, such as expired keys.
  const std::optional<Error>& fatal_error() const { return client_.fatal_error(); }

 private:
  BucketClient client_;
};

}  // namespace dogfs::nodes
