#include "core/namespace/rules/rewriting/moves.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/digest.h"
#include "core/base/sha256.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/slots.h"
#include "core/namespace/api/users_directory.h"
#include "core/namespace/rules/blocks/blocks.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/blocks/known_blocks.h"
#include "core/namespace/rules/blocks/packs.h"
#include "core/namespace/rules/posix/block_transfer.h"
#include "core/namespace/rules/rewriting/conversions.h"
#include "core/namespace/rules/rewriting/recoding.h"
#include "core/namespace/rules/rewriting/weakening.h"
#include "core/namespace/rules/snapshots/held_blocks.h"
#include "core/namespace/rules/snapshots/references.h"
#include "core/namespace/rules/stale_work.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/access/id_allocation.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

Result<> check_rewriter(const Asker* asker) {
  if (asker == nullptr) return {};
  return fail(Code::kDenied, "user {} is not allowed to move stored bytes", shown(asker->user));
}

// From this cluster version on, an upload holds up a count only if it may still be shortened.
constexpr uint32_t kCountsBesideUploadsVersion = 20;

// A publication shortens an extent to the committed length of its block, and does not count again.
bool holds_up_count(const Tables& tables, const FileRow& row, BlockId id, uint64_t block_length) {
  if (row.state != FileState::kUpload) return false;
  if (!has_cluster_version(tables, kCountsBesideUploadsVersion)) return true;
  return std::ranges::any_of(row.extents, [&](const Extent& extent) {
    return extent.block == id && extent.length > block_length;
  });
}

// The block's files; empty if their live bytes cannot be counted now, or if they are too many.
std::vector<FileHandle> countable_files(const Tables& tables, BlockId id, FileHandle owner) {
  constexpr size_t kCountedFilesMax = 64;
  const auto block = tables.block(id);
  if (!block || block->state != BlockState::kSealed || block->pack) return {};
  if (!block->shared) {
    const auto row = tables.file(owner);
    const bool has_it = row && row->state != FileState::kUpload &&
                        std::ranges::count(row->extents, id, &Extent::block) > 0;
    return has_it ? std::vector{owner} : std::vector<FileHandle>();
  }
  std::vector<FileHandle> files;
  for (auto file = tables.first_referrer(id, {}); file;
       file = tables.first_referrer(id, InodeId(file->file.value + 1))) {
    if (files.size() == kCountedFilesMax ||
        holds_up_count(tables, *tables.file(*file), id, block->length))
      return {};
    files.push_back(*file);
  }
  return files;
}

bool has_inline_range(const Tables& tables, const FileRow& row, const MovedRange& range) {
  return may_leave_memory(tables, range.file, row) && row.content.size() == range.length &&
         inline_fingerprint(range.file, row.content) == range.fingerprint;
}

// The row of the new block once it is in use. An earlier MoveBytes may have taken it already.
Result<BlockRow> filled_block(const Tables& tables, const MoveBytes& operation) {
  const BlockId id = operation.block;
  auto block = tables.block(id);
  if (block && block->compactable() && block->generation == Generation(1) &&
      (redirects_snapshots(tables) ? (!block->converts_to || block->unchecked_from)
                                   : (!block->converts_to && has_referrers(tables, id))))
    return *std::move(block);
  if (!block || block->state != BlockState::kGarbage ||
      tables.outbox(slot_of(id), OutboxKind::kGarbage, id.value)->waste != Waste::kReserved)
    return fail(Code::kPrecondition, "block {} is not reserved for moved bytes any more", id);
  for (const DurableShard& shard : operation.shards) {
    if (shard.index >= block->shards.size() || !block->shards[shard.index].node)
      return fail(Code::kInvalid, "block {} has no server for shard {}", id, shard.index);
    block->shards[shard.index].durable = true;
    block->shards[shard.index].checksum = shard.checksum;
  }
  block->state = BlockState::kSealed;
  block->shared = true;
  block->pack = true;
  return *std::move(block);
}

// Bytes that change their class must stay as strong, and must not overtake a conversion.
bool may_leave_class(const BlockRow& source, const placement::Policy& target) {
  return !source.converts_to && !target.is_weaker_than(source.unmarked_policy());
}

// Returns false if the source is gone, is being converted, or is to have another storage policy.
Result<bool> may_move_into(const Tables& tables, const BlockRow& target, const MovedRange& range,
                           bool changes_class) {
  const auto within = [&](uint64_t offset, uint64_t end) {
    return range.length > 0 && range.length <= end && offset <= end - range.length;
  };
  if (!within(range.to_offset, target.length) || !within(range.offset, limits::kBlockBytesMax))
    return fail(Code::kInvalid, "{} bytes from offset {} do not fit at offset {} of the new block",
                range.length, range.offset, range.to_offset);
  uint32_t needed = target.policy.width();
  if (range.from) {
    const auto source = tables.block(range.from);
    if (is_stale(StaleWork::kMoveSourceGone, !source || source->state != BlockState::kSealed) ||
        is_stale(StaleWork::kMoveSourceRecoded, source->append.has_value()) ||
        is_stale(StaleWork::kMoveSourcePolicy, changes_class
                                                   ? !may_leave_class(*source, target.policy)
                                                   : target.policy != source->destined_policy()))
      return false;
    needed = shards_to_replace(tables, *source, target.policy);
  }
  TRY_VOID(check_present(tables, target.shards, needed));
  return true;
}

using RangesByBlock = std::map<BlockId, std::map<uint64_t, MovedRange>>;  // by source offset

// The row's extents, with the moved parts in the new block. Neighbours there become one extent.
std::vector<Extent> extents_after_move(const FileRow& row, const RangesByBlock& moved, BlockId to) {
  std::vector<Extent> out;
  for (Extent rest : row.extents) {
    const auto ranges = moved.find(rest.block);
    if (ranges == moved.end() || rest.length == 0) {
      out.push_back(rest);
      continue;
    }
    const auto take = [&](uint64_t length, BlockId block, uint64_t offset) {
      const bool joins = block == to && row.pieces.empty() && row.segments.empty() &&
                         !out.empty() && out.back().block == to &&
                         out.back().block_offset + out.back().length == offset;
      if (joins) out.back().length += length;
      if (!joins && length > 0) out.push_back({rest.file_offset, length, block, offset});
      rest = {rest.file_offset + length, rest.length - length, rest.block,
              rest.block_offset + length};
    };
    for (const auto& [offset, range] : ranges->second) {
      const uint64_t begin = std::max(offset, rest.block_offset);
      const uint64_t end = std::min(offset + range.length, rest.block_offset + rest.length);
      if (begin >= end) continue;
      take(begin - rest.block_offset, rest.block, rest.block_offset);
      take(end - begin, to, range.to_offset + begin - offset);
    }
    take(rest.length, rest.block, rest.block_offset);
  }
  return out;
}

// The file's row after the move, or nothing if the file no longer uses any moved byte.
std::optional<FileRow> moved_row(const Tables& tables, FileRow row, const RangesByBlock& moved,
                                 BlockId to, const placement::Policy& policy) {
  if (const auto in_memory = moved.find(BlockId()); in_memory != moved.end()) {
    const MovedRange& range = in_memory->second.begin()->second;
    if (is_stale(StaleWork::kMovedInlineBytes, !has_inline_range(tables, row, range)) ||
        policy != row.policy)
      return std::nullopt;
    row.content.clear();
    row.extents = {{0, range.length, to, range.to_offset}};
    return row;
  }
  std::vector<Extent> extents = extents_after_move(row, moved, to);
  if (is_stale(StaleWork::kMovedFile, extents == row.extents) ||
      extents.size() > limits::kFileBlocksMax)
    return std::nullopt;
  row.extents = std::move(extents);
  return row;
}

void store_moved(Tables& tables, const EntryContext& entry, FileHandle file, const FileRow& before,
                 const FileRow& after, const RangesByBlock& moved, BlockId to) {
  if (has_snapshot_references(tables))
    tables.store().relocate(key::file(file), encode(after, true));
  else
    tables.put(file, after);
  if (before.block_count() != after.block_count()) update_links(tables, file, after);
  BlockTransfer transfer;
  std::set<BlockId> left;
  for (const Extent& extent : before.extents) {
    if (moved.contains(extent.block)) left.insert(extent.block);
    if (moved.contains(extent.block) || extent.block == to)
      transfer.note_previous_extents(file, {&extent, 1});
  }
  for (const Extent& extent : after.extents)
    if (moved.contains(extent.block) || extent.block == to) transfer.has(file, {&extent, 1});
  bool copied = false;
  for (const BlockId block : left) {
    note_moved(tables, block);
    if (redirects_snapshots(tables) && before.state != FileState::kDropped)
      keep_moved_block_for_exports(tables, block, file, UINT64_MAX);
    copied = copied || tables.referrer(block, file.file).value_or(ReferrerRow()).ranges != 0;
  }
  transfer.settle(tables, entry, Waste::kMoved);
  if (copied) note_packed(tables, file, after, to, true);
}

// Points the file's old rows at the new block. Returns whether any old row had a moved byte.
bool redirect_old_rows(Tables& tables, FileHandle file, const RangesByBlock& moved, BlockId to) {
  if (!redirects_snapshots(tables)) return false;
  std::map<SnapshotNumber, std::vector<BlockId>> sources;
  for (const auto& [block, ranges] : moved)
    for (const SnapshotNumber number : old_rows_in_block(tables, file, block))
      sources[number].push_back(block);
  bool any = false;
  for (const auto& [number, blocks] : sources) {
    OldRow old = row_at(tables.local(), number, key::file(file));
    FileRow row = *decode<FileRow>(old.value);
    std::vector<Extent> extents = extents_after_move(row, moved, to);
    if (extents == row.extents || extents.size() > limits::kFileBlocksMax) continue;
    row.extents = std::move(extents);
    old.value = encode(row, true);
    tables.store().write(key::old_row(key::file(file), number), encode(old));
    for (const BlockId block : blocks) {
      note_moved(tables, block);
      keep_moved_block_for_exports(tables, block, file, number);
    }
    any = true;
  }
  return any;
}

// A move to a block's weaker mark carries that mark out, so it asks again who needs the bytes.
void drop_refused_weakenings(Tables& tables, const placement::Policy& policy,
                             std::map<FileHandle, RangesByBlock>& files) {
  for (auto& [file, moved] : files)
    std::erase_if(moved, [&](const auto& source) {
      if (!source.first) return false;
      confirm_weakening_by_move(tables, source.first, file);
      return tables.block(source.first)->destined_policy() != policy;
    });
  std::erase_if(files, [](const auto& file) { return file.second.empty(); });
}

// A move changes who uses its blocks. So the leaders' running searches for users, which would free
// or weaken a block, must not count any more.
void restart_block_checks(Tables& tables, const EntryContext& entry,
                          const std::set<BlockId>& sources, BlockId to) {
  BlockRow target = *tables.block(to);
  for (const BlockId id : sources) {
    BlockRow source = *tables.block(id);
    if (source.held_since != 0)
      hold_for_snapshots(tables, entry, id, source, Waste::kMoved);
    else
      tables.put(id, source);  // makes the leader count the block again
    if (!source.snapshots.wait || target.converts_to) continue;
    target.converts_to = source.converts_to;
    target.marked_by = source.marked_by;
    target.snapshots.postponed_by = source.snapshots.postponed_by;
  }
  if (target.converts_to) target.unchecked_from = InodeId();
  target.snapshots.wait.reset();
  target.snapshots.agreed.reset();
  if (!has_referrers(tables, to) && hold_for_snapshots(tables, entry, to, target, Waste::kMoved))
    return;
  target.held_since = 0;
  tables.put(to, target);
}

}  // namespace

uint64_t inline_fingerprint(FileHandle file, std::string_view content) {
  return Digest().add(file.file.value).add(Sha256::of(content).view()).value();
}

// Files stay inline if their policy has no redundancy, as metadata is safer. User records stay,
// too, because they must be readable while chunk servers are down.
bool may_leave_memory(const Tables& tables, FileHandle file, const FileRow& row) {
  return row.state == FileState::kPublished && row.is_inline() &&
         row.content.size() >= limits::kMovedInlineBytesMin && row.policy.parity_shards() > 0 &&
         row.posix.type == FileType::kRegular && row.posix.claims == 0 &&
         !top_name_above(tables, directory_of_file(tables.unguarded(), file))
              .value_or("")
              .starts_with(kUsersDirectory.substr(1)) &&
         !is_stronger_in_snapshot(tables, file, row.policy);
}

bool can_count_live_bytes(const Tables& tables, BlockId block, FileHandle file) {
  return !countable_files(tables, block, file).empty();
}

bool count_live_bytes(Tables& tables, BlockId id, FileHandle file) {
  const std::vector<FileHandle> files = countable_files(tables, id, file);
  if (files.empty()) return false;
  BlockRow row = *tables.block(id);
  // Other files and versions may have the whole block, so its digest stays until bytes are moved.
  if (!has_admission(tables)) forget_block(tables, row);
  if (!row.shared) tables.put(id, file.file, {.home = file.home});
  row.shared = true;
  row.pack = true;
  tables.put(id, row);
  for (const FileHandle holder : files)
    note_packed(tables, holder, *tables.file(holder), id, files.size() > 1);
  return true;
}

void note_truncated_block(Tables& tables, BlockId block, FileHandle file) {
  if (tables.block(block)->pack) return;
  if (tables.settings().settings.cluster_version < kAgingVersion ||
      !count_live_bytes(tables, block, file))
    tables.store().note_cut(block, file);
}

Result<InlineBytes> read_inline_bytes(const Tables& tables, const Asker* asker,
                                      const InlineBytesQuery& query) {
  TRY_VOID(check_rewriter(asker));
  InlineBytes out;
  for (const MovedRange& range : query.ranges) {
    const auto row = tables.file(range.file);
    out.contents.push_back(row && has_inline_range(tables, *row, range) ? row->content : "");
  }
  return out;
}

Response apply(Tables& tables, const EntryContext& entry, const ReserveBlock& operation) {
  TRY_VOID(check_rewriter(entry.asker));
  const ClusterSettings& settings = tables.settings().settings;
  if (operation.slot >= kSlots || operation.length == 0 || operation.length > settings.block_bytes)
    return fail(Code::kInvalid, "slot {} cannot have a block of {} bytes", operation.slot,
                operation.length);
  const Slot slot(static_cast<uint16_t>(operation.slot));
  const uint64_t seed = uint64_t{slot.value} << kCounterBits | tables.slot(slot).next_block;
  if (!tables.local().groups().has_blocks(slot, 1))
    return fail(Code::kTooLarge, "slot {} has used up its block numbers", slot);
  using enum placement::SpaceUse;
  TRY(nodes, place_rewritten(tables, {.policy = operation.policy,
                                      .length = operation.length,
                                      .needed = operation.policy.min_shards(),
                                      .use = operation.frees ? kFreeing : kNewData,
                                      .seed = seed}));
  BlockRow block{.state = BlockState::kGarbage,
                 .policy = operation.policy,
                 .generation = Generation(1),
                 .placement_version = kFirstPlacement,
                 .length = operation.length,
                 .shards = {}};
  for (const NodeId node : nodes) block.shards.push_back({.node = node});
  if (redirects_snapshots(tables) && tables.local().owns_slot(slot))
    block.snapshots.reserved_after = tables.local().snapshots().newest();
  const BlockId id = allocate_block_id(tables, slot);
  tables.put(id, block);
  tables.put(slot, OutboxKind::kGarbage, id.value,
             {entry.index, {}, Waste::kReserved, garbage_clock(tables).value_or(0)});
  return ConversionBegun{.log = {},
                         .policy = block.policy,
                         .cell_bytes = settings.cell_bytes,
                         .next = placed(id, block, 0)};
}

Response apply(Tables& tables, const EntryContext& entry, const MoveBytes& operation) {
  TRY_VOID(check_rewriter(entry.asker));
  const BlockId id = operation.block;
  // Only a file's own metadata group has its old rows. This read refers the request to that group.
  if (redirects_snapshots(tables) && !in_transaction(tables) && !operation.ranges.empty())
    std::ignore = tables.slot(slot_of(operation.ranges.front().file.file));
  TRY(target, filled_block(tables, operation));
  std::map<FileHandle, RangesByBlock> files;
  for (const MovedRange& range : operation.ranges) {
    TRY(movable, may_move_into(tables, target, range, operation.changes_class));
    if (movable && range.from != id) files[range.file][range.from][range.offset] = range;
  }
  if (weakenings_ask_again(tables) && !operation.changes_class)
    drop_refused_weakenings(tables, target.policy, files);
  StepTaken taken;
  std::set<BlockId> sources;
  for (const auto& [file, moved] : files) {
    const auto before = tables.file(file);
    const auto after = before && keeps_packed_bytes(tables, *before)
                           ? moved_row(tables, *before, moved, id, target.policy)
                           : std::nullopt;
    if (!redirect_old_rows(tables, file, moved, id) && !after) continue;
    if (++taken.entries == 1 && tables.block(id)->is_garbage()) {
      tables.erase(key::outbox(slot_of(id), OutboxKind::kGarbage, id.value));
      tables.put(id, target);
    }
    if (after) store_moved(tables, entry, file, *before, *after, moved, id);
    for (const auto& [block, ranges] : moved)
      if (block) sources.insert(block);
  }
  if (taken.entries > 0 && redirects_snapshots(tables))
    restart_block_checks(tables, entry, sources, id);
  return taken;
}

Response apply(Tables& tables, const EntryContext&, const CountLiveBytes& operation) {
  const BlockId id = operation.block;
  const auto block = tables.block(id);
  const std::vector<FileHandle> files = countable_files(tables, id, operation.file);
  if (files.empty() && block && block->shared && !block->pack && tables.first_referrer(id, {}))
    return fail(Code::kPrecondition, "the live bytes of block {} cannot be counted now", id);
  const auto has_part = [&](FileHandle file) {
    const FileRow row = *tables.file(file);
    return std::ranges::any_of(row.extents, [&](const Extent& extent) {
      return extent.block == id && extent.length < block->length;
    });
  };
  if (std::ranges::any_of(files, has_part)) count_live_bytes(tables, id, operation.file);
  if (!files.empty()) tables.store().note_cut(id, {});
  return Done{};
}

}  // namespace dogfs::metadata
