#include "sim/check/s3/expirations.h"

namespace dogfs::sim::model {
namespace {

// Offsets the serial numbers of a lifecycle's delete markers, so that they differ from requests'.
constexpr uint64_t kExpirySerials = 1'000'000;

// Returns the earliest time that counts as `days` after `when`, given clock lag and whole seconds.
Instant days_after(const AccountFacts& site, Instant when, uint32_t days) {
  return when - site.clocks_behind + days * site.day - std::chrono::seconds(1);
}

// Returns when the rule expires the version, or kNever if it does not.
Instant is_due_by(const AccountFacts& site, const Rule& rule, const std::vector<Version>& versions,
                  size_t place) {
  const Version& version = versions[place];
  if (rule.needs_second_tag || (!rule.tag.empty() && rule.tag != version.tag)) return kNever;
  const uint64_t size = version.bytes.length();
  if ((rule.larger_than && size <= *rule.larger_than) ||
      (rule.smaller_than && size >= *rule.smaller_than))
    return kNever;
  if (place > 0) {
    const bool applies = rule.noncurrent_days > 0 && place > rule.newer_versions_kept;
    return applies ? days_after(site, version.noncurrent_since, rule.noncurrent_days) : kNever;
  }
  if (version.marker && versions.size() > 1) return kNever;
  if (version.marker && rule.lone_markers) return version.made;
  return rule.days > 0 ? days_after(site, version.made, rule.days) : kNever;
}

}  // namespace

std::vector<Expiration> expirations(const AccountFacts& site, const BucketState& bucket,
                                    Instant now, Instant locks_at) {
  using Kind = Expiration::Kind;
  std::vector<Expiration> all;
  for (const Rule& rule : bucket.lifecycle)
    for (const auto& [key, state] : bucket.keys) {
      if (rule.disabled || !key.starts_with(rule.prefix)) continue;
      for (size_t place = 0; place < state.versions.size(); ++place) {
        const Version& version = state.versions[place];
        const Kind kind = place == 0 && !version.marker ? Kind::kCurrent : Kind::kVersion;
        if (kind == Kind::kCurrent || !is_locked(version, locks_at, false))
          all.push_back({kind, key, version.id, is_due_by(site, rule, state.versions, place)});
      }
      if (rule.upload_days == 0) continue;
      for (const Upload& upload : state.uploads)
        all.push_back({Kind::kUpload, key, upload.id,
                       days_after(site, upload.object.made, rule.upload_days)});
    }
  std::erase_if(all, [now](const Expiration& one) { return one.due == kNever || one.due > now; });
  return all;
}

void expire(const AccountFacts& site, const Expiration& expiration, BucketState& bucket) {
  const std::string& key = expiration.key;
  if (expiration.kind == Expiration::Kind::kUpload) return bucket.erase_upload(key, expiration.id);
  if (expiration.kind == Expiration::Kind::kVersion) return bucket.erase(key, expiration.id);
  if (bucket.versioning == Versioning::kNever) return bucket.discard(key, site.trash);
  const uint64_t serial = bucket.find(key)->serial + kExpirySerials * bucket.keys[key].ids.size();
  bucket.add(key, {.serial = serial, .marker = true, .owner = bucket.owner, .made = expiration.due},
             expiration.due);
}

}  // namespace dogfs::sim::model
