#pragma once
// S3Import: copies a bucket of any S3 store: the bytes, metadata and tags of its objects, and their
// versions and delete markers with their ids and times. Each is one call of the ObjectStore.
// Versions that are here already are skipped, so an interrupted import resumes. Bytes are compared
// with their MD5 if the other store has it. Owned by a program; one run().

#include <optional>
#include <string>
#include <vector>

#include "nodes/gateway/import/remote_bucket.h"
#include "nodes/gateway/objects/object_store.h"

namespace dogfs::nodes {

struct ImportRequest {
  RemoteOptions from;  // the source bucket; copied keys keep their prefix
  std::string to;      // the bucket here; created if it is missing
  uint32_t at_once = 8;
  bool latest_only = false;
};

struct ImportCounts {
  uint64_t objects = 0;  // the number of objects that were copied
  uint64_t bytes = 0;
  uint64_t left_alone = 0;            // objects skipped because this cluster has them already
  uint64_t without_digest = 0;        // copied, and compared by length only
  std::vector<std::string> failures;  // "key: reason", for the first failed keys
  uint64_t failed = 0;
  uint64_t unlocked = 0;  // copied without the lock that they have in the other store
};

class S3Import {
 public:
  // `env` and `client` outlive the import.
  S3Import(Env& env, Client& client, ImportRequest request)
      : env_(env), objects_(env, client), request_(std::move(request)) {}

  // Runs the import. Fails only if it cannot continue; failures of single keys are in the counts.
  Task<Result<ImportCounts>> run();

 private:
  using Versions = std::vector<s3::ListedObject>;  // one key's versions, in the source's order
  using Found = std::optional<metadata::ObjectVersion>;

  Task<Result<bool>> wants_versions(RemoteBucket& remote) const;
  Task<Result<void>> prepare_bucket();
  Task<> copy_keys(RemoteBucket& remote, std::vector<Versions>& keys, size_t& next);
  Task<Result<void>> copy_key(RemoteBucket& remote, Versions versions);
  Task<Result<size_t>> count_missing(Versions versions);
  Task<Result<bool>> is_already_imported(s3::ListedObject object);
  Task<Result<Found>> find(std::string key, std::string version);
  Task<Result<metadata::ObjectConditions>> protect_newer(s3::ListedObject object);
  Task<Result<void>> copy_marker(s3::ListedObject marker);
  Task<Result<void>> copy_object(RemoteBucket& remote, s3::ListedObject object,
                                 metadata::ObjectConditions conditions);

  Env& env_;
  ObjectStore objects_;
  const ImportRequest request_;
  ImportCounts counts_;
  bool versions_ = false;  // the other bucket has versions, and they are wanted
  metadata::Versioning versioning_here_ = metadata::Versioning::kNever;
};

}  // namespace dogfs::nodes
