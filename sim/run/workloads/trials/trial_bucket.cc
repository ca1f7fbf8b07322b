#include "sim/run/workloads/trials/trial_bucket.h"

#include <algorithm>
#include <array>

#include "sim/run/workloads/objects/random_settings.h"

namespace dogfs::sim {
namespace {

// As paths these keys are in each other's way, and sort in another order.
constexpr std::array kTrialBucketKeys{"a",   "a/",  "a/b", "a/b/c", "a/c-b", "a//b",
                                      "a-b", "a-c", "a0",  "b/a-b", "b/c/a", "c"};

metadata::ObjectName trial_object(const std::string& key,
                                  metadata::ChangeCause cause = metadata::ChangeCause::kRequest) {
  return {.bucket = {TrialBucket::kName}, .key = key, .cause = cause};
}

// The path of a key that native commands can always reach; empty for the other keys.
std::string trial_path(const std::string& key) {
  return key == "a" || key.contains('/') ? "" : fmt::format("/{}/{}", TrialBucket::kName, key);
}

}  // namespace

std::string TrialBucket::draw_key() { return pick_from(random_, kTrialBucketKeys); }

std::string TrialBucket::draw_prefix() {
  const std::string key = draw_key();
  return random_.chance(1, 2) ? "" : key.substr(0, random_.between(1, 3));
}

std::string TrialBucket::draw_used_key() {
  if (versions_.empty()) return draw_key();
  return std::next(versions_.begin(), static_cast<ptrdiff_t>(random_.below(versions_.size())))
      ->first;
}

bool TrialBucket::has_current(const std::string& key) {
  return !versions_[key].empty() && !versions_[key].front().is_marker;
}

Result<> TrialBucket::change() {
  using B = TrialBucket;
  constexpr std::array kChanges{&B::put,
                                &B::put,
                                &B::put,
                                &B::put,
                                &B::copy,
                                &B::delete_key,
                                &B::delete_version,
                                &B::change_labels,
                                &B::change_labels,
                                &B::begin_upload,
                                &B::put_parts,
                                &B::end_upload};
  TRY_VOID(random_.chance(1, 16) ? change_versioning() : (this->*pick_from(random_, kChanges))());
  std::erase_if(versions_, [](const auto& entry) { return entry.second.empty(); });
  return {};
}

void TrialBucket::note_event(metadata::ChangeKind kind, const std::string& key,
                             const std::string& id, uint64_t size) {
  events_.push_back({.kind = kind,
                     .bucket = kName,
                     .key = key,
                     .size = size,
                     .version = versioning_ == metadata::Versioning::kNever ? "" : id,
                     .time = metadata_.now()});
}

Result<> TrialBucket::add_version(const std::string& key, Version version,
                                  metadata::ChangeKind kind) {
  version.id = metadata::kNullVersion;
  if (versioning_ == metadata::Versioning::kEnabled) {
    TRY(found, metadata_.read<metadata::ObjectFound>(metadata::ObjectQuery{trial_object(key)}));
    if (!found.object) return disagreement("{} has no version after a change", key);
    version.id = found.object->version;
  } else {
    std::erase_if(versions_[key], [&](const Version& old) { return old.id == version.id; });
  }
  note_event(kind, key, version.id, version.size);
  versions_[key].insert(versions_[key].begin(), std::move(version));
  return {};
}

Result<> TrialBucket::note_deletion(const std::string& key, bool expires) {
  using enum metadata::ChangeKind;
  if (versioning_ != metadata::Versioning::kNever)
    return add_version(key, {.is_marker = true}, expires ? kExpiryMarker : kDeleteMarker);
  if (has_current(key)) note_event(expires ? kExpiry : kDelete, key, "", 0);
  versions_.erase(key);
  return {};
}

Result<> TrialBucket::put() {
  using enum metadata::ChangeCause;
  const std::string key = random_.chance(1, 3) ? draw_used_key() : draw_key();
  const auto cause = random_.chance(1, 4) ? kForm : kRequest;
  const uint64_t size = random_.below(9);
  metadata::PutInline file{.content = std::string(size, 'b')};
  if (cause == kRequest && random_.chance(1, 2)) file.path = trial_path(key);
  if (file.path.empty()) file.object = metadata::ObjectWrite{trial_object(key, cause)};
  TRY_VOID(metadata_.require(std::move(file)));
  return add_version(key, {.size = size},
                     cause == kForm ? metadata::ChangeKind::kPost : metadata::ChangeKind::kPut);
}

Result<> TrialBucket::copy() {
  const std::string from = draw_used_key();
  const std::string to = draw_key();
  if (!has_current(from)) return {};
  const bool moves = from != to && random_.chance(1, 2);
  TRY_VOID(
      metadata_.require(metadata::CopyObject{.from = trial_object(from),
                                             .to = {trial_object(to, metadata::ChangeCause::kCopy)},
                                             .move = moves}));
  TRY_VOID(add_version(to, {.size = versions_[from].front().size}, metadata::ChangeKind::kCopy));
  return moves ? note_deletion(from, false) : Result<>();
}

Result<> TrialBucket::delete_key() {
  using enum metadata::ChangeCause;
  const std::string key = random_.chance(3, 4) ? draw_used_key() : draw_key();
  const bool expires = random_.chance(1, 3);
  if (!expires && has_current(key) && !trial_path(key).empty() && random_.chance(1, 2)) {
    TRY_VOID(metadata_.require(metadata::Remove{.path = trial_path(key)}));
  } else {
    TRY_VOID(metadata_.require(
        metadata::DeleteObject{trial_object(key, expires ? kLifecycle : kRequest)}));
  }
  return note_deletion(key, expires);
}

Result<> TrialBucket::delete_version() {
  using enum metadata::ChangeCause;
  const bool expires = random_.chance(1, 3);
  metadata::ObjectName name = trial_object(draw_used_key(), expires ? kLifecycle : kRequest);
  std::vector<Version>& all = versions_[name.key];
  if (all.empty()) return {};
  const auto version = std::next(all.begin(), static_cast<ptrdiff_t>(random_.below(all.size())));
  name.version = version->id;
  TRY_VOID(metadata_.require(metadata::DeleteObject{name}));
  note_event(expires ? metadata::ChangeKind::kExpiry : metadata::ChangeKind::kDelete, name.key,
             version->id, 0);
  all.erase(version);
  return {};
}

Result<> TrialBucket::change_labels() {
  using enum metadata::ChangeKind;
  metadata::ChangeObject change{.name = trial_object(draw_used_key()),
                                .replace_tags = random_.chance(1, 2)};
  const std::string& key = change.name.key;
  if (versions_[key].empty()) return {};
  const size_t place = random_.below(versions_[key].size());
  Version& version = versions_[key][place];
  if (place > 0 || random_.chance(1, 4)) change.name.version = version.id;
  if (version.is_marker) {
    if (!took_effect(metadata_.apply(change))) return {};
    return disagreement("a delete marker of {} takes labels", key);
  }
  if (change.replace_tags) version.tags.clear();
  for (const char* tag : {"breed", "coat"}) {
    if (!random_.chance(1, 3)) continue;
    change.labels.push_back({metadata::LabelKind::kTag, tag, "any"});
    version.tags.insert(tag);
    if (!random_.chance(1, 3)) continue;
    change.labels.back().value.reset();
    version.tags.erase(tag);
  }
  const bool changes_tags = change.replace_tags || !change.labels.empty();
  const bool changes_acl = random_.chance(1, 4);
  if (changes_acl)
    change.labels.push_back({metadata::LabelKind::kXattr, std::string(metadata::kAclLabel), "any"});
  if (place == 0 && !change.replace_tags && !trial_path(key).empty() && random_.chance(1, 2)) {
    TRY_VOID(metadata_.require(
        metadata::SetAttributes{.path = trial_path(key), .labels = change.labels}));
  } else {
    TRY_VOID(metadata_.require(change));
  }
  if (changes_tags)
    note_event(version.tags.empty() ? kTagsDeleted : kTagsPut, key, version.id, version.size);
  if (changes_acl) note_event(kAclPut, key, version.id, version.size);
  return {};
}

Result<> TrialBucket::begin_upload() {
  const std::string key =
      !uploads_.empty() && random_.chance(1, 3) ? pick_from(random_, uploads_).key : draw_key();
  TRY(begun, metadata_.require(
                 metadata::BeginMultipart{.name = trial_object(key), .nonce = random_.next()}));
  uploads_.push_back({key, std::get<metadata::ObjectChanged>(begun).version});
  return {};
}

// Only an empty part needs no chunk server.
Result<> TrialBucket::put_parts() {
  if (uploads_.empty()) return {};
  Upload& upload = uploads_[random_.below(uploads_.size())];
  for (uint64_t count = random_.between(1, 3); count > 0; --count) {
    const uint32_t part = pick_from(random_, std::array<uint32_t, 6>{1, 2, 9, 10, 100, 10'000});
    TRY_VOID(metadata_.require(metadata::PutInline{
        .object = metadata::ObjectWrite{
            .name = trial_object(upload.key), .upload = upload.id, .part = part}}));
    upload.parts.insert(part);
  }
  return {};
}

Result<> TrialBucket::end_upload() {
  if (uploads_.empty()) return {};
  if (random_.chance(1, 2)) TRY_VOID(put_parts());
  const auto chosen = std::ranges::max_element(
      uploads_, {}, [](const Upload& upload) { return upload.parts.size(); });
  const Upload upload = std::move(*chosen);
  uploads_.erase(chosen);
  const metadata::ObjectName name = trial_object(upload.key);
  if (upload.parts.empty() || random_.chance(1, 4)) {
    TRY_VOID(metadata_.require(metadata::AbortMultipart{name, upload.id}));
    return {};
  }
  TRY(listed, metadata_.read<metadata::PartListing>(metadata::PartsQuery{
                  .name = name, .upload = upload.id, .limit = limits::kPartsMax}));
  metadata::CompleteMultipart completion{.to = {.name = name, .upload = upload.id}};
  for (const auto& part : listed.parts) completion.parts.push_back({part.number, part.file});
  TRY_VOID(metadata_.require(std::move(completion)));
  return add_version(upload.key, {}, metadata::ChangeKind::kCompletion);
}

Result<> TrialBucket::change_versioning() {
  using enum metadata::Versioning;
  versioning_ = versioning_ == kEnabled ? kSuspended : kEnabled;
  const metadata::LabelChange state{metadata::LabelKind::kXattr,
                                    std::string(metadata::kVersioningLabel),
                                    versioning_ == kEnabled ? "Enabled" : "Suspended"};
  TRY_VOID(metadata_.require(metadata::ChangeBucket{{kName}, {state}}));
  return {};
}

}  // namespace dogfs::sim
