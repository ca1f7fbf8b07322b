#include "sim/check/s3/bucket_state.h"

#include <algorithm>
#include <utility>

#include "core/base/digest.h"

namespace dogfs::sim::model {
namespace {

uint64_t ticks(Instant when) { return static_cast<uint64_t>(when.time_since_epoch().count()); }

void add_version(const Version& version, Digest& digest) {
  digest.add(version.serial).add(version.id).add(version.etag).add(version.tag);
  digest.add(std::to_underlying(version.owner)).add(std::to_underlying(version.acl));
  digest.add(std::to_underlying(version.retention.mode)).add(ticks(version.retention.until));
  digest.add(version.legal_hold ? 1 : 0).add(version.marker ? 1 : 0);
  digest.add(ticks(version.made)).add(ticks(version.noncurrent_since));
  digest.add(std::to_underlying(version.promised)).add(version.supersedes_writers ? 1 : 0);
  digest.add(version.writers.size()).add(version.unfinished ? 1 : 0).add(version.sses.to_ulong());
  version.bytes.add_to(digest);
}

}  // namespace

const Version* BucketState::find(const std::string& key, std::string_view id) const {
  const auto found = keys.find(key);
  if (found == keys.end()) return nullptr;
  for (const Version& version : found->second.versions)
    if (id.empty() || version.id == id) return &version;
  return nullptr;
}

const Version* BucketState::live(const std::string& key) const {
  const Version* latest = find(key);
  return latest != nullptr && !latest->marker ? latest : nullptr;
}

const Upload* BucketState::find_upload(const std::string& key, std::string_view id) const {
  const auto found = keys.find(key);
  if (found == keys.end()) return nullptr;
  for (const Upload& upload : found->second.uploads)
    if (upload.id == id) return &upload;
  return nullptr;
}

uint64_t BucketState::bytes_below(std::string_view prefix) const {
  uint64_t sum = 0;
  for (const auto& [key, state] : keys) {
    if (!key.starts_with(prefix)) continue;
    for (const Version& version : state.versions) sum += version.bytes.length();
    if (!prefix.empty()) continue;
    for (const Upload& upload : state.uploads)
      for (const auto& [number, part] : upload.parts) sum += part.bytes.length();
  }
  return sum;
}

const Version& BucketState::add(const std::string& key, Version version, Instant now) {
  KeyState& state = keys[key];
  const bool named = versioning == Versioning::kEnabled;
  version.id =
      named ? placeholder(version.marker ? 'm' : 'v', version.serial) : std::string(kNullId);
  if (!state.versions.empty()) {
    state.versions.front() = finished(std::move(state.versions.front()));
    state.versions.front().noncurrent_since = now;
  }
  erase(key, version.id);
  std::erase(state.ids, version.id);
  state.ids.push_back(version.id);
  return *state.versions.insert(state.versions.begin(), std::move(version));
}

Version BucketState::finished(Version version) const {
  const LockMode due =
      std::max(default_retention, std::exchange(version.promised, LockMode::kNone));
  if (version.unfinished && version.retention.mode == LockMode::kNone && due != LockMode::kNone)
    version.retention = {due, kDefaultRetentionEnds};
  version.unfinished = false;
  return version;
}

void BucketState::erase(const std::string& key, std::string_view id) {
  std::erase_if(keys[key].versions, [id](const Version& version) { return version.id == id; });
}

void BucketState::erase_upload(const std::string& key, std::string_view id) {
  std::erase_if(keys[key].uploads, [id](const Upload& upload) { return upload.id == id; });
}

void BucketState::discard(const std::string& key, bool to_trash) {
  const Version* object = live(key);
  if (object == nullptr) return;
  if (to_trash && (object->bytes.length() > 0 || !key.ends_with('/')))
    trash.insert(std::ranges::upper_bound(trash, key, {}, &Trashed::key),
                 {placeholder('t', object->serial), key, *object});
  erase(key, kNullId);
}

bool BucketState::learn(const std::string& placeholder, const std::string& name) {
  bool fits = !name.empty() && name != kNullId;
  const auto replace = [&](std::string& text) {
    if (text == placeholder) text = name;
  };
  for (auto& [key, state] : keys) {
    if (has_item(state.ids, placeholder) && has_item(state.ids, name)) fits = false;
    std::ranges::for_each(state.ids, replace);
    for (Upload& upload : state.uploads) replace(upload.id);
    for (Version& version : state.versions) {
      if (version.etag == placeholder && version.wrong_etag == name) fits = false;
      replace(version.id);
      replace(version.etag);
    }
  }
  for (Trashed& entry : trash) replace(entry.id);
  return fits;
}

uint64_t BucketState::digest() const {
  Digest digest;
  digest.add(exists ? 1 : 0).add(std::to_underlying(owner)).add(std::to_underlying(acl));
  digest.add(std::to_underlying(versioning)).add(object_lock ? 1 : 0);
  digest.add(std::to_underlying(default_retention)).add(policy_serial).add(lifecycle_serial);
  digest.add(owner_enforced ? 1 : 0).add(blocks_public_acls ? 1 : 0);
  digest.add(std::to_underlying(default_sse)).add(blocks_customer_keys ? 1 : 0);
  digest.add(former_sses.to_ulong());
  for (const auto& [serial, source] : sources_read) add_version(source, digest.add(serial));
  for (const auto& [prefix, bytes] : quotas) digest.add(prefix).add(bytes);
  for (const auto& [key, state] : keys) {
    if (state.versions.empty() && state.uploads.empty()) continue;
    digest.add(key).add(state.versions.size());
    for (const Version& version : state.versions) add_version(version, digest);
    for (const std::string& id : state.ids) digest.add(id);
    for (const Upload& upload : state.uploads) {
      digest.add(upload.id).add(std::to_underlying(upload.sse));
      for (const auto& [number, part] : upload.parts)
        digest.add(number).add(part.etag).add(part.sses.to_ulong());
    }
  }
  for (const Trashed& entry : trash) add_version(entry.object, digest.add(entry.id));
  return digest.value();
}

bool is_locked(const Version& version, Instant now, bool bypass) {
  const Retention& retention = version.retention;
  const bool yields = bypass && retention.mode == LockMode::kGovernance;
  return version.legal_hold ||
         (retention.mode != LockMode::kNone && now < retention.until && !yields);
}

}  // namespace dogfs::sim::model
