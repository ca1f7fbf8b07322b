#pragma once
// BucketState: the S3 model's whole state for one bucket name. A plain value.
//
// The store chooses version ids, upload ids and the ETags of files that native commands wrote.
// Until an answer tells such a name, a placeholder stands for it; learn() then replaces the
// placeholder.

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/check/s3/request.h"

namespace dogfs::sim::model {

inline std::string placeholder(char kind, uint64_t serial) {
  return std::string{'?', kind} + std::to_string(serial);
}
inline bool is_placeholder(std::string_view name) { return name.starts_with('?'); }

template <class Range, class Value>
bool has_item(const Range& range, const Value& value) {
  return std::ranges::find(range, value) != std::ranges::end(range);
}

// An object version or a delete marker. Its timestamps are lower bounds of the real ones.
struct Version {
  uint64_t serial = 0;  // the serial number of the request that created the version
  std::string id = {};
  bool marker = false;
  Pieces bytes = {};
  std::string etag = {};
  bool etag_is_digest = false;
  std::string wrong_etag = {};        // the stale ETag from before an in-place change
  std::string etag_when_opened = {};  // the ETag when the file was opened for appends
  std::string upload = {};            // the multipart upload that created the version
  std::string tag = {};
  Requester owner = Requester::kRoot;
  Acl acl = Acl::kPrivate;
  Retention retention = {};
  bool legal_hold = false;
  SseSet sses = sse_set_of(Sse::kNone);
  std::vector<uint64_t> writers = {};  // the writers that opened the version for appends
  bool supersedes_writers = false;     // a truncation or concatenation took those writers along
  Instant made{};
  Instant noncurrent_since{};
  bool unfinished = false;              // created by appends, and awaits its default retention
  LockMode promised = LockMode::kNone;  // the strongest default under which writers opened it
};

struct Part {
  Pieces bytes;
  std::string etag;  // the digest of the part's bytes
  SseSet sses = sse_set_of(Sse::kNone);
};

struct Upload {
  std::string id;
  Version object;  // the future object's tag, owner, ACL and lock, and the upload's start time
  std::map<uint32_t, Part> parts = {};
  Sse sse = Sse::kNone;  // for all parts; kNone: each part gets the bucket's current default
  bool checksum = false;
};

struct KeyState {
  std::vector<Version> versions;  // the latest first
  std::vector<Upload> uploads;    // the oldest first
  // The ids of all versions and uploads ever, oldest first: a listing may resume after any id.
  std::vector<std::string> ids;
};

struct Trashed {
  std::string id;
  std::string key;
  Version object;
};

struct BucketState {
  bool exists = false;
  Requester owner = Requester::kRoot;
  Acl acl = Acl::kPrivate;
  bool owner_enforced = false;  // ACLs are ignored, and the bucket's owner owns all objects
  bool blocks_public_acls = false;
  Versioning versioning = Versioning::kNever;
  bool object_lock = false;
  LockMode default_retention = LockMode::kNone;
  Sse default_sse = Sse::kNone;
  bool blocks_customer_keys = false;
  Policy policy;
  Lifecycle lifecycle;
  uint64_t policy_serial = 0;
  uint64_t lifecycle_serial = 0;
  std::map<std::string, uint64_t> quotas;  // bytes, by the prefix of a directory; "" for the bucket
  std::map<std::string, KeyState> keys;
  std::vector<Trashed> trash;  // by key, then the oldest first; it outlasts the bucket
  // The following members also survive the deletion of the bucket.
  SseSet former_sses;                        // every default encryption that the bucket has had
  std::map<uint64_t, Version> sources_read;  // the sources that in-flight copies have read

  // Returns the version or delete marker with this id (the latest for ""), or null.
  const Version* find(const std::string& key, std::string_view id = {}) const;
  // The latest version, unless that is a delete marker.
  const Version* live(const std::string& key) const;
  const Upload* find_upload(const std::string& key, std::string_view id) const;
  // Sums the bytes stored under `prefix`. Multipart parts count only for the whole bucket.
  uint64_t bytes_below(std::string_view prefix) const;

  // Makes `version` the latest, with the id that the state of versioning gives it.
  const Version& add(const std::string& key, Version version, Instant now);
  // Returns `version` as it is once its appends have ended, with the default retention applied.
  Version finished(Version version) const;
  void erase(const std::string& key, std::string_view id);
  void erase_upload(const std::string& key, std::string_view id);
  // A delete without a version id, in a bucket without versioning. An empty object whose key ends
  // with a slash stands for a directory, and is left out of the trash.
  void discard(const std::string& key, bool to_trash);

  // Replaces the placeholder with `name`. Returns false if `name` is empty or already in use.
  bool learn(const std::string& placeholder, const std::string& name);
  uint64_t digest() const;
};

// Whether a legal hold or a retention keeps the version from removal at that time.
bool is_locked(const Version& version, Instant now, bool bypass);

}  // namespace dogfs::sim::model
