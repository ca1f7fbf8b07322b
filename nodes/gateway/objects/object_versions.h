#pragma once
// Versions of objects. The latest one is the file at the key's path, as without versions. Former
// ones, and markers of removals, lie in "%s3-versions" of the bucket, below the same path, the
// latest first: the metadata put them there, in the entry that replaced or removed the file
// (core/namespace/objects/versions.h).

#include <optional>
#include <string>
#include <vector>

#include "core/namespace/objects/versions.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/objects/object_place.h"

namespace dogfs::nodes {

// Of a bucket. Once it had versions it can only stop making them.
enum class Versioning : uint8_t { kNever, kEnabled, kSuspended };
// kNoSuchBucket.
Task<s3::Result<Versioning>> versioning_of(S3Call& call);
// Enables or suspends them. kInvalidBucketState: the bucket has object lock.
Task<s3::Result<>> change_versioning(S3Call& call, bool enabled);

// "null" for a file that was stored without versions.
std::string version_id(const metadata::Attributes& attributes);
bool is_marker(const metadata::Attributes& attributes);

// What a write to the key of the call makes.
struct NewVersion {
  Versioning versioning = Versioning::kNever;
  std::string id;  // empty: "null", or none
  std::optional<metadata::Keep> keep;
  Labels lock = {};
  // Gives the new file its id and its lock. Those of a source go, and so does its ACL.
  void label(Labels& labels) const;
  void add_to(http::Headers& headers) const;
};
Task<s3::Result<NewVersion>> new_version(S3Call& call, std::string key);
// Behind a write while versions are suspended: there is one "null" at most.
Task<> forget_null(S3Call& call, std::string key);

// All former ones, the latest first, with their digests and version labels.
Task<s3::Result<std::vector<FoundObject>>> former_versions(S3Call& call, std::string key);
// The same with the object before them, if there is one.
Task<s3::Result<std::vector<FoundObject>>> all_versions(S3Call& call, std::string key);
// kNoSuchVersion. A marker is found, too.
Task<s3::Result<FoundObject>> find_version(S3Call& call, std::string key, std::string id);

// What a removal tells the client.
struct Removal {
  std::string version;  // that was removed, or made; empty: there are none
  bool marker = false;  // it is one
  void add_to(http::Headers& headers) const;
};
// Puts a marker in the place of the object, in a bucket with versions. kPreconditionFailed: the
// object is not `only`.
Task<s3::Result<Removal>> remove_latest(S3Call& call, std::string key, NewVersion marker,
                                        std::optional<metadata::FileVersion> only = {});
// Removes one version for good. When it was the latest, the one before takes its place.
Task<s3::Result<Removal>> remove_one(S3Call& call, std::string key, std::string id);

// Removes the latest object as its bucket has it: for good, or behind a marker.
// kPreconditionFailed: it is not `found` any more; for a marker that counts only with `only`.
Task<s3::Result<Removal>> remove_key(S3Call& call, std::string key,
                                     std::optional<FoundObject> found, bool only);

}  // namespace dogfs::nodes
