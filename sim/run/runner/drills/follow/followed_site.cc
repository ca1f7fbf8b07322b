#include "sim/run/runner/drills/follow/followed_site.h"

#include <iterator>
#include <utility>

#include "core/namespace/api/objects/lock_labels.h"
#include "nodes/client/appender.h"
#include "nodes/client/memory_stream.h"
#include "nodes/gateway/import/bucket_setting.h"
#include "nodes/gateway/objects/object_file_source.h"
#include "sim/check/content.h"

namespace dogfs::sim {
namespace {

ViewedVersion view_of_version(const metadata::ObjectVersion& version) {
  ViewedVersion out{version.version, version.delete_marker, version.modified.seconds()};
  if (version.delete_marker) return out;
  http::Headers headers;
  nodes::add_headers(version.labels, headers);
  const auto retention = retention_of(version.labels);
  out.facts = {fmt::format("{} of {} bytes", version.etag, version.length),
               fmt::format("{} {}", headers.get("content-type"), headers.get("x-amz-meta-dog")),
               nodes::tags_as_query(version.labels), has_legal_hold(version.labels) ? "held" : "",
               retention
                   ? fmt::format("{} {}", retention_mode_name(retention->mode), retention->until)
                   : ""};
  return out;
}

WallTime hour_before(WallTime time) { return {time.nanoseconds - Duration(1h).count()}; }

}  // namespace

Task<Result<void>> FollowedSite::create_bucket(bool has_versions, bool has_lock) {
  CO_TRY_VOID(nodes::from_s3(co_await objects_.create_bucket(kFollowedBucket, {})));
  if (has_versions) co_await set_versioning(true);
  has_lock_ = has_lock;
  if (!has_lock) co_return Result<void>();
  co_return co_await nodes::store_bucket_changes(
      objects_, kFollowedBucket,
      changes_for_setting(nodes::BucketSetting::kObjectLock, nodes::plain_object_lock()));
}

Task<> FollowedSite::set_versioning(bool enabled) {
  std::ignore = co_await nodes::store_bucket_changes(
      objects_, kFollowedBucket,
      changes_for_setting(nodes::BucketSetting::kVersioning, enabled ? "Enabled" : "Suspended"));
}

Task<std::optional<metadata::Versioning>> FollowedSite::versioning() {
  const auto bucket = co_await objects_.bucket(kFollowedBucket);
  co_return bucket ? std::optional((*bucket)->versioning) : std::nullopt;
}

Task<Result<BucketView>> FollowedSite::try_to_view() {
  BucketView view;
  for (metadata::KeyRange range;;) {
    nodes::ObjectRequest listing{kFollowedBucket};
    CO_TRY(page, nodes::from_s3(co_await objects_.list(listing, range, true)));
    for (const metadata::ObjectVersion& listed : page.objects) {
      const auto known = known_.find({listed.file.file, listed.changes});
      if (known != known_.end() && known->second.id == listed.version && !listed.appending &&
          !listed.is_directory()) {
        view[listed.key].push_back(known->second);
        continue;
      }
      nodes::ObjectRequest request{kFollowedBucket, listed.key, listed.version};
      CO_TRY(found, nodes::from_s3(co_await objects_.find(request)));
      view[listed.key].push_back(known_[{found.file.file, found.changes}] = view_of_version(found));
    }
    if (!page.more) co_return view;
    range.after = page.last;
    range.after_id = page.last_id;
  }
}

Task<BucketView> FollowedSite::view() {
  for (;; co_await env_.sleep(20ms))
    if (auto view = co_await try_to_view()) co_return *std::move(view);
}

// A key often changes again while its last change is compared.
std::string FollowedSite::any_key() {
  if (random_.chance(1, 3)) return last_key_;
  constexpr std::array kOddKeys{"top", "top/below", "z +%*", "d1/"};
  if (random_.chance(1, 6)) return last_key_ = kOddKeys.at(random_.below(kOddKeys.size()));
  const uint64_t directory = random_.below(4);
  return last_key_ = fmt::format("d{}/{}", directory, random_.below(5));
}

Task<Result<void>> FollowedSite::store(std::string key, std::string bytes,
                                       nodes::NewObject object) {
  nodes::ObjectBody::Expected expected;
  expected.length = bytes.size();
  nodes::MemorySource source(std::move(bytes));
  nodes::ObjectBody body(env_, source, expected);
  nodes::ObjectRequest request{kFollowedBucket, std::move(key)};
  CO_TRY_VOID(nodes::from_s3(co_await objects_.put(request, body, std::move(object))));
  co_return Result<void>();
}

Task<Result<void>> FollowedSite::put(std::string key, std::string version) {
  uint64_t size = random_.chance(1, 10) ? 70'000 : random_.below(2000);
  if (key.ends_with('/')) size = 0;
  std::string bytes(make_bytes(size, random_.next()).text());
  nodes::NewObject object{.version = std::move(version)};
  set_label(object.labels, metadata::LabelKind::kHeader, "x-amz-meta-dog",
            std::to_string(random_.below(100)));
  if (random_.chance(1, 3)) set_label(object.labels, metadata::LabelKind::kTag, "first", "a +b");
  if (random_.chance(1, 6)) object.transfer.modified = hour_before(env_.wall_now());
  co_return co_await store(std::move(key), std::move(bytes), std::move(object));
}

Task<Result<void>> FollowedSite::put_dated_back(std::string key, std::string bytes) {
  nodes::NewObject object;
  object.transfer.modified = hour_before(env_.wall_now());
  co_return co_await store(std::move(key), std::move(bytes), std::move(object));
}

Task<> FollowedSite::disorder() {
  nodes::ObjectRequest request{kFollowedBucket, "d9/0"};
  const int left = --disorder_left_;
  if (left == 3) std::ignore = co_await objects_.remove(request);
  if (left == 2) std::ignore = co_await put_dated_back(request.key, "before its delete marker");
  if (left == 1) std::ignore = co_await put(request.key, "");
  const std::string to = fmt::format("/{}/e{}", kFollowedBucket, random_.below(1000));
  if (left == 0 && co_await client_.rename(fmt::format("/{}/d9", kFollowedBucket), to))
    ++tally_["drill_follow_disorders"];
}

Task<> FollowedSite::touch() {
  metadata::SetAttributes change;
  change.path = fmt::format("/{}/{}", kFollowedBucket, kTouchedKey);
  change.modified = hour_before(env_.wall_now());
  if (random_.chance(2, 3) && co_await client_.set_attributes(std::move(change)))
    ++tally_["drill_follow_touches"];
  else
    std::ignore =
        co_await write_file(std::string(kTouchedKey), std::to_string(random_.next()), false);
}

// The pause lets a follower copy each text, mostly within the same second.
Task<> FollowedSite::flip() {
  co_await env_.sleep(std::chrono::milliseconds(random_.between(100, 300)));
  if (co_await store("flipped", --flips_left_ % 2 == 0 ? "heads" : "tails", {}))
    ++tally_["drill_follow_flips"];
}

Task<Result<metadata::ObjectVersion>> FollowedSite::write_file(std::string key, std::string bytes,
                                                               bool appends) {
  const std::string path = fmt::format("/{}/{}", kFollowedBucket, key);
  if (appends) {
    CO_TRY(file, co_await client_.open_append(path, {}));
    CO_TRY_VOID(co_await file->append(Buffer::take(std::move(bytes))));
  } else {
    nodes::MemorySource source(std::move(bytes));
    CO_TRY_VOID(co_await client_.put(path, source, {}));
  }
  nodes::ObjectRequest request{kFollowedBucket, std::move(key)};
  co_return nodes::from_s3(co_await objects_.find(request));
}

Task<Result<void>> FollowedSite::put_twin(metadata::ObjectVersion twin, std::string bytes) {
  nodes::NewObject object;
  if (twin.version != metadata::kNullVersion) object.version = twin.version;
  if (bytes.size() != twin.length) twin.etag = metadata::etag_at_length(twin.etag, bytes.size());
  set_label(object.labels, metadata::LabelKind::kHeader, metadata::kEtagLabel, twin.etag);
  object.transfer.modified = hour_before(twin.modified);
  co_return co_await store(std::move(twin.key), std::move(bytes), std::move(object));
}

Task<Result<std::vector<std::string>>> FollowedSite::read_versions(std::string key) {
  nodes::ObjectRequest listing{kFollowedBucket};
  metadata::KeyRange range;
  range.prefix = std::move(key);
  CO_TRY(page, nodes::from_s3(co_await objects_.list(listing, range, true)));
  std::vector<std::string> texts;
  for (const metadata::ObjectVersion& version : page.objects) {
    nodes::ObjectFileSource file(client_, version.file, 0, version.length);
    CO_TRY(bytes, co_await file.read(version.length));
    texts.emplace_back(bytes.text());
  }
  co_return texts;
}

Task<> FollowedSite::change_version(std::string key, ViewedVersion version, Changes allowed) {
  using metadata::LabelKind;
  nodes::ObjectRequest request{kFollowedBucket, key, version.id};
  uint64_t kind = random_.below(has_lock_ ? 6 : 4);
  // A copy's lock would refuse headers that the primary got between two locks.
  if (kind == 3 && has_lock_) kind = 4;
  if (kind == 0 || version.is_marker) {
    if (allowed != Changes::kWithoutDeletions)
      std::ignore = co_await objects_.remove(request, {.bypass_governance = true});
    co_return;
  }
  const std::string value = std::to_string(random_.below(1000));
  nodes::LabelChanges changes{.replace_tags = kind < 3};
  if (kind < 3 && random_.chance(3, 4)) changes.labels.push_back({LabelKind::kTag, "n", value});
  if (kind == 3) changes.labels.push_back({LabelKind::kHeader, "content-type", "text/" + value});
  if (kind == 4)
    changes.labels.push_back({LabelKind::kXattr, std::string(metadata::kLegalHoldLabel),
                              random_.chance(1, 2) ? "ON" : "OFF"});
  if (kind == 5) {
    const int64_t now = env_.wall_now().seconds();
    const auto mode = static_cast<metadata::RetentionMode>(random_.below(3));
    const auto until = now + static_cast<int64_t>(random_.between(1000, 2000));
    const metadata::Label label = metadata::RetentionRequest{mode, until, now, true}.label();
    changes.labels.push_back({label.kind, label.name, label.value});
  }
  if (co_await objects_.change(request, [&changes] { return changes; }))
    ++tally_[kind < 4 ? "drill_follow_labels" : "drill_follow_locks"];
}

Task<> FollowedSite::change_names(const BucketView* view) {
  const std::string key =
      std::next(view->begin(), static_cast<ptrdiff_t>(random_.below(view->size())))->first;
  if (!key.starts_with('d')) co_return;
  const std::string bucket = fmt::format("/{}/", kFollowedBucket);
  const std::string directory = bucket + key.substr(0, key.find('/'));
  const uint64_t kind = random_.below(6);
  if (kind == 0) std::ignore = co_await client_.remove(directory, true);
  if (kind == 1) std::ignore = co_await client_.rename(bucket + key, bucket + any_key());
  for (int attempt = 0; kind > 1 && attempt < 4; ++attempt) {
    const std::string to = fmt::format("{}d{}", bucket, random_.below(9));
    if (to == directory || !co_await client_.rename(directory, to)) continue;
    ++tally_["drill_follow_trees"];
    break;
  }
}

Task<> FollowedSite::append() {
  const std::string key(kAppendedKeyPrefix);
  if (random_.chance(1, 6)) {
    std::ignore = co_await put(key, "");
    co_return;
  }
  auto file = co_await client_.open_append(fmt::format("/{}/{}", kFollowedBucket, key), {});
  if (file && co_await (*file)->append(make_bytes(random_.between(1, 300), random_.next())))
    ++tally_["drill_follow_appends"];
}

Task<> FollowedSite::change(const BucketView* view, Changes allowed) {
  if (flips_left_ == 0 && random_.chance(1, 40)) flips_left_ = 4;
  if (flips_left_ > 0) co_return co_await flip();
  if (disorder_left_ == 0 && random_.chance(1, 80)) disorder_left_ = 4;
  if (disorder_left_ > 0 && allowed == Changes::kAll) co_return co_await disorder();
  const uint64_t kind = random_.below(20);
  std::string key = any_key();
  if (kind < 6 && !view->empty()) {
    if (!view->contains(key))
      key = std::next(view->begin(), static_cast<ptrdiff_t>(random_.below(view->size())))->first;
    if (key.starts_with(kStandbysOwnPrefix) || key.starts_with(kAppendedKeyPrefix) ||
        key == kTouchedKey)
      co_return;
    const std::vector<ViewedVersion>& versions = view->at(last_key_ = key);
    co_await change_version(key, versions[random_.below(versions.size())], allowed);
  } else if (kind < 8 && !view->empty() && allowed == Changes::kAll) {
    co_await change_names(view);
  } else if (kind < 10 && allowed == Changes::kAll) {
    co_await append();
  } else if (kind < 12 && allowed != Changes::kWithoutDeletions) {
    nodes::ObjectRequest request{kFollowedBucket, key};
    std::ignore = co_await objects_.remove(request);
  } else if (kind == 13) {
    co_await touch();
  } else if (kind == 12) {
    std::ignore = co_await write_file(key, std::to_string(random_.next()), false);
  } else {
    std::ignore = co_await put(key, "");
  }
}

}  // namespace dogfs::sim
