#pragma once
// RemoteBucket: reads a bucket of another S3 store over one connection. It retries failures a few
// times, and waits for minutes while the store asks it to slow down. The store's words reach error
// messages only quoted and escaped. Owned by one task of an import; one call at a time.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/s3/answers.h"
#include "core/s3/requests.h"
#include "nodes/gateway/import/s3_client.h"

namespace dogfs::nodes {

struct RemoteOptions {
  S3Endpoint endpoint;
  std::string bucket;
  std::function<void(const std::string&)> notice = {};  // hears of long waits
};

// Errors: kNotFound, kDenied, kUnsupported, kUnavailable, kUnknown; kCorrupt and kInvalid for an
// answer that does not fit its request.
class RemoteBucket {
 public:
  // Both outlive it.
  RemoteBucket(Env& env, const RemoteOptions& options);

  // Whether versioning is enabled or suspended.
  Task<Result<bool>> has_versions();
  // `from` is empty, or the `next` of the previous page.
  Task<Result<s3::ListedPage>> list(std::string prefix, bool versions, http::Query from);
  // The headers of a listed version, and a range of its bytes that begins at `offset`.
  Task<Result<S3Answer>> read(s3::ListedObject object, uint64_t offset);
  Task<Result<std::vector<s3::Tag>>> tags(s3::ListedObject object);

  // Set after an error that further requests would meet too, such as expired keys.
  const std::optional<Error>& fatal_error() const { return fatal_error_; }

 private:
  // `object`: the answer is to have its bytes, and not an XML document.
  Task<Result<S3Answer>> ask(S3Request request, const s3::ListedObject* object = nullptr);
  Duration throttle_pause(const S3Answer& answer, int round) const;
  S3Request request_for(const s3::ListedObject& object) const;

  Env& env_;
  const RemoteOptions& options_;
  S3Client client_;
  std::optional<Error> fatal_error_;
};

}  // namespace dogfs::nodes
