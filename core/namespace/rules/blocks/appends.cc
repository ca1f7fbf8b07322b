#include "core/namespace/rules/blocks/appends.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/path.h"
#include "core/namespace/rules/blocks/blocks.h"
#include "core/namespace/rules/blocks/open_logs.h"
#include "core/namespace/rules/blocks/pack_space.h"
#include "core/namespace/rules/blocks/packs.h"
#include "core/namespace/rules/blocks/reachable_servers.h"
#include "core/namespace/rules/encryption/encrypted_files.h"
#include "core/namespace/rules/events/key_events.h"
#include "core/namespace/rules/objects/locks.h"
#include "core/namespace/rules/objects/native.h"
#include "core/namespace/rules/objects/object_names.h"
#include "core/namespace/rules/objects/unfinished_versions.h"
#include "core/namespace/rules/objects/versions.h"
#include "core/namespace/rules/posix/hard_links.h"
#include "core/namespace/rules/snapshots/held_blocks.h"
#include "core/namespace/rules/tree/admission.h"
#include "core/namespace/rules/tree/files.h"
#include "core/namespace/rules/tree/layouts.h"
#include "core/namespace/rules/tree/permissions.h"
#include "core/namespace/rules/tree/quota.h"
#include "core/namespace/store/access/change_count.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/access/id_allocation.h"

namespace dogfs::metadata {
namespace {

using placement::NodeState;

placement::Policy replicas(size_t count, placement::DeviceClass device_class) {
  const auto policy = placement::Policy::parse(fmt::format("rep-{}", count));
  CHECK(policy.has_value());
  return policy->with_class(device_class);
}

// The file that is appended to, and where its name is.
struct Target {
  Resolved place;
  FileHandle file;
  FileRow row;
  bool made = false;                       // by this entry: nothing of it is written yet
  std::optional<KeyPlace> key = {};        // of a file that is made where versions are kept
  std::optional<ChangedFile> change = {};  // of a file that a new writer opens
};

Result<Target> make_target(const Tables& tables, const EntryContext& entry,
                           const OpenAppend& operation) {
  TRY(place,
      file_place(
          tables, entry,
          {.path = operation.path, .condition = PublishCondition::kIfAbsent, .version = {}}));
  TRY_VOID(check_attributes(operation.attributes));
  TRY_VOID(check_room(tables, place, operation.path));
  TRY(layout, chosen_layout(place.layout, {.policy = operation.policy}));
  TRY_VOID(placement::check_fits(tables.map(), layout.policy));
  Target out{.place = std::move(place), .file = {}, .row = {}, .made = true};
  out.row.state = FileState::kPublished;
  set_layout(tables, out.row, layout);
  out.row.attributes = made_by(entry.asker, without_lock(tables, operation.attributes));
  inherit_acl(tables, out.place.parent(), EntryKind::kFile, out.row.attributes);
  out.key = versioned_place(tables, operation.path);
  if (out.key) TRY_VOID(check_new_version(tables, entry, *out.key));
  return out;
}

// Packs are nobody's, and made when they are missing.
Result<Target> find_pack(const Tables& tables, const OpenAppend& operation) {
  TRY(policy, policy_of_pack(operation.path));
  TRY(place, resolve(tables, operation.path));
  if (!tables.local().keeps_pack(operation.path))
    return fail(Code::kInvalid, "{} is not a pack of small files", shown(operation.path));
  if (!tables.unguarded().usage().packs() || place.parent() != tables.unguarded().usage().packs()) {
    return fail(Code::kPrecondition,
                "{} exists, but DogFS did not make it; the bytes of small files need this name: "
                "move it away",
                kPacksDirectory);
  }
  Target out{.place = std::move(place), .file = {}, .row = {}};
  if (out.place.entry) {
    out.file = out.place.entry->file();
    out.row = *tables.file(out.file);
    return out;
  }
  if (!operation.create) return fail(Code::kNotFound, "there is no {}", shown(operation.path));
  TRY_VOID(check_room(tables, out.place, operation.path));
  TRY(layout, chosen_layout(out.place.layout, {.policy = policy}));
  TRY_VOID(placement::check_fits(tables.map(), policy));
  TRY_VOID(pack_replicas(policy));
  out.made = true;
  out.row.state = FileState::kPublished;
  out.row.pack = true;
  set_layout(tables, out.row, layout);
  return out;
}

Result<Target> find_target(const Tables& tables, const EntryContext& entry,
                           const OpenAppend& operation) {
  if (in_packs(tables, operation.path)) return find_pack(tables, operation);
  TRY(place, resolve(tables, operation.path, entry.asker));
  if (!place.entry && operation.create) return make_target(tables, entry, operation);
  if (!place.entry) return fail(Code::kNotFound, "there is no file {}", shown(operation.path));
  if (place.entry->kind == EntryKind::kDirectory) {
    return fail(Code::kPrecondition, ErrorReason::kIsDirectory, "{} is a directory, not a file",
                shown(operation.path));
  }
  auto row = tables.file(place.entry->file());
  CHECK(row.has_value(), "file {} has a name and no row", place.entry->id);
  TRY_VOID(
      check_access(entry.asker, row->attributes, EntryKind::kFile, Access::kWrite, operation.path));
  TRY_VOID(check_ordinary_file(*row, operation.path, "appended to"));
  if (!row->pieces.empty()) {
    const bool overtaken = operation.continues && has_cluster_version(tables, kNeededDataVersion);
    return fail(
        Code::kPrecondition, overtaken ? ErrorReason::kChangedMeanwhile : ErrorReason::kNone,
        "{} was written in place by a mount; append to it through a mount", shown(operation.path));
  }
  Target out{.place = place, .file = place.entry->file(), .row = *std::move(row)};
  // A writer goes on only in a version that appends have made.
  const bool goes_on = operation.continues && out.row.appends > 0;
  if (out.row.unsealed() || (goes_on && !is_retained_after_pause(tables, entry, out.row))) {
    TRY_VOID(check_unlocked(tables, entry, place.entry, operation.path));
    return out;
  }
  if (operation.continues && !goes_on && keeps_objects(tables)) {
    return fail(Code::kNotFound, "{} was replaced while it was appended to; open it again",
                shown(operation.path));
  }
  TRY(change, ChangedFile::find(tables, entry, operation.path, place));
  out.change = std::move(change);
  return out;
}

// A version that began before its bucket had a default retention gets the default, too.
void promise_to_appenders(const Tables& tables, Target& target, std::string_view path) {
  FileRow& row = target.row;
  if (fixes_protection(tables) && row.posix.writer == 0 && !row.pack &&
      !retention_of(row.attributes.labels) &&
      writer_of_appends(tables, target.place.parent()) != 0 && versioned_place(tables, path))
    row.posix.writer = kAppendWriter;
  promise_retention(tables, target.place.parent(), row);
}

// In a watched bucket, appends give their event when the leader finishes the file.
void defer_append_event(const Tables& tables, const EntryContext& entry, Target& target,
                        std::string_view path) {
  if (!KeyEvents(tables, entry, path).is_watched()) return;
  target.row.posix.writer = kAppendWriter;
  target.row.posix.place = {target.place.parent(), std::string(target.place.name)};
}

uint32_t replicas_wanted(const FileRow& row) {
  return row.pack ? *pack_replicas(row.policy) : uint32_t{limits::kAppendReplicas};
}

// With fewer that live, nothing is opened: a record would survive less than a put of the policy is
// sure to, as far as replicas_wanted() can have it.
uint32_t replicas_needed(const FileRow& row) {
  const uint32_t wanted = replicas_wanted(row);
  const uint32_t survived = row.policy.min_shards() - row.policy.data_shards();
  return row.pack ? wanted : std::clamp(2 * survived, 1u, wanted);
}

// The live servers that the writer avoids and the leader has found slow. Neither judges alone.
std::vector<NodeId> avoided_slow_servers(const Tables& tables, placement::DeviceClass device_class,
                                         const std::vector<NodeId>& avoid) {
  std::vector<NodeId> slow;
  if (!has_cluster_version(tables, kNeededDataVersion)) return slow;
  for (const NodeId server : avoid) {
    const placement::Node* node = tables.map().find(server);
    if (node != nullptr && node->is_chunk_server_of(device_class) &&
        node->state == NodeState::kLive && node->slow != placement::Slowness::kNone &&
        std::ranges::count(slow, server) == 0)
      slow.push_back(server);
  }
  return slow;
}

// A log takes records only when all its replicas have begun. So a cluster without a spare server
// leaves slow servers out like dead servers, but never goes down to a single replica for them.
std::optional<std::vector<NodeId>> place_without_slow(const Tables& tables, const FileRow& row,
                                                      placement::Choice choice,
                                                      const std::vector<NodeId>& avoid) {
  choice.exclude = avoided_slow_servers(tables, choice.device_class, avoid);
  const size_t live = tables.map().count(choice.device_class, NodeState::kLive);
  if (choice.exclude.empty() || live >= choice.count + choice.exclude.size()) return std::nullopt;
  auto servers = reachable_first(tables, choice, avoid);
  if (servers.size() < std::max(2u, replicas_needed(row))) return std::nullopt;
  return servers;
}

// Full servers are left out as long as enough others remain. Else the writer hears from them. A log
// with fewer replicas may be sealed with a single copy, so only a small cluster goes on with fewer.
std::vector<NodeId> place_log(const Tables& tables, const FileRow& row,
                              const std::vector<NodeId>& avoid, uint64_t seed) {
  placement::Choice choice{.count = replicas_wanted(row),
                           .exclude = {},
                           .seed = seed,
                           .shard_bytes = limits::kBlockBytesMin,
                           .only_with_room = true,
                           .device_class = row.policy.device_class()};
  if (auto quick = place_without_slow(tables, row, choice, avoid)) return *std::move(quick);
  auto servers = reachable_first(tables, choice, avoid);
  const bool small = tables.map().count(choice.device_class, NodeState::kLive) <= choice.count;
  if (servers.size() >= (small ? replicas_needed(row) : choice.count)) return servers;
  choice.only_with_room = false;
  return reachable_first(tables, choice, avoid);
}

AppendOpened opened(const FileRow& row, FileHandle file, BlockId id, const BlockRow& block) {
  return {.file = file,
          .policy = row.policy,
          .block = placed(id, block, row.length()),
          .epoch = block.append->epoch,
          .ordinal = block.append->ordinal,
          .capacity = block.append->capacity};
}

Response open_already(const Tables& tables, const Target& target, std::string_view path) {
  const BlockId id = target.row.extents.back().block;
  const auto block = tables.block(id);
  CHECK(block.has_value() && block->unsealed(), "block {} without bytes is sealed or gone", id);
  if (block->state == BlockState::kAppending) return opened(target.row, target.file, id, *block);
  return fail(Code::kUnavailable,
              "{} was just closed for appends, and its end is being settled; try again in a moment",
              shown(path));
}

Result<> check_may_grow(const Tables& tables, const Target& target) {
  if (target.row.pack) TRY_VOID(check_space_for_pack(tables, target.row.policy.device_class()));
  if (target.row.extents.size() >= limits::kFileBlocksMax) {
    return fail(Code::kTooLarge, "the file has {} blocks, which is the most; go on in a new file",
                limits::kFileBlocksMax);
  }
  const InodeId home = target.made ? target.place.parent() : target.file.home;
  if (!tables.local().groups().has_blocks(slot_of(home), 1)) {
    return fail(Code::kTooLarge,
                "the directory of the file has used up its block numbers; put the file into "
                "another directory");
  }
  if (target.row.pack) return {};  // they hold nothing, and their files are charged
  const bool copied = target.change && target.change->stays_as_noncurrent();
  const Use more{.bytes = 1 + (copied ? target.row.length() : 0),
                 .entries = target.made || copied ? 1u : 0u};
  return check_quota(tables, target.place.parent(), {.more = more, .less = {}});
}

BlockRow new_block(const Tables& tables, const FileRow& row, const std::vector<NodeId>& servers) {
  BlockRow block{.state = BlockState::kAppending,
                 .policy = replicas(servers.size(), row.policy.device_class()),
                 .generation = kLogGeneration,
                 .placement_version = PlacementVersion(1),
                 .length = 0,
                 .pack = row.pack,
                 .shards = {}};
  for (const NodeId server : servers) block.shards.push_back({.node = server});
  block.append = AppendRow{.file = {},
                           .ordinal = row.appends,
                           .previous = row.last_append,
                           .capacity = block_bytes_of(tables, row),
                           .target = row.policy,
                           .target_cell_bytes = row.cell_bytes,
                           .epoch = Epoch(1),
                           .next = {},
                           .former = {}};
  if (needs_length_in_row(tables, servers.size())) block.append->acknowledged = 0;
  return block;
}

}  // namespace

Response apply(Tables& tables, const EntryContext& entry, const OpenAppend& operation) {
  TRY_VOID(check_avoided(operation.avoid));
  TRY(target, find_target(tables, entry, operation));
  FileRow& row = target.row;
  TRY_VOID(check_plain_appends(target.place.layout, row, operation.path));
  if (row.unsealed()) {
    Response joined = open_already(tables, target, operation.path);
    if (joined && drop_set_id_bits(tables, row.attributes)) tables.put(target.file, row);
    const DefaultRetention promised = row.posix.default_retention;
    promise_to_appenders(tables, target, operation.path);
    const PosixRow unwatched = row.posix;
    defer_append_event(tables, entry, target, operation.path);
    if (joined && (row.posix.default_retention != promised || row.posix != unwatched))
      tables.resize(target.place.parent(), target.file, row);
    return joined;
  }
  TRY_VOID(check_may_grow(tables, target));
  // The block is made for this storage policy. The row goes on naming that of its weakest block.
  const placement::Policy weakest = row.policy;
  if (has_admission(tables) && !row.pack && !operation.policy)
    row.policy = layout_of_new_bytes(tables, target.place.parent(), row, false).policy;
  const Slot slot = target.made ? slot_of_name(tables, target.place.parent(), target.place.name)
                                : slot_of(target.file.file);
  const uint64_t seed = uint64_t{slot.value} << kCounterBits | tables.slot(slot).next_block;
  const auto servers = place_log(tables, row, operation.avoid, seed);
  if (servers.size() < replicas_needed(row)) {
    return fail(row.pack ? Code::kPrecondition : Code::kUnavailable,
                "only {} chunk servers are live; appends to {} with policy {} need {}; start more",
                servers.size(), row.pack ? "a pack" : "a file", row.policy.text(),
                replicas_needed(row));
  }
  if (target.made) target.file = {target.place.parent(), allocate_inode(tables, slot)};
  if (target.change) target.change->begin_version(tables, entry, row, false);
  ++row.appends;
  count_change(tables, target.file, row);
  if (target.made) row.changes = 0;
  forget_content(tables, row);
  drop_set_id_bits(tables, row.attributes);
  row.modified = entry.wall;
  row.posix.changed.reset();
  if (row.posix.default_retention.is_promised())
    row.posix.writer = kAppendWriter;
  else if (target.key || target.change || row.posix.writer != 0)
    row.posix.writer = writer_of_appends(tables, target.place.parent());
  promise_to_appenders(tables, target, operation.path);
  defer_append_event(tables, entry, target, operation.path);
  BlockRow block = new_block(tables, row, servers);
  block.append->file = target.file;
  block.born_after = snapshot_before_new_block(tables, slot);
  if (!row.extents.empty()) row.policy = weakest;
  const BlockId id = allocate_block_id(tables, slot);
  row.extents.push_back({.file_offset = row.length(), .length = 0, .block = id, .block_offset = 0});
  tables.put(id, block);
  if (target.key) {
    add_version(tables, entry, *target.key, {.file = target.file, .row = row, .lockable = false});
  } else if (target.made) {
    tables.put(target.file, row);
    link_file(tables, entry, target.place, target.file);
  } else {
    tables.resize(target.place.parent(), target.file, row);
  }
  return opened(row, target.file, id, block);
}

}  // namespace dogfs::metadata
