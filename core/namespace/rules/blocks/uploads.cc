#include "core/namespace/rules/blocks/uploads.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/stand_ins.h"
#include "core/namespace/rules/blocks/block_copy.h"
#include "core/namespace/rules/blocks/blocks.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/blocks/known_blocks.h"
#include "core/namespace/rules/blocks/packs.h"
#include "core/namespace/rules/encryption/encrypted_files.h"
#include "core/namespace/rules/posix/inodes.h"
#include "core/namespace/rules/snapshots/held_blocks.h"
#include "core/namespace/rules/tree/admission.h"
#include "core/namespace/rules/tree/destination.h"
#include "core/namespace/rules/tree/layouts.h"
#include "core/namespace/rules/tree/permissions.h"
#include "core/namespace/rules/tree/pins.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/access/id_allocation.h"
#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/recoded_generation.h"
#include "core/placement/stand_in.h"

namespace dogfs::metadata {
namespace {

// From this cluster version on, an upload that has outlived its session counts as given up.
constexpr uint32_t kUploadsEndWithSessionsVersion = 20;

Result<FileRow> upload(const Tables& tables, FileHandle file, Epoch epoch) {
  auto row = tables.file(file);
  if (!row) {
    // Nothing of it is left, and whoever tries again begins anew. Not kNotFound: that would say
    // that the directory of the path is gone.
    return fail(Code::kUnavailable,
                "upload {} was given up, or paused for too long; put the file again", file.file);
  }
  if (row->state != FileState::kUpload) {
    return fail(Code::kPrecondition, "upload {} is finished already", file.file);
  }
  if (row->epoch != epoch) {
    return fail(Code::kPrecondition, "the lease of upload {} is at epoch {}, not {}", file.file,
                row->epoch, epoch);
  }
  return *std::move(row);
}

uint64_t end_of(const std::vector<Extent>& extents) {
  return extents.empty() ? 0 : extents.back().file_offset + extents.back().length;
}

// Bounds the work of an entry that keeps only the first `kept` extents.
Result<> check_given_back(const FileRow& row, size_t kept) {
  const size_t given_back = row.extents.size() - kept;
  if (given_back <= limits::kRemoveStepMax) return {};
  return fail(Code::kTooLarge, "{} blocks to give back at once, {} are allowed", given_back,
              limits::kRemoveStepMax);
}

void give_back(Tables& tables, const EntryContext& entry, FileHandle file, FileRow& row,
               size_t kept) {
  const auto first = row.extents.begin() + static_cast<ptrdiff_t>(kept);
  const std::vector<Extent> dropped(first, row.extents.end());
  row.extents.resize(kept);
  release_extents(tables, entry, file.file, dropped, ReferredBlocks(row.extents), Waste::kUnread);
  if (has_admission(tables))
    for (const Extent& extent : dropped) note_packed(tables, file, row, extent.block);
}

// --- Start ---

UploadStarted open_upload(Tables& tables, const EntryContext& entry, FileHandle file,
                          const LayoutInForce& layout) {
  FileRow row{.state = FileState::kUpload,
              .policy = {},
              .modified = entry.wall,
              .client = entry.client,
              .epoch = Epoch(1),
              .extents = {},
              .content = {}};
  set_layout(tables, row, layout);
  tables.put(file, row);
  return UploadStarted{.file = file,
                       .epoch = row.epoch,
                       .policy = layout.policy,
                       .block_bytes = layout.block_bytes,
                       .cell_bytes = layout.cell_bytes,
                       .content_mode = layout.content_mode};
}

// For StartUpload::for_file.
Response start_payload(Tables& tables, const EntryContext& entry, const InodeName& name) {
  TRY(found, find_open_file(tables, entry.asker, name));
  if (found.standing == FoundFile::LinkState::kGone)
    return fail(Code::kNotFound, "file {} was removed or replaced", name.file.file);
  TRY_VOID(check_open_access(entry.asker, found.row, Access::kWrite, name.opening.path));
  InodeId directory = has_admission(tables) ? found.name.directory : InodeId();
  const LayoutInForce layout = layout_of_new_bytes(tables, directory, found.row, true);
  for (const FileHandle link : found.row.posix.links)
    if (layout.content_mode == ContentMode::kDedup && !volume_of(tables, directory))
      directory = tables.file(link)->posix.place->directory;
  // The home of an upload decides whose blocks it may share, and the file may have left its home.
  const bool has_moved = layout.content_mode != ContentMode::kNone && directory != name.file.home;
  const Slot slot = slot_of(has_moved ? directory : name.file.file);
  if (!can_add_lease(tables, LeaseKind::kUpload) || !tables.local().groups().has_inodes(slot))
    return fail(Code::kUnavailable, "too many files are being written or held; try again later");
  TRY_VOID(placement::check_fits(tables.map(), layout.policy));
  return open_upload(tables, entry,
                     has_moved ? allocate_file(tables, directory, visible_name(found.name.name))
                               : FileHandle{name.file.home, allocate_inode(tables, slot)},
                     layout);
}

// --- Allocation ---

Result<> check_lengths(uint64_t block_bytes, const AllocateBlocks& operation) {
  const size_t count = operation.lengths.size();
  if (count == 0 || count > limits::kBlocksPerAllocation) {
    return fail(Code::kInvalid, "{} blocks asked for at once, 1 to {} are allowed", count,
                limits::kBlocksPerAllocation);
  }
  for (const uint64_t length : operation.lengths) {
    if (length > 0 && length <= block_bytes) continue;
    return fail(Code::kInvalid, "a block of {} bytes: 1 to {} are allowed", length, block_bytes);
  }
  return {};
}

// How many extents stay: all, or those before the one that begins where the new blocks go.
Result<size_t> kept_extents(const Tables& tables, const FileRow& row,
                            const AllocateBlocks& operation) {
  const uint64_t file_offset = operation.file_offset;
  size_t kept = row.extents.size();
  while (kept > 0 && row.extents[kept - 1].file_offset >= file_offset) --kept;
  const uint64_t end =
      kept == 0 ? 0 : row.extents[kept - 1].file_offset + row.extents[kept - 1].length;
  if (file_offset != end) {
    return fail(Code::kPrecondition, "blocks asked for at offset {}, where none begins or ends",
                file_offset);
  }
  if (kept + operation.lengths.size() > limits::kFileBlocksMax) {
    return fail(Code::kTooLarge, "a file has at most {} blocks; use larger blocks",
                limits::kFileBlocksMax);
  }
  TRY_VOID(check_given_back(row, kept));
  for (size_t i = kept; i < row.extents.size(); ++i) {
    const auto block = tables.block(row.extents[i].block);
    CHECK(block.has_value(), "block {} of an upload is gone", row.extents[i].block);
    if (block->state == BlockState::kOpen) continue;
    return fail(Code::kPrecondition, "block {} at offset {} is committed", row.extents[i].block,
                row.extents[i].file_offset);
  }
  return kept;
}

PlacedBlock allocate(Tables& tables, FileHandle file, const std::vector<NodeId>& servers,
                     const placement::Policy& policy, FileRow& row, uint64_t length) {
  BlockRow block{.state = BlockState::kOpen,
                 .policy = policy,
                 .generation = Generation(1),
                 .placement_version = PlacementVersion(1),
                 .length = length,
                 .shards = {},
                 .cell_bytes = row.cell_bytes};
  if (policy != row.policy) block.stands_in_for = row.policy;
  for (const NodeId server : servers) block.shards.push_back({.node = server});
  block.born_after = snapshot_before_new_block(tables, slot_of(file.file));
  const BlockId id = allocate_block_id(tables, slot_of(file.file));
  tables.put(id, block);
  const uint64_t offset = end_of(row.extents);
  row.extents.push_back({.file_offset = offset, .length = length, .block = id, .block_offset = 0});
  return placed(id, block, offset);
}

// --- Commit ---

// The block's row as it will be, if the commit is in order.
Result<BlockRow> merge_commit(const BlockRow& old, const CommittedBlock& commit) {
  BlockRow block = old;
  // A stand-in may be recoded before its writer reports its last shards.
  if (recoded_in(block.generation) && commit.length == block.length) return block;
  if (commit.generation != block.generation) {
    return fail(Code::kPrecondition, "block {} has generation {}, not {}", commit.block,
                block.generation, commit.generation);
  }
  const bool sealed = block.state == BlockState::kSealed;
  if (commit.length == 0 || commit.length > block.length ||
      (sealed && commit.length != block.length)) {
    return fail(Code::kPrecondition, "block {} committed with {} bytes, it has {}", commit.block,
                commit.length, block.length);
  }
  if (sealed && commit.digest != block.digest) {
    return fail(Code::kPrecondition, "block {} was committed with another digest", commit.block);
  }
  for (const DurableShard& durable : commit.shards) {
    if (durable.index >= block.shards.size() || !block.shards[durable.index].node) {
      return fail(Code::kInvalid, "block {} has no server for shard {}", commit.block,
                  durable.index);
    }
    ShardRow& shard = block.shards[durable.index];
    if ((shard.durable || shard.lost) && shard.checksum != durable.checksum) {
      return fail(Code::kPrecondition, "shard {} of block {} has another checksum", durable.index,
                  commit.block);
    }
    if (!shard.lost) shard.durable = true;  // its server says when it is sound again
    shard.checksum = durable.checksum;
  }
  const uint32_t needed = block.policy.min_shards();
  if (block.durable_shards() + block.lost_shards() < needed) {
    return fail(Code::kPrecondition,
                "only {1} shards of block {0} are stored safely; {2} needs {3}", commit.block,
                block.durable_shards(), block.policy.text(), needed);
  }
  block.state = BlockState::kSealed;
  block.length = commit.length;
  block.digest = commit.digest;
  if (!sealed) block.disowned = commit.digest && commit.unproven;
  return block;
}

Result<BlockRow> check_commit(const Tables& tables, const FileRow& row,
                              const CommittedBlock& commit) {
  const auto extent = std::ranges::find(row.extents, commit.block, &Extent::block);
  if (extent == row.extents.end()) {
    return fail(Code::kPrecondition, "block {} was not allocated for this upload", commit.block);
  }
  if (extent->file_offset != commit.file_offset) {
    return fail(Code::kPrecondition, "block {} starts at offset {} of the file, not {}",
                commit.block, extent->file_offset, commit.file_offset);
  }
  const auto block = tables.block(commit.block);
  CHECK(block.has_value() && !block->is_garbage(), "block {} of an upload is gone", commit.block);
  return merge_commit(*block, commit);
}

// --- Publish ---

// How many extents hold the file's bytes: all committed, without a gap, `length` bytes in sum.
Result<size_t> check_content(const Tables& tables, FileRow& row, uint64_t length) {
  uint64_t end = 0;
  size_t count = 0;
  for (Extent& extent : row.extents) {
    const auto block = tables.block(extent.block);
    CHECK(block.has_value(), "block {} of an upload is gone", extent.block);
    if (block->state != BlockState::kSealed) break;
    if (extent.file_offset != end) {
      return fail(Code::kPrecondition, "a gap at offset {}: the block before it is shorter", end);
    }
    extent.length = block->length;
    end += block->length;
    ++count;
  }
  if (end != length) {
    return fail(Code::kPrecondition, "{} bytes are committed without a gap, not {}", end, length);
  }
  return count;
}

}  // namespace

Result<FileRow> held_upload(const Tables& tables, const EntryContext& entry, FileHandle file,
                            Epoch epoch, bool or_hold) {
  TRY(row, upload(tables, file, epoch));
  if (row.holds && !or_hold)
    return fail(Code::kPrecondition, "{} is a hold, not an upload", file.file);
  // A publication would hand out whole blocks without the checks of a copy.
  if (row.lease() == LeaseKind::kCopy && !or_hold)
    return fail(Code::kPrecondition, "{} is an unfinished copy, not an upload", file.file);
  if (row.client != entry.client) {
    // A client replaces an expired session unasked, so its caller has broken no condition.
    if (has_cluster_version(tables, kUploadsEndWithSessionsVersion))
      return fail(Code::kUnavailable,
                  "upload {} belongs to another session, which may have expired; put the file "
                  "again",
                  file.file);
    return fail(Code::kPrecondition, "upload {} belongs to client {}, not {}", file.file,
                row.client, entry.client);
  }
  return row;
}

Result<std::vector<Extent>> committed_extents(const Tables& tables, FileRow upload) {
  uint64_t length = 0;
  for (const Extent& extent : upload.extents)
    if (const auto block = tables.block(extent.block); block->state == BlockState::kSealed)
      length += block->length;
  TRY(count, check_content(tables, upload, length));
  if (upload.extents.size() > limits::kRemoveStepMax)
    return fail(Code::kTooLarge, "a write has at most {} blocks", limits::kRemoveStepMax);
  upload.extents.resize(count);
  return std::move(upload.extents);
}

Response apply(Tables& tables, const EntryContext& entry, const StartUpload& operation) {
  if (operation.for_file) return start_payload(tables, entry, *operation.for_file);
  const auto condition =
      operation.overwrite ? PublishCondition::kOverwrite : PublishCondition::kIfAbsent;
  const std::optional<Keep> no_keep;
  TRY(to,
      Destination::find(tables, entry, {operation.path, condition, {}}, no_keep, operation.object));
  if (auto refusal = to.refusal()) return *std::move(refusal);
  if (!operation.encrypted && !to.layout().encryption_key.empty())
    return unencrypted_put_error(to.path());
  if (!can_add_lease(tables, LeaseKind::kUpload)) {
    return fail(Code::kUnavailable,
                "{} files are being written, which is the most; try again later",
                limits::kUploadsMax);
  }
  TRY_VOID(to.check_room(tables));
  TRY_VOID(to.check_growth(tables, entry, 0));
  TRY(layout, chosen_layout(to.layout(), {.policy = operation.policy,
                                          .block_bytes = operation.block_bytes,
                                          .cell_bytes = operation.cell_bytes}));
  TRY_VOID(placement::check_fits(tables.map(), layout.policy));
  const FileHandle file = to.new_upload(tables);
  return open_upload(tables, entry, file, layout);
}

Response apply(Tables& tables, const EntryContext& entry, const AllocateBlocks& operation) {
  TRY(row, held_upload(tables, entry, operation.file, operation.epoch));
  TRY_VOID(check_lengths(block_bytes_of(tables, row), operation));
  TRY(kept, kept_extents(tables, row, operation));
  // The ids to come seed the choice of servers, so that each block of a file goes elsewhere.
  const Slot slot = slot_of(operation.file.file);
  if (!tables.local().groups().has_blocks(slot, operation.lengths.size())) {
    return fail(Code::kTooLarge,
                "the directory of the file has used up its block numbers; put the file into "
                "another directory");
  }
  const uint64_t first = tables.slot(slot).next_block;
  const bool may_stand_in =
      operation.takes_stand_in && allows_stand_ins(tables.settings().settings);
  const auto answering =
      may_stand_in ? placement::map_for_stand_ins(tables.map(), row.policy, operation.failed)
                   : std::nullopt;
  const placement::Policy policy = answering ? placement::stand_in_policy(row.policy) : row.policy;
  std::vector<std::vector<NodeId>> servers;
  placement::Planned planned;
  for (size_t i = 0; i < operation.lengths.size(); ++i) {
    const uint64_t seed = uint64_t{slot.value} << kCounterBits | (first + i);
    TRY(choice, placement::place_block(
                    placement_strategy(tables), answering ? *answering : tables.map(), policy,
                    {.seed = seed, .bytes = operation.lengths[i], .planned = &planned}));
    servers.push_back(std::move(choice));
  }
  give_back(tables, entry, operation.file, row, kept);
  BlocksAllocated reply{.policy = policy, .blocks = {}};
  const uint32_t fewest = placement::servers_for_put(tables.map(), policy, may_stand_in);
  if (fewest < policy.min_shards()) reply.stand_in_servers = fewest;
  for (size_t i = 0; i < operation.lengths.size(); ++i) {
    reply.blocks.push_back(
        allocate(tables, operation.file, servers[i], policy, row, operation.lengths[i]));
  }
  tables.put(operation.file, row);
  return reply;
}

Response apply(Tables& tables, const EntryContext& entry, const CommitBlocks& operation) {
  TRY(row, held_upload(tables, entry, operation.file, operation.epoch));
  if (operation.blocks.empty() || operation.blocks.size() > limits::kBlocksPerAllocation) {
    return fail(Code::kInvalid, "{} blocks committed at once, 1 to {} are allowed",
                operation.blocks.size(), limits::kBlocksPerAllocation);
  }
  std::vector<BlockRow> blocks;
  for (size_t i = 0; i < operation.blocks.size(); ++i) {
    const CommittedBlock& commit = operation.blocks[i];
    if (i > 0 && commit.file_offset <= operation.blocks[i - 1].file_offset) {
      return fail(Code::kInvalid, "blocks are committed in the order of their offsets");
    }
    TRY(block, check_commit(tables, row, commit));
    blocks.push_back(std::move(block));
  }
  std::vector<BlockId> sealed_now;
  for (size_t i = 0; i < blocks.size(); ++i) {
    const BlockId id = operation.blocks[i].block;
    if (blocks[i].digest && tables.block(id)->state == BlockState::kOpen) sealed_now.push_back(id);
    tables.put(id, blocks[i]);
  }
  for (const CommittedBlock& block : operation.blocks) {
    if (block.digest) know_block(tables, operation.file, block.block);
  }
  for (const BlockId id : sealed_now) prefer_known_block(tables, entry, operation.file, id);
  return Done{};
}

Response apply(Tables& tables, const EntryContext& entry, const Publish& operation) {
  TRY(row, held_upload(tables, entry, operation.file, operation.epoch));
  TRY(to, Destination::of(tables, entry, operation));
  if (auto refusal = to.refusal()) return *std::move(refusal);
  TRY(attributes, to.attributes(tables, entry, operation.attributes));
  // The directories of a key may come and go while its bytes are written.
  const bool by_path = !operation.object && operation.restored.empty() &&
                       operation.condition != PublishCondition::kRewrite;
  if (by_path && to.home() != operation.file.home) {
    return fail(Code::kPrecondition,
                "the directory of {} was replaced while the file was written; put the file again",
                shown(operation.path));
  }
  TRY(used, check_content(tables, row, operation.length));
  TRY_VOID(check_given_back(row, used));
  TRY(bytes, to.bytes(tables, operation.key, operation.length));
  row.segments = std::move(bytes.segments);
  TRY_VOID(check_segment_count(row));
  TRY_VOID(to.check_growth(tables, entry, bytes.length));
  TRY_VOID(to.prepare(tables, entry));

  give_back(tables, entry, operation.file, row, used);
  row.state = FileState::kPublished;
  row.client = ClientId(0);
  row.epoch = Epoch(0);
  row.modified = operation.modified.value_or(entry.wall);
  row.attributes = made_by(entry.asker, std::move(attributes));
  return to.link(tables, entry, operation.file, std::move(row));
}

Response apply(Tables& tables, const EntryContext& entry, const AbandonUpload& operation) {
  TRY_VOID(held_upload(tables, entry, operation.file, operation.epoch, true));
  drop_file(tables, entry, slot_of(operation.file.home), operation.file, Waste::kUnread);
  return Done{};
}

Response apply(Tables& tables, const EntryContext& entry, const RenewLease& operation) {
  TRY_VOID(held_upload(tables, entry, operation.file, operation.epoch, true));
  return Done{};
}

Response apply(Tables& tables, const EntryContext& entry, const ExpireLease& operation) {
  TRY_VOID(upload(tables, operation.file, operation.epoch));
  drop_file(tables, entry, slot_of(operation.file.home), operation.file);
  return Done{};
}

}  // namespace dogfs::metadata
