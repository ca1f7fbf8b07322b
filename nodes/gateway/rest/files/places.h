#pragma once
// Maps the paths of the REST API to buckets: a path in a bucket is an object, and a directory there
// is the prefix of keys. All other paths are for the root key. Plain functions.

#include <optional>
#include <string>
#include <string_view>

#include "core/namespace/api/objects/key_path.h"
#include "nodes/gateway/rest/rest_call.h"

namespace dogfs::nodes::rest {

using metadata::BucketKey;

// A bucket, or a directory in it.
struct Folder {
  std::string bucket;
  std::string prefix;  // "" for the bucket itself
};
// Returns nothing if a directory at this path could hold no S3 objects.
std::optional<Folder> folder_of(std::string_view path);

// These two map a path to its bucket, and record it for the logs. They return nothing for a path
// outside all buckets, which only the root key may use. kInvalid, kTooLarge, kDenied.
Result<std::optional<BucketKey>> object_at(RestCall& call, std::string_view path);
Result<std::optional<Folder>> folder_at(RestCall& call, std::string_view path);
// Like object_at(), but returns kPrecondition for a path outside all buckets.
Result<BucketKey> required_object(RestCall& call, std::string_view path);

std::string parent_of(std::string_view path);
std::string name_of(std::string_view path);
std::string path_in(std::string_view directory, std::string_view name);
// For messages: "/photos/a/b.txt", in quotes and without a slash at the end.
std::string shown_key(std::string_view bucket, std::string_view key);

// Returns nothing if the path does not exist. Checks no permissions.
Task<Result<std::optional<metadata::Attributes>>> attributes_at(RestCall& call, std::string path);
// Makes the directories above an object's path, as a put of its key would.
Task<Result<void>> make_implied_parents(RestCall& call, std::string path);

// Converts an error of the object layer to a message that names a path instead of a key.
Error to_path_error(const s3::Error& error, const ObjectRequest& request);
template <class T>
Result<T> to_path_result(s3::Result<T> result, const ObjectRequest& request) {
  if (!result) return fail(to_path_error(result.error(), request));
  return from_s3(std::move(result));
}

}  // namespace dogfs::nodes::rest
