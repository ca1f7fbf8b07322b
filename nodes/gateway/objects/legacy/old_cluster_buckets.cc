// The part of OldCluster that handles buckets and multipart uploads below cluster version 11.
#include <algorithm>

#include "core/env/env.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "nodes/gateway/objects/completion.h"
#include "nodes/gateway/objects/legacy/legacy.h"

namespace dogfs::nodes {
namespace {

std::vector<metadata::LabelChange> as_changes(const metadata::Labels& labels) {
  std::vector<metadata::LabelChange> out;
  for (const metadata::Label& label : labels) out.push_back({label.kind, label.name, label.value});
  return out;
}

// Refuses object lock on cluster version 8, which would store locks and not enforce them.
Result<void> check_locks_hold(const metadata::Labels& labels, uint32_t cluster_version) {
  if (!has_label(labels, metadata::kLockConfigurationLabel) ||
      cluster_version >= metadata::kLocksVersion)
    return {};
  return fail(
      Code::kUnsupported,
      "Object lock needs cluster version {}; when all servers run this build: dogfs admin upgrade",
      metadata::kLocksVersion);
}

}  // namespace

std::string OldCluster::upload_path(std::string_view upload) const {
  return fmt::format("{}/{}/{}", path_, metadata::kUploads, upload);
}

Task<Result<metadata::ObjectOutcome>> OldCluster::check_bucket() {
  CO_TRY(now,
         co_await client_.ask_objects<metadata::BucketFound>(metadata::BucketQuery{bucket_->name}));
  co_return now.outcome == Outcome::kDone&& now.stamp != bucket_->info.stamp ? Outcome::kStale
                                                                             : now.outcome;
}

Task<Result<metadata::PartListing>> OldCluster::find_upload(metadata::ObjectName name,
                                                            std::string upload) {
  return client_.ask_objects<metadata::PartListing>(
      metadata::PartsQuery{std::move(name), std::move(upload)});
}

Task<Result<void>> OldCluster::relabel(std::string path, metadata::Labels old,
                                       std::vector<metadata::LabelChange> changes,
                                       bool replace_tags,
                                       std::optional<metadata::FileVersion> version) {
  metadata::SetAttributes change{.path = std::move(path), .version = version};
  for (const metadata::Label& label : old) {
    const auto same = [&](const auto& one) {
      return one.kind == label.kind && one.name == label.name;
    };
    if (replace_tags && label.kind == metadata::LabelKind::kTag &&
        std::ranges::none_of(changes, same))
      change.labels.push_back({label.kind, label.name, {}});
  }
  std::ranges::move(changes, std::back_inserter(change.labels));
  CO_TRY_VOID(co_await client_.set_attributes(std::move(change)));
  co_return Result<void>();
}

// The bucket is created elsewhere and renamed, so that it never appears without its labels.
OldCluster::Changed OldCluster::apply(metadata::CreateBucket operation) {
  CO_TRY_VOID(check_locks_hold(operation.labels, bucket_->info.cluster_version));
  const bool plain = operation.labels.empty();
  const std::string place =
      plain ? path_ : fmt::format("/.users/new/{:016x}", env_.random().next());
  auto made = co_await client_.make_directory(place, !plain, std::nullopt);
  if (made && !plain) {
    CO_TRY_VOID(co_await relabel(place, {}, as_changes(operation.labels), false));
    made = co_await client_.rename(place, path_, true);
    if (!made) std::ignore = co_await client_.remove(place, false, true);
  }
  if (!made && made.error().is(Code::kExists))
    co_return metadata::ObjectChanged{Outcome::kBucketExists};
  CO_TRY_VOID(made);
  co_return metadata::ObjectChanged{};
}

OldCluster::Changed OldCluster::apply(metadata::ChangeBucket operation) {
  CO_TRY(outcome, co_await check_bucket());
  if (outcome != Outcome::kDone) co_return metadata::ObjectChanged{outcome};
  metadata::Labels labels = bucket_->info.labels;
  for (const metadata::LabelChange& change : operation.labels)
    if (change.value) set_label(labels, change.kind, change.name, *change.value);
  if (has_label(labels, metadata::kLockConfigurationLabel) &&
      versioning_of(labels) != metadata::Versioning::kEnabled)
    co_return metadata::ObjectChanged{Outcome::kBucketState};
  CO_TRY_VOID(check_locks_hold(labels, bucket_->info.cluster_version));
  CO_TRY_VOID(
      co_await relabel(path_, bucket_->info.labels, operation.labels, operation.replace_tags));
  co_return metadata::ObjectChanged{};
}

// Only an empty directory is removed, so an object that comes meanwhile keeps its bucket.
OldCluster::Changed OldCluster::apply(metadata::DeleteBucket operation) {
  CO_TRY(first, co_await client_.ask_objects<metadata::KeyListing>(
                    metadata::ObjectsQuery{operation.bucket, {.limit = 1}, true}));
  if (first.outcome != Outcome::kDone) co_return metadata::ObjectChanged{first.outcome};
  if (!first.objects.empty()) co_return metadata::ObjectChanged{Outcome::kBucketNotEmpty};
  std::ignore =
      co_await client_.remove(fmt::format("{}/{}", path_, metadata::kUploads), true, true);
  for (std::string path = path_; !path.empty();) {
    CO_TRY(listed, co_await client_.list(path, "", 1));
    const auto& entries = listed.listing.entries;
    if (!entries.empty() && entries[0].attributes.kind == metadata::EntryKind::kDirectory) {
      path += '/' + entries[0].name;
      continue;
    }
    const auto removed = co_await client_.remove(path, false, true);
    if (!removed && removed.error().is(Code::kPrecondition))
      co_return metadata::ObjectChanged{Outcome::kBucketNotEmpty};
    CO_TRY_VOID(removed);
    path.resize(path.rfind('/'));
  }
  co_return metadata::ObjectChanged{};
}

// The upload id sorts by time, and before the ids that the cluster will assign after its upgrade.
OldCluster::Changed OldCluster::apply(metadata::BeginMultipart operation) {
  CO_TRY(outcome, co_await check_bucket());
  if (outcome != Outcome::kDone) co_return metadata::ObjectChanged{outcome};
  const std::string id =
      fmt::format("{:016x}{:016x}", env_.wall_now().nanoseconds >> 16, operation.nonce);
  set_label(operation.labels, metadata::LabelKind::kXattr, metadata::kKeyLabel, operation.name.key);
  CO_TRY_VOID(co_await client_.make_directory(upload_path(id), true, std::nullopt));
  const auto labelled = co_await relabel(upload_path(id), {}, as_changes(operation.labels), false);
  if (!labelled) co_await remove_upload(id);
  CO_TRY_VOID(labelled);
  co_return metadata::ObjectChanged{.version = id};
}

Task<> OldCluster::remove_upload(std::string upload) {
  std::ignore = co_await client_.remove(upload_path(upload), true, true);
  std::ignore =
      co_await client_.remove(fmt::format("{}/{}", path_, metadata::kUploads), false, true);
}

// Upload ids that the cluster assigns begin with its incarnation number, which is never 0.
bool OldCluster::has_begun(std::string_view upload) { return upload.starts_with("0000"); }

// An upload is complete if its concatenated part was renamed away. A locked object is copied
// instead, so then look for its version, which the lock preserves.
Task<Result<bool>> OldCluster::remove_if_completed(metadata::BegunUpload upload) {
  const auto joined =
      find_label(upload.labels, metadata::LabelKind::kXattr, metadata::kJoinedLabel);
  const size_t space = joined ? joined->find(' ') : std::string::npos;
  if (space == std::string::npos) co_return false;
  const std::string directory = upload_path(upload.id);
  const auto part = co_await client_.attributes(directory + '/' + joined->substr(0, space));
  if (!part && !part.error().is(Code::kNotFound)) co_return fail(part.error());
  if (part) {
    CO_TRY(found, co_await find({{bucket_->name}, upload.key, joined->substr(space + 1)}));
    if (!found.object || find_label(found.object->labels, metadata::LabelKind::kXattr,
                                    metadata::kUploadLabel) != upload.id)
      co_return false;
  }
  const auto removed = co_await client_.remove(directory, true, true);
  if (!removed && !removed.error().is(Code::kNotFound)) co_return fail(removed.error());
  co_return true;
}

OldCluster::Changed OldCluster::apply(metadata::AbortMultipart operation) {
  CO_TRY(upload, co_await find_upload(operation.name, operation.upload));
  if (upload.outcome != Outcome::kDone) co_return metadata::ObjectChanged{upload.outcome};
  CO_TRY_VOID(co_await client_.remove(upload_path(operation.upload), true, true));
  co_await remove_upload(operation.upload);
  co_return metadata::ObjectChanged{};
}

// Saves the object's future labels first, because joining changes the parts. Each step says how
// long the first part has to be, so that no part is joined twice.
Task<Result<void>> OldCluster::join(metadata::CompleteMultipart operation, std::string directory) {
  metadata::Labels note = operation.labels;
  std::erase_if(note, [](const metadata::Label& label) {
    return label.name != metadata::kPartsLabel &&
           !label.name.starts_with(metadata::kChecksumHeader);
  });
  set_label(note, metadata::LabelKind::kXattr, kJoiningLabel,
            *find_label(operation.labels, metadata::LabelKind::kHeader, metadata::kEtagLabel));
  CO_TRY_VOID(co_await relabel(directory, {}, as_changes(note), false));
  CO_TRY(listed,
         co_await client_.ask_objects<metadata::PartListing>(metadata::PartsQuery{
             {{bucket_->name}, operation.to.name.key}, operation.to.upload, 0, limits::kPartsMax}));
  std::erase_if(listed.parts, [&](const metadata::UploadedPart& part) {
    const auto named =
        std::ranges::lower_bound(operation.parts, part.number, {}, &metadata::NamedPart::number);
    return named == operation.parts.end() || named->file != part.file;
  });
  uint64_t length = 0;
  for (const metadata::UploadedPart& part : listed.parts) length += part.length;
  if (listed.parts.size() != operation.parts.size() || length != operation.length)
    co_return fail(Code::kUnavailable, "the parts of the upload were changed meanwhile; try again");
  length = listed.parts[0].length;
  for (size_t next = 1; next < listed.parts.size();) {
    const uint64_t at = length;
    std::vector<std::string> sources;
    for (size_t blocks = 0; next < listed.parts.size() && sources.size() < limits::kJoinedFilesMax;
         ++next) {
      blocks += listed.parts[next].blocks;
      if (blocks > limits::kSharedPerEntry && !sources.empty()) break;
      sources.push_back(directory + '/' + metadata::part_name(listed.parts[next].number));
      length += listed.parts[next].length;
    }
    CO_TRY_VOID(co_await client_.concatenate(
        directory + '/' + metadata::part_name(listed.parts[0].number), std::move(sources), at));
  }
  co_return Result<void>();
}

// Gives the name of the file that is to become the object. Where possible that is a copy, so that
// the part keeps its own ETag if the completion is cut off.
Task<Result<std::string>> OldCluster::stage(std::string directory, std::string part,
                                            metadata::InodeAttributes attributes) {
  if (std::ranges::any_of(attributes.labels, metadata::is_lock_label)) co_return part;
  std::string name = "object";
  const auto copied =
      co_await client_.copy(metadata::Copy{.from = directory + '/' + part,
                                           .to = directory + '/' + name,
                                           .condition = metadata::PublishCondition::kOverwrite,
                                           .attributes = std::move(attributes)});
  if (copied) co_return name;
  if (copied.error().is(Code::kTooLarge) || copied.error().is(Code::kNoSpace)) co_return part;
  co_return fail(copied.error());
}

// Copies instead of renaming if the object gets a lock: a locked part could no longer be aborted.
OldCluster::Placed OldCluster::move_to(Write at, std::string first,
                                       metadata::InodeAttributes attributes) {
  if (std::ranges::any_of(attributes.labels, metadata::is_lock_label)) {
    auto copied =
        co_await client_.copy({first, at.path, at.condition, at.replaced, {}, attributes, at.keep});
    if (copied || !copied.error().is(Code::kTooLarge)) co_return copied;
  }
  CO_TRY_VOID(co_await client_.set_attributes(
      {.path = first, .modified = env_.wall_now(), .labels = as_changes(attributes.labels)}));
  const bool conditional = at.condition == metadata::PublishCondition::kIfVersion;
  co_return co_await client_.rename(
      {first, at.path, at.condition == metadata::PublishCondition::kIfAbsent,
       conditional ? std::optional(at.replaced) : std::nullopt, at.keep});
}

OldCluster::Changed OldCluster::apply(metadata::CompleteMultipart operation) {
  Write write;
  CO_TRY(outcome, co_await prepare(operation.to, write));
  if (outcome != Outcome::kDone) co_return metadata::ObjectChanged{outcome};
  const std::string directory = upload_path(operation.to.upload);
  CO_TRY_VOID(co_await join(operation, directory));
  const metadata::InodeAttributes attributes{.labels = labels_of_version(operation.labels, write)};
  CO_TRY(name,
         co_await stage(directory, metadata::part_name(operation.parts[0].number), attributes));
  const metadata::LabelChange joined{
      metadata::LabelKind::kXattr, std::string(metadata::kJoinedLabel), name + ' ' + write.version};
  CO_TRY_VOID(co_await relabel(directory, {}, {joined}, false));
  const std::string first = directory + '/' + name;
  const auto attempt = [&](Write at) { return move_to(std::move(at), first, attributes); };
  CO_TRY(changed, co_await place(operation.to, write, attempt));
  if (changed.outcome == Outcome::kDone) co_await remove_upload(operation.to.upload);
  co_return changed;
}

}  // namespace dogfs::nodes
