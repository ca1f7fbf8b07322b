#pragma once
// Where objects are, and how they get there: directories that their keys imply are made and go by
// themselves, and an object may have the key of a directory.

#include <optional>
#include <string>
#include <utility>

#include "core/namespace/objects/object_names.h"
#include "core/s3/key_path.h"
#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes {

// Label of a bucket: "Enabled" or "Suspended", once it had versions.
inline constexpr std::string_view kVersioningLabel = "s3.versioning";

struct FoundObject {
  std::string path;
  metadata::Attributes attributes;
  // The object is the directory itself: a key with a slash at its end, without bytes.
  bool is_directory() const { return attributes.kind == metadata::EntryKind::kDirectory; }
  metadata::FileHandle file() const { return {attributes.home, attributes.id}; }
};

// kNoSuchBucket.
Task<s3::Result<>> check_bucket(S3Call& call);
// kNoSuchKey, kNoSuchBucket.
Task<s3::Result<FoundObject>> find_latest(S3Call& call, std::string key);
// The version that the request names, if it does; else the latest. Also kNoSuchVersion, and
// kMethodNotAllowed for one that says that there is nothing.
Task<s3::Result<FoundObject>> find_object(S3Call& call, std::string key);
// Where an object with bytes goes.
s3::Result<std::string> file_path(const S3Call& call, std::string_view key);

// What a write may replace, by the headers If-Match and If-None-Match.
struct WriteCondition {
  bool absent = false;
  std::optional<metadata::FileVersion> version;
};
Task<s3::Result<WriteCondition>> write_condition(S3Call& call);

// After an attempt to put something at `path` failed: what was missing is made, and `path` changed
// when a directory has it. An error: it cannot be done.
Task<s3::Result<>> make_way(S3Call& call, std::string& path, Error refused,
                            WriteCondition condition);

// Removes the directories above that nobody made but for keys, as far as they are empty.
Task<> prune(S3Call& call, std::string path);

// The same for all directories below: what was left by one who was interrupted.
Task<> prune_below(S3Call& call, std::string path);

// `attempt(path)` puts something at the path, or fails.
template <class Attempt>
auto place(S3Call& call, std::string path, WriteCondition condition, Attempt attempt)
    -> Task<s3::Result<typename decltype(attempt(path))::value_type::value_type>> {
  constexpr int kAttemptsMax = 8;  // others may remove what was just made
  for (int i = 0;; ++i) {
    auto done = co_await attempt(path);
    if (done) co_return *std::move(done);
    if (i == kAttemptsMax) co_return std::unexpected(translate(done.error()));
    CO_TRY_VOID(co_await make_way(call, path, done.error(), condition));
  }
}

}  // namespace dogfs::nodes
