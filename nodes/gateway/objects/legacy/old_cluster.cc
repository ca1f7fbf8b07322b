// The part of OldCluster that handles objects and versions below cluster version 11.
#include <algorithm>

#include "core/base/outcome.h"
#include "core/env/env.h"
#include "core/env/nursery.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/bucket_settings.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/visit_kind.h"
#include "nodes/gateway/objects/completion.h"
#include "nodes/gateway/objects/legacy/legacy.h"
#include "nodes/gateway/objects/object_file_source.h"

namespace dogfs::nodes {
namespace {

using metadata::ObjectChanged;
using metadata::ObjectVersion;
using metadata::PublishCondition;

constexpr int kPlacingsMax = 8;  // retries, as others may remove newly made parent directories
constexpr size_t kPrunedAtOnce = 16;
constexpr Duration kPruneSpacing = 1ms;  // staggers concurrent calls, to keep their order

bool conditions_hold(const metadata::ObjectConditions& conditions, const ObjectVersion& object) {
  const auto names = [&](const std::string& etag) { return etag == "*" || etag == object.etag; };
  return (conditions.match.empty() || std::ranges::any_of(conditions.match, names)) &&
         std::ranges::none_of(conditions.none_match, names) &&
         conditions.length.value_or(object.length) == object.length &&
         conditions.modified.value_or(object.modified).seconds() == object.modified.seconds() &&
         !(conditions.noncurrent_since && object.latest);
}

std::string parent_of(const std::string& path) { return path.substr(0, path.rfind('/')); }

Result<void> rewind(ObjectBody& body) {
  if (body.rewind()) return {};
  return fail(Code::kUnavailable, "the bucket was changed meanwhile; send the object again");
}

metadata::SetAttributes make_implied(std::string directory) {
  return {.path = std::move(directory),
          .labels = {{metadata::LabelKind::kXattr, std::string(metadata::kImpliedLabel), ""}}};
}

struct PrunedLevel {
  std::string path;
  size_t below = 0;     // how many directories below `path` are removed with it
  bool passed = false;  // whether the latest step succeeded for this level
};
using PruneStep = Task<> (*)(Env&, Client&, PrunedLevel&);

Task<> check_level_unused(Env&, Client& client, PrunedLevel& level) {
  const auto found = co_await client.use(level.path);
  level.passed =
      found && found->use.use.entries == level.below && found->use.quota == metadata::Quota();
}

Task<> check_level_implied(Env&, Client& client, PrunedLevel& level) {
  const auto directory = co_await client.attributes(level.path);
  level.passed = directory && has_label(directory->inode.labels, metadata::kImpliedLabel);
}

Task<> remove_level(Env& env, Client& client, PrunedLevel& level) {
  if (level.below > 0) co_await env.sleep(kPruneSpacing * static_cast<int>(level.below));
  level.passed = (co_await client.remove(level.path, false, true)).has_value();
}

Task<> on_all_levels(Env& env, Client& client, std::vector<PrunedLevel>& levels, PruneStep step) {
  co_await nursery(env, [&](Nursery& children) {
    for (PrunedLevel& level : levels) children.spawn(step(env, client, level));
    return children.join();
  });
}

}  // namespace

OldCluster::Changed OldCluster::perform(metadata::Operation operation) {
  auto changed = co_await metadata::visit_kind(
      [this](auto& kind) -> Changed {
        if constexpr (requires { this->apply(std::move(kind)); }) return apply(std::move(kind));
        UNREACHABLE("an operation on objects");
      },
      operation);
  if (changed || may_be_applied(changed.error())) co_return changed;
  const auto now =
      co_await client_.ask_objects<metadata::BucketFound>(metadata::BucketQuery{bucket_->name});
  if (now && now->cluster_version >= metadata::kObjectRowsVersion)
    co_return ObjectChanged{Outcome::kStale};
  co_return changed;
}

Task<Result<metadata::ObjectFound>> OldCluster::find(metadata::ObjectName name) {
  return client_.ask_objects<metadata::ObjectFound>(metadata::ObjectQuery{std::move(name), true});
}

Task<Result<std::vector<ObjectVersion>>> OldCluster::newest_versions(std::string key,
                                                                     uint32_t count) {
  CO_TRY(page, co_await client_.ask_objects<metadata::KeyListing>(
                   metadata::ObjectsQuery{{bucket_->name}, {.prefix = key, .limit = count}, true}));
  std::erase_if(page.objects, [&](const ObjectVersion& object) { return object.key != key; });
  co_return std::move(page.objects);
}

Task<Result<metadata::ObjectOutcome>> OldCluster::prepare(metadata::ObjectWrite object,
                                                          Write& write) {
  write.version = std::exchange(object.name.version, "");
  CO_TRY(found, co_await find(object.name));
  if (found.outcome != Outcome::kDone) co_return found.outcome;
  const bool exists = found.object && !found.object->delete_marker;
  if (!exists && !object.conditions.match.empty()) co_return Outcome::kNoSuchKey;
  if (exists && !conditions_hold(object.conditions, *found.object))
    co_return Outcome::kConditionFailed;
  CO_TRY(path, metadata::path_of_key(bucket_->name, object.name.key));
  const bool file = exists && !found.object->is_directory();
  write.path = file ? found.object->path : path;
  if (object.conditions != metadata::ObjectConditions())
    write.condition = file ? PublishCondition::kIfVersion : PublishCondition::kIfAbsent;
  if (file) write.replaced = found.object->file_version();
  if (bucket_->versioning == metadata::Versioning::kNever) {
    write.version.clear();
    co_return Outcome::kDone;
  }
  if (write.version.empty() && bucket_->versioning == metadata::Versioning::kEnabled) {
    const uint64_t high = env_.random().next();
    write.version = fmt::format("{:016x}{:016x}", high, env_.random().next());
  }
  if (write.version.empty()) write.version = metadata::kNullVersion;
  const bool null = write.version == metadata::kNullVersion;
  write.keep = {.directory = fmt::format("{}/{}{}/{}", path_, metadata::kOldVersions,
                                         path.substr(path_.size()), metadata::kOwnObject),
                .unversioned = !null,
                .marker = null ? "" : write.version};
  co_return Outcome::kDone;
}

metadata::Labels OldCluster::labels_of_version(metadata::Labels labels, const Write& write) const {
  erase_label(labels, metadata::LabelKind::kXattr, metadata::kVersionLabel);
  if (write.keep && !write.keep->marker.empty())
    set_label(labels, metadata::LabelKind::kXattr, metadata::kVersionLabel, write.version);
  const auto settings = metadata::bucket_settings({}, bucket_->info.labels);
  if (settings.retention == metadata::RetentionMode::kNone ||
      metadata::retention_request_of(labels))
    return labels;
  const int64_t now = env_.wall_now().seconds();
  labels.push_back(
      metadata::RetentionRequest{settings.retention, now + settings.retention_seconds, now}
          .label());
  return sorted_labels(std::move(labels));
}

// Runs `attempt`, creates missing parent directories, and removes a superseded "null" version.
OldCluster::Changed OldCluster::place(metadata::ObjectWrite object, Write write, Attempt attempt) {
  const metadata::ObjectName null{
      {bucket_->name}, object.name.key, std::string(metadata::kNullVersion)};
  std::optional<ObjectVersion> old_null;
  if (write.version == metadata::kNullVersion) {
    CO_TRY(found, co_await find(null));
    old_null = std::move(found.object);
  }
  for (int placings = 0;; ++placings) {
    const auto done = co_await attempt(write);
    if (done) break;
    const Error& error = done.error();
    const bool conditional = write.condition == PublishCondition::kIfVersion;
    if (conditional && (error.is(Code::kPrecondition) || error.is(Code::kNotFound))) {
      // The file has changed, but its ETag may still match, as after an upgrade. Check again.
      Write again;
      CO_TRY(outcome, co_await prepare(object, again));
      co_return ObjectChanged{outcome == Outcome::kDone ? Outcome::kStale : outcome};
    }
    const bool passing =
        error.is(Code::kNotFound) || error.is(Code::kPrecondition) || error.is(Code::kExists);
    if (!passing || placings == kPlacingsMax) co_return fail(error);
    CO_TRY(bucket, co_await check_bucket());
    if (bucket == Outcome::kNoSuchBucket) co_return ObjectChanged{bucket};
    const auto there = co_await client_.attributes(write.path);
    if (there && there->kind == metadata::EntryKind::kDirectory)
      write.path += fmt::format("/{}", metadata::kOwnObject);
    else if (there && write.condition == PublishCondition::kIfAbsent)
      co_return ObjectChanged{Outcome::kConditionFailed};
    else
      CO_TRY_VOID(co_await client_.make_directory(
          {.path = parent_of(write.path), .parents = true, .policy = {}, .implied = true}));
  }
  if (old_null && old_null->path.starts_with(write.keep->directory))
    std::ignore = co_await remove_superseded(object.name.key, *old_null);
  // A file now holds the object "DIR/", so mark the directory as not being that object itself.
  if (object.name.key.ends_with('/') && write.path.ends_with(metadata::kLastPiece))
    std::ignore = co_await client_.set_attributes(make_implied(parent_of(write.path)));
  co_return ObjectChanged{.version = write.version, .modified = env_.wall_now()};
}

// An upgrade in between gives the old "null" version a new id, at the latest when its deletion is
// first tried.
Task<Result<void>> OldCluster::remove_superseded(std::string key, ObjectVersion old_null) {
  if (co_await client_.remove(old_null.path, false, true)) {
    co_await prune(old_null.path);
    co_return Result<void>();
  }
  CO_TRY(now,
         co_await client_.ask_objects<metadata::BucketFound>(metadata::BucketQuery{bucket_->name}));
  if (now.cluster_version < metadata::kObjectRowsVersion) co_return Result<void>();
  for (int attempt = 0; attempt < 2; ++attempt) {
    CO_TRY(versions, co_await newest_versions(key, limits::kListPageMax));
    const auto left = std::ranges::find(versions, old_null.file, &ObjectVersion::file);
    if (left == versions.end() || left->latest) break;
    CO_TRY_VOID(co_await client_.change_objects(
        metadata::DeleteObject{{{bucket_->name}, key, left->version, left->file_version()}}));
  }
  co_return Result<void>();
}

// Removes the empty implied directories above `path`. There may be hundreds, so several share a
// round trip. A removal that overtakes the one below it fails, and is repeated in the next round.
Task<> OldCluster::prune(std::string path) {
  for (size_t width = 1;; width = std::min(2 * width, kPrunedAtOnce)) {
    std::vector<PrunedLevel> levels;
    for (std::string above = parent_of(path); above.size() > path_.size() && levels.size() < width;
         above = parent_of(above))
      levels.push_back({above, levels.size()});
    // In this order: the second check shows that the counted entries were the levels below.
    for (const PruneStep check : {check_level_unused, check_level_implied}) {
      co_await on_all_levels(env_, client_, levels, check);
      levels.erase(std::ranges::find(levels, false, &PrunedLevel::passed), levels.end());
    }
    co_await on_all_levels(env_, client_, levels, remove_level);
    while (!levels.empty() && !levels.back().passed) levels.pop_back();
    if (levels.empty()) co_return;
    path = levels.back().path;
  }
}

OldCluster::Placed OldCluster::put_at(Write at, ObjectBody& body, PutOptions options,
                                      PutResult& out) {
  CO_TRY_VOID(rewind(body));
  options.overwrite = at.condition != PublishCondition::kIfAbsent;
  if (at.condition == PublishCondition::kIfVersion) options.version = at.replaced;
  options.keep = at.keep;
  CO_TRY(stored, co_await client_.put(at.path, body, options));
  out = stored;
  co_return nodes::Changed{stored.position};
}

Task<Result<PutResult>> OldCluster::put(metadata::ObjectWrite object, ObjectBody& body,
                                        PutOptions options) {
  if (object.part > 0) {
    CO_TRY(upload, co_await find_upload(object.name, object.upload));
    if (upload.outcome != Outcome::kDone) co_return PutResult{.object = {upload.outcome}};
    if (has_label(upload.upload.labels, kJoiningLabel))
      co_return fail(Code::kInvalid, "the upload is being completed, and takes no more parts");
    auto part = co_await client_.put(
        upload_path(object.upload) + '/' + metadata::part_name(object.part), body, options);
    if (!part && part.error().is(Code::kNotFound))
      co_return PutResult{.object = {Outcome::kNoSuchUpload}};
    co_return part;
  }
  Write write;
  CO_TRY(outcome, co_await prepare(object, write));
  if (outcome != Outcome::kDone) co_return PutResult{.object = {outcome}};
  options.complete = [this, &write,
                      complete = options.complete](metadata::InodeAttributes& attributes) {
    complete(attributes);
    attributes.labels = labels_of_version(std::move(attributes.labels), write);
  };
  PutResult out;
  const auto attempt = [&](Write at) { return put_at(std::move(at), body, options, out); };
  CO_TRY(changed, co_await place(object, write, attempt));
  if (changed.outcome == Outcome::kStale) CO_TRY_VOID(rewind(body));
  out.object = std::move(changed);
  co_return out;
}

OldCluster::Placed OldCluster::copy_to(Write at, ObjectVersion from, metadata::Labels labels) {
  if (from.path == at.path && !at.keep) {
    metadata::SetAttributes change{
        .path = at.path, .version = from.file_version(), .modified = env_.wall_now()};
    for (const metadata::Label& old : from.labels)
      if (!find_label(labels, old.kind, old.name))
        change.labels.push_back({old.kind, old.name, {}});
    for (const metadata::Label& label : labels)
      change.labels.push_back({label.kind, label.name, label.value});
    co_return co_await client_.set_attributes(std::move(change));
  }
  const metadata::InodeAttributes attributes{.labels = labels};
  Result<nodes::Changed> copied = fail(Code::kTooLarge, "a directory has no blocks to share");
  if (!from.is_directory())
    copied = co_await client_.copy(
        {from.path, at.path, at.condition, at.replaced, from.file_version(), attributes, at.keep});
  if (copied || !copied.error().is(Code::kTooLarge)) co_return copied;
  ObjectFileSource bytes(client_, from.file, 0, from.length);
  PutOptions options{.overwrite = at.condition != PublishCondition::kIfAbsent,
                     .attributes = attributes,
                     .keep = at.keep};
  options.write_memory = 2 * limits::kMiB;
  if (at.condition == PublishCondition::kIfVersion) options.version = at.replaced;
  CO_TRY(stored, co_await client_.put(at.path, bytes, std::move(options)));
  co_return nodes::Changed{stored.position};
}

OldCluster::Changed OldCluster::apply(metadata::CopyObject operation) {
  CO_TRY(source, co_await find(operation.from));
  if (!source.object) co_return ObjectChanged{Outcome::kStale};
  Write write;
  CO_TRY(outcome, co_await prepare(operation.to, write));
  if (outcome != Outcome::kDone) co_return ObjectChanged{outcome};
  const ObjectVersion& from = *source.object;
  metadata::Labels labels = labels_of_version(operation.labels, write);
  if (!find_label(labels, metadata::LabelKind::kHeader, metadata::kEtagLabel)) {
    set_label(labels, metadata::LabelKind::kHeader, metadata::kEtagLabel, from.etag);
    if (auto parts = find_label(from.labels, metadata::LabelKind::kXattr, metadata::kPartsLabel))
      set_label(labels, metadata::LabelKind::kXattr, metadata::kPartsLabel, *std::move(parts));
  }
  const auto attempt = [&](Write at) { return copy_to(std::move(at), from, labels); };
  CO_TRY(changed, co_await place(operation.to, write, attempt));
  if (!operation.move || changed.outcome != Outcome::kDone) co_return changed;
  CO_TRY(info, co_await client_.ask_objects<metadata::BucketFound>(
                   metadata::BucketQuery{operation.from.bucket.name}));
  OldCluster other(env_, client_,
                   std::make_shared<const Bucket>(read_bucket(operation.from.bucket.name, info)));
  CO_TRY_VOID(co_await other.apply(metadata::DeleteObject{operation.from}));
  co_return changed;
}

OldCluster::Changed OldCluster::apply(metadata::ChangeObject operation) {
  CO_TRY(found, co_await find(operation.name));
  if (found.outcome != Outcome::kDone) co_return ObjectChanged{found.outcome};
  const bool named = !operation.name.version.empty();
  if (!found.object) co_return ObjectChanged{named ? Outcome::kNoSuchVersion : Outcome::kNoSuchKey};
  const ObjectVersion& object = *found.object;
  if (object.delete_marker)
    co_return ObjectChanged{named ? Outcome::kDeleteMarker : Outcome::kNoSuchKey};
  const auto locks = [](const auto& change) {
    return metadata::is_lock_label({change.kind, change.name, {}});
  };
  if (object.is_directory() && std::ranges::any_of(operation.labels, locks))
    co_return fail(Code::kInvalid,
                   "this key is a directory; to lock it, first: dogfs admin upgrade");
  const auto changed =
      co_await relabel(object.path, object.labels, operation.labels, operation.replace_tags,
                       object.is_directory() ? std::nullopt : std::optional(object.file_version()));
  if (!changed && (changed.error().is(Code::kPrecondition) || changed.error().is(Code::kNotFound)))
    co_return ObjectChanged{Outcome::kStale};
  CO_TRY_VOID(changed);
  const bool versioned = bucket_->versioning != metadata::Versioning::kNever;
  co_return ObjectChanged{.version = versioned ? object.version : "", .modified = object.modified};
}

OldCluster::Changed OldCluster::apply(metadata::DeleteObject operation) {
  CO_TRY(found, co_await find(operation.name));
  if (found.outcome != Outcome::kDone) co_return ObjectChanged{found.outcome};
  if (found.object && !conditions_hold(operation.conditions, *found.object))
    co_return ObjectChanged{Outcome::kConditionFailed};
  if (operation.conditions.only_version) {
    CO_TRY(newest, co_await newest_versions(operation.name.key, 2));
    if (newest.size() != 1) co_return ObjectChanged{Outcome::kConditionFailed};
  }
  if (found.object && found.object->is_directory()) {
    CO_TRY_VOID(co_await client_.set_attributes(make_implied(found.object->path)));
    co_await prune(found.object->path + '/');
    co_return ObjectChanged{};
  }
  if (operation.name.version.empty()) co_return co_await delete_current(operation, found.object);
  if (found.object) co_return co_await delete_version(operation, *found.object);
  // The request may be the retry of an interrupted deletion, so finish that deletion's work.
  CO_TRY_VOID(co_await promote_newest_version(operation.name.key));
  co_return ObjectChanged{.version = operation.name.version};
}

OldCluster::Changed OldCluster::delete_current(metadata::DeleteObject operation,
                                               std::optional<ObjectVersion> latest) {
  const bool exists = latest && !latest->delete_marker;
  const bool versioned = bucket_->versioning != metadata::Versioning::kNever;
  if (!exists && !operation.conditions.match.empty())
    co_return ObjectChanged{latest ? Outcome::kConditionFailed : Outcome::kNoSuchKey};
  if (!exists && (!versioned || operation.conditions != metadata::ObjectConditions()))
    co_return ObjectChanged{};
  metadata::ObjectWrite object{.name = operation.name};
  object.name.version = operation.marker;
  object.name.judged = latest ? latest->file_version() : metadata::FileVersion();
  Write write;
  CO_TRY(outcome, co_await prepare(object, write));
  if (outcome != Outcome::kDone) co_return ObjectChanged{outcome};
  if (exists) write.condition = PublishCondition::kIfVersion;
  std::string removed;
  CO_TRY(changed, co_await place(object, write, [&](Write at) {
           removed = at.path;
           return client_.remove({.path = at.path,
                                  .version = exists ? std::optional(at.replaced) : std::nullopt,
                                  .keep = at.keep});
         }));
  if (changed.outcome == Outcome::kConditionFailed) changed.outcome = Outcome::kStale;
  co_await prune(removed);
  changed.delete_marker = versioned;
  co_return changed;
}

OldCluster::Changed OldCluster::delete_version(metadata::DeleteObject operation,
                                               ObjectVersion version) {
  metadata::FileVersion state = version.file_version();
  const auto retention = metadata::retention_of(version.labels);
  if (operation.bypass_governance && retention &&
      retention->mode == metadata::RetentionMode::kGovernance &&
      !metadata::has_legal_hold(version.labels)) {
    const metadata::Label lift = metadata::RetentionRequest{.bypass = true}.label();
    CO_TRY_VOID(
        co_await relabel(version.path, {}, {{lift.kind, lift.name, lift.value}}, false, state));
    ++state.changes;
  }
  const auto removed =
      co_await client_.remove({.path = version.path, .forever = true, .version = state});
  if (!removed && (removed.error().is(Code::kPrecondition) || removed.error().is(Code::kNotFound)))
    co_return ObjectChanged{Outcome::kStale};
  CO_TRY_VOID(removed);
  CO_TRY_VOID(co_await promote_newest_version(operation.name.key));
  co_await prune(version.path);
  co_return ObjectChanged{.version = version.version, .delete_marker = version.delete_marker};
}

// The newest version gets the key's path if no delete marker hides it.
Task<Result<void>> OldCluster::promote_newest_version(std::string key) {
  CO_TRY(newest, co_await newest_versions(key, 1));
  Result<ObjectChanged> moved = ObjectChanged{};
  if (!newest.empty() && !newest[0].latest && !newest[0].delete_marker) {
    CO_TRY(found, co_await find({{bucket_->name}, key, newest[0].version}));
    const std::string from = found.object ? found.object->path : "";
    CO_TRY(path, metadata::path_of_key(bucket_->name, key));
    moved = co_await place({.name = {{}, key}},
                           {.path = path, .condition = PublishCondition::kIfAbsent},
                           [&](Write at) { return client_.rename(from, at.path, true); });
    co_await prune(from);
  }
  CO_TRY(now,
         co_await client_.ask_objects<metadata::BucketFound>(metadata::BucketQuery{bucket_->name}));
  if (now.cluster_version < metadata::kObjectRowsVersion)
    co_return moved ? Result<void>() : fail(moved.error());
  // An upgrade during the move made the key look deleted, so remove that implied delete marker.
  CO_TRY_VOID(co_await client_.change_objects(
      metadata::DeleteObject{{{bucket_->name}, key, std::string(metadata::kMissingMarkerId)}}));
  co_return Result<void>();
}

}  // namespace dogfs::nodes
