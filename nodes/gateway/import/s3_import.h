#pragma once
// S3Import: takes over a bucket of any server of the S3 API: the bytes, metadata and tags of its
// objects, and their versions with the ids that they have there. What is there already with the
// same tag is left alone, so an import that was interrupted goes on where it was. Bytes are
// compared with their MD5 where the server tells it. Owned by a program; one run().

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/s3/answers.h"
#include "nodes/client/client.h"
#include "nodes/gateway/import/s3_client.h"
#include "nodes/gateway/objects/object_versions.h"

namespace dogfs {
class Nursery;
}

namespace dogfs::nodes {

struct ImportRequest {
  S3Endpoint from;
  std::string bucket;
  std::string prefix;  // of keys; they keep it
  std::string to;      // the bucket here, made if it is missing
  uint32_t at_once = 8;
  bool latest_only = false;
};

struct ImportCounts {
  uint64_t objects = 0;  // that were copied
  uint64_t bytes = 0;
  uint64_t left_alone = 0;            // that were there
  uint64_t without_digest = 0;        // copied, and compared by their length alone
  std::vector<std::string> failures;  // "key: why", the first of them
  uint64_t failed = 0;
  uint64_t unlocked = 0;  // copied without the lock that they have there
};

class S3Import {
 public:
  // Both outlive it. `progress` is called now and then.
  S3Import(Env& env, Client& client, ImportRequest request,
           std::function<void(const ImportCounts&)> progress);

  // An error: the bucket could not be listed. Objects that failed are in the counts.
  Task<Result<ImportCounts>> run();

 private:
  using Versions = std::vector<s3::ListedObject>;  // of one key

  Task<Result<bool>> has_versions(S3Client& client);
  Task<Result<void>> make_bucket();
  Task<Result<s3::ListedPage>> list(S3Client& client, http::Query from);
  Task<> copy_some(std::vector<Versions>& keys, size_t& next);
  Task<Result<void>> copy_key(S3Client& client, Versions versions);
  Task<Result<void>> copy(S3Client& client, S3Call& call, s3::ListedObject object,
                          NewVersion version);

  Env& env_;
  Client& client_;
  const ImportRequest request_;
  const std::function<void(const ImportCounts&)> progress_;
  ImportCounts counts_;
  bool versions_ = false;  // the other bucket has them, and they are wanted
};

}  // namespace dogfs::nodes
