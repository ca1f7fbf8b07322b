#include "core/namespace/rules/rewriting/marks.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/digest.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/storage_class.h"
#include "core/namespace/api/slots.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/rewriting/conversions.h"
#include "core/namespace/rules/rewriting/mark_owners.h"
#include "core/namespace/rules/rewriting/weakening.h"
#include "core/namespace/rules/snapshots/references.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"
#include "core/namespace/store/trash_names.h"
#include "core/placement/class_choice.h"

namespace dogfs::metadata {
namespace {

// Below cluster version 19 nothing tells which snapshots have a shared block.
bool snapshots_keep_shared_blocks(const Tables& tables) {
  return tables.local().snapshots().any() && !has_snapshot_references(tables);
}

class BlockMarker {
 public:
  BlockMarker(const Tables& tables, placement::Policy policy, bool may_weaken, bool shared_too)
      : tables_(tables), policy_(policy), may_weaken_(may_weaken), shared_too_(shared_too) {}

  // Marks a block for conversion if needed. `own`: no other file shares the row of `holder`.
  void mark(BlockId id, FileHandle holder, bool own) {
    auto block = tables_.block(id);
    if (!block || block->is_garbage() || block->state == BlockState::kOpen) return;
    if (keeps_shards) return mark_class(id, *std::move(block));
    const BlockRow before = *block;
    const placement::Policy present = block->converts_to.value_or(block->unmarked_policy());
    if (present != policy_) {
      // Only a block's first file may weaken it, or each file would restart the check of all files.
      const bool first = own && (!block->shared ||
                                 (tables_.first_referrer(id, {}) == holder && !block->unsealed()));
      const bool alone =
          first && (!block->shared || !tables_.first_referrer(id, InodeId(holder.file.value + 1)));
      const bool weakens = policy_.is_weaker_than(present);
      const bool is_late = weakens && own && !first && is_late_sharer(id, *block, holder);
      const bool may_weaken = may_weaken_ && (first || is_late) &&
                              !(block->shared && snapshots_keep_shared_blocks(tables_));
      if (present.is_weaker_than(policy_) ||
          ((alone || shared_too_ || is_late) && (!weakens || may_weaken))) {
        const bool checks = block->shared && !alone && (weakens || block->unchecked_from);
        set_block_mark(tables_, *block, policy_, checks ? std::optional(InodeId()) : std::nullopt,
                       holder);
        if (block->snapshots.agreed && holder != converted_file)
          block->snapshots.agreed->file = converted_file;
        rows.blocks[id] = *block;
      }
    }
    if (conversion) block->marked_by = owner_of_mark(tables_, conversion, before, *block);
    if (block->marked_by != before.marked_by) rows.blocks[id] = *block;
    rows.progress.waiting = rows.progress.waiting || (block->converts_to && !block->is_deferred());
  }

  // These methods resume at the offset `from`, and store the next step's offset in the progress.
  void mark_extents(FileHandle file, const FileRow& row) {
    for (const Extent& extent : row.extents) {
      if (extent.file_offset + extent.length < from) continue;
      if (++seen_ > limits::kConversionStepMax) {
        rows.progress.offset = extent.file_offset;
        return;
      }
      mark(extent.block, file, true);
    }
  }

  void mark_pieces(FileHandle holder, const FileRow& row, uint64_t offset, bool own) {
    for (const Extent& extent : row.extents) mark(extent.block, holder, own);
    seen_ += 1 + row.extents.size();
    uint64_t end = offset;
    for (const Piece& piece : row.pieces) {
      const uint64_t begin = std::exchange(end, end + piece.length);
      if (piece.kind != PieceKind::kSpan || end <= from || rows.progress.offset > 0) continue;
      if (seen_ >= limits::kConversionStepMax && begin > from) {
        rows.progress.offset = begin;
        return;
      }
      FileRow span = *tables_.file(piece.span);
      const bool own_span = own && span.posix.sharers == 1;
      mark_pieces(piece.span, span, begin, own_span);
      if (keeps_shards) continue;
      if (span.policy.is_weaker_than(policy_) ||
          (policy_.is_weaker_than(span.policy) && own_span && may_weaken_)) {
        span.policy = policy_;
        rows.files[piece.span] = std::move(span);
      }
    }
  }

  // A file's row never states a stronger policy than its blocks have. A file that is being written
  // takes an equally strong policy at once, or its new blocks would keep the conversion from
  // ending.
  void settle(FileHandle file, FileRow row) {
    const bool converted = rows.progress.offset == 0 && !rows.progress.waiting;
    const bool written = row.appends > 0 || row.posix.claims > 0;
    const bool due = policy_.is_weaker_than(row.policy)
                         ? may_weaken_
                         : converted || (written && !row.policy.is_weaker_than(policy_));
    if (!due || row.policy == policy_) return;
    row.policy = policy_;
    rows.files[file] = std::move(row);
  }

  const placement::Policy& policy() const { return policy_; }

  MarkedRows rows;
  uint64_t from = 0;
  InodeId conversion;
  FileHandle converted_file;
  bool keeps_shards = false;  // each block takes only the class of the storage policy

 private:
  // Waits for the mark of a conversion, which may ask files and snapshots for their consent.
  void mark_class(BlockId id, BlockRow block) {
    const placement::Policy wanted = in_class_of(tables_.map(), block.unmarked_policy(), policy_);
    const bool is_free =
        !block.converts_to ||
        (!block.marked_by && in_class_of(tables_.map(), *block.converts_to, policy_) == wanted);
    if (is_free && block.destined_policy() != wanted) {
      block.marked_by = {};
      set_block_mark(tables_, block, wanted, std::nullopt);
      rows.blocks[id] = block;
    }
    rows.progress.waiting =
        rows.progress.waiting || block.unmarked_policy() != wanted ||
        block.converts_to.value_or(wanted).device_class() != wanted.device_class();
  }

  // Metadata groups convert independently, so the check that the block's first file began may have
  // met the old storage policy of `holder`. The one step that lowers `holder` begins another check.
  bool is_late_sharer(BlockId id, const BlockRow& block, FileHandle holder) const {
    if (!has_cluster_version(tables_, kSpacePressureVersion) || !shares_work(tables_) ||
        block.unsealed() ||
        (block.converts_to && !block.converts_to->is_weaker_than(block.unmarked_policy())))
      return false;
    const auto first = tables_.first_referrer(id, {});
    return first && slot_of(first->file) != slot_of(holder.file) &&
           policy_.is_weaker_than(tables_.file(holder)->policy);
  }

  const Tables& tables_;
  const placement::Policy policy_;
  const bool may_weaken_;
  const bool shared_too_;
  size_t seen_ = 0;
};

// Marks the file's next blocks. In-place writes keep offsets and add no weaker block, so they need
// not restart the pass.
void mark_next_blocks(BlockMarker& marker, FileHandle file, const FileRow& row,
                      const FileProgress& before) {
  FileProgress& progress = marker.rows.progress;
  progress.stamp = Digest()
                       .add(file.file.value)
                       .add(uint64_t{marker.policy().code()})
                       .add(row.pieces.empty() ? row.cuts + 1 : 0)
                       .value();
  if (progress.stamp == before.stamp) {
    marker.from = before.offset;
    progress.waiting = before.waiting;
  }
  if (row.pieces.empty())
    marker.mark_extents(file, row);
  else
    marker.mark_pieces(file, row, 0, true);
}

}  // namespace

FileProgress store_marked(Tables& tables, const MarkedRows& rows) {
  for (const auto& [id, block] : rows.blocks) tables.put(id, block);
  for (const auto& [file, row] : rows.files) {
    tables.put(file, row);
    update_links(tables, file, row);
  }
  return rows.progress;
}

// Abandons any recoding in progress, because it was for the previous target policy.
void set_block_mark(const Tables& tables, BlockRow& block, const placement::Policy& policy,
                    std::optional<InodeId> unchecked_from, FileHandle holder) {
  const bool needed = policy != block.unmarked_policy();
  const bool weakens = policy.is_weaker_than(block.unmarked_policy());
  std::optional<AgreedWeakening>& agreed = block.snapshots.agreed;
  if (!holder.file && agreed) holder = agreed->holder;
  if (block.converts_to != policy) agreed.reset();
  if (!weakens) block.snapshots.postponed_by = {};
  block.converts_to = needed ? std::optional(policy) : std::nullopt;
  block.unchecked_from = needed ? unchecked_from : std::nullopt;
  if (!holder.file && block.snapshots.wait) holder = block.snapshots.wait->holder;
  block.snapshots.wait.reset();
  const SnapshotNumber until = agreed ? agreed->until : tables.local().snapshots().newest();
  if (!unchecked_from && weakens && !agreed && weakenings_ask_again(tables))
    agreed = {.until = until, .holder = holder};
  // When the files have agreed to a weaker storage policy, the leader asks the snapshots.
  if (!unchecked_from && weakens && redirects_snapshots(tables)) {
    block.unchecked_from = InodeId();
    block.snapshots.wait = {.until = until, .holder = holder};
    ++block.snapshots.weakenings;
  }
  abandon_recoding(tables, block);
}

void abandon_recoding(const Tables& tables, BlockRow& block) {
  if (!block.append || block.has_log()) return;
  give_up_next(tables, *block.append);
  if (block.append->former.empty()) block.append.reset();
}

MarkedRows rows_marked_by(const Tables& tables, const FileStep& step) {
  const auto name = tables.dentry(step.directory, step.name);
  if (!name || name->kind != EntryKind::kFile) return {};
  FileRow row = *tables.file(name->file());
  const FileHandle file = row.identity(name->file());
  if (row.posix.link) row = *tables.file(file);
  if (row.pack || row.posix.type != FileType::kRegular) return {};
  // All names of a file must ask for the same policy, or their steps would undo each other.
  placement::Policy policy = step.removed_from && row.posix.links.empty()
                                 ? *step.removed_from
                                 : policy_of_names(tables, step.directory, row);
  if (is_stored_cold(storage_class_of(row.attributes.labels), row.policy.device_class()))
    policy = in_class_of(tables.map(), policy, row.policy);
  // A removed file may be restored to any place, so its blocks are never weakened.
  const bool removed = step.removed_from || top_name_above(tables, step.directory) == kTrashName;
  BlockMarker marker(tables, policy, !removed, step.shared_too);
  marker.conversion = step.conversion;
  marker.converted_file = file;
  mark_next_blocks(marker, file, row, step.progress);
  marker.settle(file, std::move(row));
  return std::move(marker.rows);
}

MarkedRows rows_marked_by(const Tables& tables, const ConvertBlocks& operation) {
  MarkedRows rows;
  for (const BlockId id : operation.blocks) {
    // The files that still have the block decide its class: one may be a cold object.
    placement::Policy policy = operation.policy;
    if (const auto block = tables.block(id); block && block->held_since == 0)
      policy =
          in_class_of(tables.map(), policy, block->converts_to.value_or(block->unmarked_policy()));
    BlockMarker marker(tables, policy, false, operation.shared_too);
    marker.conversion = operation.conversion;
    marker.rows = std::move(rows);
    marker.mark(id, {}, false);
    rows = std::move(marker.rows);
  }
  return rows;
}

MarkedRows rows_marked_for_class(const Tables& tables, FileHandle file, const FileRow& row,
                                 placement::DeviceClass device_class, const FileProgress& before) {
  BlockMarker marker(tables, row.policy.with_class(device_class), false, true);
  marker.keeps_shards = true;
  mark_next_blocks(marker, file, row, before);
  return std::move(marker.rows);
}

Response apply(Tables& tables, const EntryContext&, const ConvertFiles& operation) {
  FileProgress last;
  for (const FileStep& step : operation.steps)
    last = store_marked(tables, rows_marked_by(tables, step));
  return last;
}

Response apply(Tables& tables, const EntryContext&, const ConvertBlocks& operation) {
  return store_marked(tables, rows_marked_by(tables, operation));
}

// No file that needs more durability can share the block meanwhile: copies check its target.
Response apply(Tables& tables, const EntryContext&, const CheckDemands& operation) {
  const BlockId id = operation.block;
  auto block = tables.block(id);
  if (!block || block->is_garbage() || !block->unchecked_from || block->snapshots.wait)
    return Done{};
  auto [policy, next] = ask_files(tables, id, *block, *block->unchecked_from);
  // A snapshot taken since the marking may hold a removed file that needs the stronger policy.
  if (snapshots_keep_shared_blocks(tables))
    policy = stronger_policy(policy, block->unmarked_policy());
  if (policy != block->converts_to && !policy.is_weaker_than(block->unmarked_policy()))
    policy = block->unmarked_policy();
  set_block_mark(tables, *block, policy, next);
  tables.put(id, *block);
  return Done{};
}

}  // namespace dogfs::metadata
