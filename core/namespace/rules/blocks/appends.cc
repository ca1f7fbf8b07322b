#include "core/namespace/rules/blocks/appends.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/path.h"
#include "core/namespace/rules/blocks/blocks.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/blocks/pack_space.h"
#include "core/namespace/rules/blocks/packs.h"
#include "core/namespace/rules/encryption/encrypted_files.h"
#include "core/namespace/rules/events/key_events.h"
#include "core/namespace/rules/objects/locks.h"
#include "core/namespace/rules/objects/native.h"
#include "core/namespace/rules/objects/object_names.h"
#include "core/namespace/rules/objects/unfinished_versions.h"
#include "core/namespace/rules/objects/versions.h"
#include "core/namespace/rules/posix/hard_links.h"
#include "core/namespace/rules/posix/removed_files.h"
#include "core/namespace/rules/rewriting/recoding.h"
#include "core/namespace/rules/rewriting/weakening.h"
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

using placement::NodeKind;
using placement::NodeState;

// --- Placement ---

Result<> check_avoided(const std::vector<NodeId>& avoid) {
  if (avoid.size() <= limits::kShardsMax) return {};
  return fail(Code::kTooLarge,
              "the request names {} chunk servers to avoid; at most {} are allowed", avoid.size(),
              limits::kShardsMax);
}

// At most `count` live servers, those that the sender reaches first: a primary is among the first.
std::vector<NodeId> reachable_first(const Tables& tables, placement::Choice choice,
                                    const std::vector<NodeId>& avoid) {
  if (avoid.empty()) return placement_strategy(tables).choose(tables.map(), choice);
  placement::ClusterMap map = tables.map();
  for (const NodeId node : avoid) {
    const auto* known = map.find(node);
    if (known == nullptr || known->state != NodeState::kLive) continue;
    CHECK(map.set_state(node, NodeState::kSuspect).has_value());
  }
  auto chosen = placement_strategy(tables).choose(map, choice);
  if (chosen.size() == choice.count) return chosen;
  choice.count -= static_cast<uint32_t>(chosen.size());
  choice.exclude.insert(choice.exclude.end(), chosen.begin(), chosen.end());
  for (const NodeId node : placement_strategy(tables).choose(tables.map(), choice))
    chosen.push_back(node);
  return chosen;
}

placement::Policy replicas(size_t count) {
  const auto policy = placement::Policy::parse(fmt::format("rep-{}", count));
  CHECK(policy.has_value());
  return *policy;
}

// --- Opening ---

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
std::vector<NodeId> avoided_slow_servers(const Tables& tables, const std::vector<NodeId>& avoid) {
  std::vector<NodeId> slow;
  if (!has_cluster_version(tables, kNeededDataVersion)) return slow;
  for (const NodeId server : avoid) {
    const placement::Node* node = tables.map().find(server);
    if (node != nullptr && node->kind == placement::NodeKind::kChunk &&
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
  choice.exclude = avoided_slow_servers(tables, avoid);
  const size_t live = tables.map().count(placement::NodeKind::kChunk, NodeState::kLive);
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
                           .only_with_room = true};
  if (auto quick = place_without_slow(tables, row, choice, avoid)) return *std::move(quick);
  auto servers = reachable_first(tables, choice, avoid);
  const bool small =
      tables.map().count(placement::NodeKind::kChunk, NodeState::kLive) <= choice.count;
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
  if (target.row.pack) TRY_VOID(check_space_for_pack(tables));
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
                 .policy = replicas(servers.size()),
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
  return block;
}

// --- A block that was opened ---

struct Found {
  FileRow row;
  BlockRow block;
};

// The block, if it was made for appends to that file and is in use. A sealed one may be another
// file's by now, and has none here.
Result<Found> find_block(const Tables& tables, FileHandle file, BlockId id) {
  auto block = tables.block(id);
  if (!block || block->is_garbage()) {
    return fail(Code::kNotFound, "block {} was removed with its file, or had no bytes", id);
  }
  if (block->state == BlockState::kSealed) return Found{.row = {}, .block = *std::move(block)};
  if (!block->unsealed() || block->append->file != file) {
    return fail(Code::kNotFound,
                "block {} does not belong to the end of file {}; open the file again", id,
                file.file);
  }
  auto row = tables.file(file);
  if (!row || !row->readable()) {
    return fail(Code::kNotFound, "file {} was removed or replaced", file.file);
  }
  CHECK(row->unsealed() && row->extents.back().block == id, "block {} is not the last of its file",
        id);
  return Found{.row = *std::move(row), .block = *std::move(block)};
}

Result<> check_activation(const BlockRow& block, const ActivateAppend& operation) {
  if (operation.activation == 0) {
    return fail(Code::kInvalid, "the request lacks its activation number");
  }
  if (block.state != BlockState::kAppending) {
    return fail(Code::kPrecondition, "block {} is closed for appends; open the file again",
                operation.block);
  }
  if (block.append->epoch != operation.epoch) {
    return fail(Code::kPrecondition, "block {} was reopened meanwhile: it is at epoch {}, not {}",
                operation.block, block.append->epoch, operation.epoch);
  }
  if (block.shards[0].node != operation.node) {
    return fail(Code::kPrecondition, "appends to block {} go through node {}, not through {}",
                operation.block, block.shards[0].node, operation.node);
  }
  const uint64_t known = block.append->activation;
  if (known == 0 || known == operation.activation) return {};
  return fail(
      Code::kPrecondition,
      "node {} has restarted since it took appends to block {}; the block has to be sealed first",
      operation.node, operation.block);
}

// A sealed log of two replicas, of which one was away or is damaged.
bool has_lone_copy(const Tables& tables, const BlockRow& log) {
  return fixes_protection(tables) && log.shards.size() == 2 && log.durable_shards() == 1;
}

// Those of the block before that a primary must know; nothing when it or its logs are gone.
std::optional<AppendLog> previous_log(const Tables& tables, const AppendRow& append) {
  if (!append.previous) return std::nullopt;
  const auto before = tables.block(append.previous);
  if (!before) return std::nullopt;
  auto log = append_log(append.previous, *before);
  // The primary counts the holders as copies. The durable replica comes first.
  if (log && before->has_log() && has_lone_copy(tables, *before)) log->holders.resize(1);
  return log;
}

bool is_gone(const Tables& tables, const ShardRow& replica) {
  const auto* node = tables.map().find(replica.node);
  return node == nullptr || node->state == NodeState::kGone;
}

// A quorum is asked because one of it has every acknowledged record. Of a pack, the row itself says
// how far files' bytes go: when too many servers are gone, those that are left will do. Otherwise
// 0.
uint32_t smaller_seal_quorum(const Tables& tables, const BlockRow& block) {
  if (!block.pack || tables.settings().settings.cluster_version < kPlacementsVersion) return 0;
  uint32_t left = 0;
  for (const ShardRow& replica : block.shards) left += !is_gone(tables, replica);
  return left < append_seal_quorum(block.shards.size()) ? left : 0;
}

Result<> check_holders(const Tables& tables, const BlockRow& block, const FixAppend& operation) {
  for (size_t i = 0; i < operation.holders.size(); ++i) {
    const uint32_t index = operation.holders[i];
    const bool ascending = i == 0 || operation.holders[i - 1] < index;
    if (ascending && index < block.shards.size() && block.shards[index].node) continue;
    return fail(Code::kInvalid,
                "block {} does not have a replica {}, or the request names it twice",
                operation.block, index);
  }
  const size_t smaller = smaller_seal_quorum(tables, block);
  const size_t quorum = smaller > 0 ? smaller : append_seal_quorum(block.shards.size());
  if (operation.holders.size() >= quorum) return {};
  return fail(Code::kPrecondition, "only {} replicas of block {} have all its bytes; {} are needed",
              operation.holders.size(), operation.block, quorum);
}

Result<> check_fix(const Tables& tables, const BlockRow& block, const FixAppend& operation) {
  if (block.state != BlockState::kSealing || block.append->epoch != operation.epoch) {
    return fail(Code::kPrecondition,
                "block {} is not being sealed at epoch {}; ask for its state again",
                operation.block, operation.epoch);
  }
  if (operation.length > block.append->capacity) {
    return fail(Code::kInvalid, "block {} cannot have {} bytes: it holds at most {}",
                operation.block, operation.length, block.append->capacity);
  }
  if (operation.length < block.append->claimed) {
    return fail(Code::kPrecondition, "block {} cannot end after {} bytes: files use it up to {}",
                operation.block, operation.length, block.append->claimed);
  }
  return check_holders(tables, block, operation);
}

// Stores the row of a file whose open block has ended. A removed file counts for no directory, but
// may count for quotas while it is open.
void store_sealed(Tables& tables, FileHandle file, FileRow row) {
  if (row.state == FileState::kPublished)
    return tables.resize(tables.directory_of_unsealed(file), file, row);
  if (!row.posix.charged_quotas.empty()) charge_removed_file(tables, {}, row);
  tables.put(file, row);
}

// Ends a block that is no more of its file: one that got no bytes, or one of a pack.
void leave_file(Tables& tables, const EntryContext& entry, FileHandle file, FileRow row) {
  const Extent last = row.extents.back();
  row.extents.pop_back();
  store_sealed(tables, file, std::move(row));
  release_extents(tables, entry, file.file, {last}, ReferredBlocks({}), Waste::kRemoved);
}

// The next block takes the ordinal of an empty block. So its primary knows that a record which was
// first tried there is new, although the log of the last block with bytes may be gone.
void leave_empty(Tables& tables, const EntryContext& entry, FileHandle file, FileRow row) {
  if (!row.pack && row.appends > 1 && has_cluster_version(tables, kNeededDataVersion))
    --row.appends;
  leave_file(tables, entry, file, std::move(row));
}

// --- Conversion ---

ConversionBegun begun(const Tables& tables, BlockId id, const BlockRow& block) {
  const AppendRow& append = *block.append;
  ConversionBegun out{.log = append_log(id, block).value_or(AppendLog()),
                      .policy = append.policy_of(append.next->generation),
                      .cell_bytes = cell_bytes_of(tables, append.target_cell_bytes),
                      .next = {.block = id,
                               .generation = append.next->generation,
                               .file_offset = 0,
                               .length = block.length,
                               .shards = {}}};
  for (uint32_t i = 0; i < append.next->nodes.size(); ++i) {
    const NodeId node = append.next->nodes[i];
    if (node) out.next.shards.push_back({.index = i, .node = node, .address = {}});
  }
  return out;
}

Result<BlockRow> convertible(const Tables& tables, const BeginConversion& operation) {
  auto block = tables.block(operation.block);
  if (!block || block->is_garbage()) {
    return fail(Code::kNotFound, "block {} was removed", operation.block);
  }
  if (operation.attempt == 0) return fail(Code::kInvalid, "the request lacks its attempt number");
  const bool due =
      block->state == BlockState::kSealed && (block->has_log() || block->is_to_be_recoded());
  if (due && block->generation == operation.generation) return *std::move(block);
  return fail(Code::kPrecondition,
              "block {} is at generation {}; only a sealed append log can be converted, and this "
              "was to be one of generation {}",
              operation.block, block->generation, operation.generation);
}

Result<std::vector<NodeId>> place_next(const Tables& tables, const BlockRow& block,
                                       Generation generation, const BeginConversion& operation) {
  const placement::Policy& target = block.append->target;
  const uint64_t seed = operation.block.value + (generation.value << kCounterBits);
  auto nodes = reachable_first(tables,
                               {.count = target.width(),
                                .exclude = {},
                                .seed = seed,
                                .shard_bytes = block.length / target.data_shards()},
                               operation.avoid);
  if (nodes.size() < target.min_shards()) {
    return fail(Code::kUnavailable,
                "too few chunk servers for {}: {} needed and {} live; start more and try again",
                target.text(), target.min_shards(), nodes.size());
  }
  nodes.resize(target.width());
  return nodes;
}

std::vector<uint32_t> lost_replicas(const BlockRow& block) {
  std::vector<uint32_t> lost;
  for (uint32_t i = 0; i < block.shards.size(); ++i)
    if (block.shards[i].lost) lost.push_back(i);
  return lost;
}

// Those that have all of the block are durable. One that was judged damaged stays lost beside a
// sound one: it has the bytes, but not all of them can be read.
void mark_holders(std::vector<ShardRow>& shards, const std::vector<uint32_t>& holders) {
  const auto is_sound = [&](uint32_t index) { return !shards[index].lost; };
  const bool any_sound = std::ranges::any_of(holders, is_sound);
  for (uint32_t i = 0; i < shards.size(); ++i) {
    const bool holds = std::ranges::find(holders, i) != holders.end();
    shards[i].lost = shards[i].lost && holds && any_sound;
    shards[i].durable = holds && !shards[i].lost;
  }
}

// The shards of the next generation as they will stand in the row.
Result<std::vector<ShardRow>> committed(const AppendRow& append, const CommitConversion& operation,
                                        uint32_t needed) {
  std::vector<ShardRow> shards;
  for (const NodeId node : append.next->nodes) shards.push_back({.node = node});
  uint32_t durable = 0;
  for (const DurableShard& shard : operation.shards) {
    if (shard.index >= shards.size() || !shards[shard.index].node || shards[shard.index].durable) {
      return fail(Code::kInvalid,
                  "block {} does not have a server for shard {}, or the request names it twice",
                  operation.block, shard.index);
    }
    shards[shard.index].durable = true;
    shards[shard.index].checksum = shard.checksum;
    ++durable;
  }
  if (durable >= needed) return shards;
  return fail(Code::kPrecondition, "only {1} shards of block {0} are stored safely; {2} needs {3}",
              operation.block, durable, append.policy_of(operation.generation).text(), needed);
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

Response apply(Tables& tables, const EntryContext&, const ActivateAppend& operation) {
  TRY(found, find_block(tables, operation.file, operation.block));
  TRY_VOID(check_activation(found.block, operation));
  AppendRow& append = *found.block.append;
  if (append.activation == 0 || append.begun < operation.begun) {
    append.activation = operation.activation;
    append.begun = append.begun || operation.begun;
    tables.put(operation.block, found.block);
  }
  return AppendActivated{.block = placed(operation.block, found.block, found.row.length()),
                         .epoch = append.epoch,
                         .ordinal = append.ordinal,
                         .capacity = append.capacity,
                         .first = !append.previous,
                         .previous = previous_log(tables, append)};
}

Response apply(Tables& tables, const EntryContext& entry, const BeginSeal& operation) {
  TRY(found, find_block(tables, operation.file, operation.block));
  if (found.block.state == BlockState::kSealed) return Done{};
  AppendRow& append = *found.block.append;
  if (!append.begun) {
    leave_empty(tables, entry, operation.file, std::move(found.row));
    return Done{};
  }
  if (found.block.state == BlockState::kAppending) {
    found.block.state = BlockState::kSealing;
    append.epoch = append.epoch.next();
    tables.put(operation.block, found.block);
  }
  return SealBegun{.epoch = append.epoch,
                   .block = placed(operation.block, found.block, found.row.length()),
                   .ordinal = append.ordinal,
                   .capacity = append.capacity,
                   .lost = lost_replicas(found.block),
                   .quorum = smaller_seal_quorum(tables, found.block)};
}

Response apply(Tables& tables, const EntryContext& entry, const FixAppend& operation) {
  TRY(found, find_block(tables, operation.file, operation.block));
  if (found.block.state == BlockState::kSealed) return Done{};
  TRY_VOID(check_fix(tables, found.block, operation));
  FileRow& row = found.row;
  count_change(tables, operation.file, row);
  if (!changes_protected_date(tables, row, entry.wall, kAppendWriter)) row.modified = entry.wall;
  if (operation.length == 0) {
    leave_empty(tables, entry, operation.file, std::move(row));
    return Done{};
  }
  found.block.state = BlockState::kSealed;
  found.block.length = operation.length;
  mark_holders(found.block.shards, operation.holders);
  // Readers turn to lost replicas last. These may come back, and be needed if the few are damaged.
  if (smaller_seal_quorum(tables, found.block) > 0 || has_lone_copy(tables, found.block)) {
    for (ShardRow& replica : found.block.shards) replica.lost = !replica.durable;
  }
  tables.put(operation.block, found.block);
  row.last_append = operation.block;
  if (row.pack) {
    leave_file(tables, entry, operation.file, std::move(row));
    return Done{};
  }
  row.extents.back().length = operation.length;
  store_sealed(tables, operation.file, std::move(row));
  return Done{};
}

Response apply(Tables& tables, const EntryContext&, const BeginConversion& operation) {
  TRY_VOID(check_avoided(operation.avoid));
  TRY(block, convertible(tables, operation));
  AppendRow& append = generations_of(block);
  if (append.next && append.next->attempt == operation.attempt) {
    return begun(tables, operation.block, block);
  }
  if (append.former.size() >= limits::kFormerGenerationsMax) {
    return fail(Code::kUnavailable,
                "{} abandoned copies of block {} still have to be deleted; try again later",
                append.former.size(), operation.block);
  }
  if (!block.has_log()) {
    TRY_VOID(begin_recoding(tables, operation, block));
    tables.put(operation.block, block);
    return begun(tables, operation.block, block);
  }
  const Generation generation =
      append.next ? append.next->generation.next() : block.generation.next();
  TRY(nodes, place_next(tables, block, generation, operation));
  give_up_next(tables, append);
  append.next =
      NextRow{.generation = generation, .attempt = operation.attempt, .nodes = std::move(nodes)};
  tables.put(operation.block, block);
  return begun(tables, operation.block, block);
}

Response apply(Tables& tables, const EntryContext&, const CommitConversion& operation) {
  return commit_conversion(tables, operation, std::nullopt);
}

Response commit_conversion(Tables& tables, const CommitConversion& operation,
                           std::optional<uint32_t> needed) {
  auto block = tables.block(operation.block);
  if (!block || block->is_garbage()) {
    return fail(Code::kNotFound, "block {} was removed", operation.block);
  }
  const bool sealed = block->state == BlockState::kSealed;
  if (sealed && !block->has_log() && block->generation == operation.generation) return Done{};
  if (!block->append || !block->append->next ||
      block->append->next->generation != operation.generation) {
    return fail(Code::kPrecondition,
                "block {}, at generation {}, is not being converted to generation {}",
                operation.block, block->generation, operation.generation);
  }
  AppendRow& append = *block->append;
  const placement::Policy policy = append.policy_of(operation.generation);
  TRY(shards, committed(append, operation, needed.value_or(policy.min_shards())));
  if (!block->has_log() && !needed)
    TRY_VOID(check_present(tables, shards, shards_to_replace(tables, *block, policy)));
  if (!needed && !block->has_log() && block->converts_to == policy &&
      policy.is_weaker_than(block->unmarked_policy()) && weakenings_ask_again(tables) &&
      !confirm_weakening(tables, operation.block, *block))
    return StepTaken{.entries = block->unchecked_from ? 0U : 1U, .more = true};
  block->stands_in_for.reset();
  if (block->converts_to == policy) {
    block->converts_to.reset();
    block->unchecked_from.reset();
  }
  append.former.insert(append.former.begin(), FormerRow{.generation = block->generation,
                                                        .ordered = false,
                                                        .shards = std::move(block->shards),
                                                        .clock = garbage_clock(tables)});
  append.next.reset();
  block->policy = policy;
  block->cell_bytes = append.target_cell_bytes;
  block->generation = operation.generation;
  block->placement_version = block->placement_version.next();
  block->shards = std::move(shards);
  tables.put(operation.block, *block);
  return Done{};
}

}  // namespace dogfs::metadata
