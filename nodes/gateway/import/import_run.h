#pragma once
// ImportLink: the request and the two stores of one bucket's import. ImportRun: the state that the
// parts of one comparison share, with its report. An import has one run; a follower has many at a
// time. One thread.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/env/run_concurrently.h"
#include "nodes/gateway/import/remote_bucket.h"
#include "nodes/gateway/objects/object_store.h"

namespace dogfs::nodes {

enum class ImportedSettings : uint8_t {
  // Only to a bucket that was empty at its first import, since a lifecycle rule could delete the
  // other objects of a bucket, and an access policy could publish them.
  kToOwnBucket,
  kAlways,
  kNever,
};

struct ImportRequest {
  RemoteOptions from;  // the source bucket; copied keys keep their prefix
  std::string to;      // the bucket here; created if it is missing
  uint32_t at_once = 8;
  bool latest_only = false;
  bool removes = false;        // removes imported versions that the other store no longer has
  bool listings_only = false;  // does not compare headers, tags and locks of earlier imports
  ImportedSettings settings = ImportedSettings::kToOwnBucket;
  // Gets a line for each failure, difference and removal. The line may hold any character.
  std::function<void(const std::string&)> report = {};
  bool copies_markers = true;
  std::shared_ptr<ByteBudget> memory = {};  // if set, bounds the large objects that move at a time
  uint64_t long_reads_max = UINT64_MAX;     // as for RemoteBucket
};

struct ImportCounts {
  uint64_t objects = 0;  // the number of versions that were copied
  uint64_t bytes = 0;
  uint64_t left_alone = 0;      // versions that this cluster has already
  uint64_t updated = 0;         // versions that got new headers, tags or locks
  uint64_t removed = 0;         // versions that the other store no longer has
  uint64_t settings = 0;        // changes of the bucket's settings
  uint64_t without_digest = 0;  // copied, and compared by length only
  uint64_t unlocked = 0;        // versions without the lock that they have in the other store
  uint64_t unencrypted = 0;     // copied, and encrypted only in the other store
  uint64_t failed = 0;
  uint64_t differing = 0;  // differences that the run leaves on purpose
  // "subject: reason", for the first failures and the first differences.
  std::vector<std::string> failures;
  std::vector<std::string> differences;
  // Those failures of a key, or differences in access rights, that no retry is likely to mend.
  std::vector<std::string> refusals;
};

// "HOST:PORT/BUCKET", as the records name an origin.
std::string import_source_of(const RemoteOptions& options);

struct ImportLink {
  ImportLink(Env& environment, Client& cluster, ImportRequest asked);

  // A request for the bucket here. It fails once another follower has taken the bucket over.
  ObjectRequest request_here(std::string key = {}, std::string version = {}) const;
  s3::Result<> check_turn(const Bucket& bucket) const;

  Env& env;
  Client& client;
  const ImportRequest request;
  const std::string source;
  RemoteBucket remote;
  ObjectStore objects;
  uint64_t turn = 0;    // a follower's FollowRole::turn; 0 for a single import
  std::string primary;  // a follower's FollowRole::lineage[0]; empty unless it follows a DogFS
};

struct ImportRun {
  explicit ImportRun(ImportLink& stores);

  void add_failure(std::string_view subject, const Error& error);
  void add_refusal(std::string_view subject, const Error& error);  // also a failure
  void add_difference(std::string_view subject, std::string_view reason);
  Task<Result<void>> reload_bucket();
  // The version with the id that it has in the other store.
  s3::ListedObject as_listed(s3::ListedObject version) const;
  bool follows() const { return link.turn != 0; }
  // A follower without `removes` is a safeguard, so no change of the primary may destroy a version.
  bool keeps_all() const { return follows() && !request.removes; }

  ImportLink& link;
  Env& env = link.env;
  const ImportRequest& request = link.request;
  const std::string& source = link.source;
  RemoteBucket& remote = link.remote;
  ObjectStore& objects = link.objects;
  BucketPointer bucket;         // the bucket here
  bool with_versions = false;   // the other bucket has versions, and they are wanted
  bool reads_acls = false;      // the other store is asked for the ACL of each version
  bool bucket_is_gone = false;  // the other store's NoSuchBucket proves that a version is gone
  bool is_way_back = false;     // the other bucket has followed this bucket, and was promoted
  bool is_unfinished = false;   // a follower's run for an open or appended file
  // In a follower's run for one key: the other store's id of each version that has a new id here.
  std::map<std::string, std::string> listed_ids;
  // On the way back: whether this null version here was written after the other store's.
  struct LastWrite {
    metadata::FileVersion here;
    bool is_here = false;
  };
  std::optional<LastWrite> last_write;
  ImportCounts counts;
};

// For reports: the key, and the version id unless that is null.
std::string name_of_version(std::string_view key, std::string_view id);

}  // namespace dogfs::nodes
