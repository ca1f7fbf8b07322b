#include "core/namespace/rules/blocks/packs.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/limits.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/path.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/blocks/known_blocks.h"
#include "core/namespace/rules/encryption/encrypted_files.h"
#include "core/namespace/rules/tree/destination.h"
#include "core/namespace/rules/tree/layouts.h"
#include "core/namespace/rules/tree/permissions.h"
#include "core/namespace/store/access/id_allocation.h"

namespace dogfs::metadata {
namespace {

constexpr uint32_t kPacksVersion = 3;  // of clusters that have packs
constexpr uint32_t kReplicasMax = 5;

// The block, if bytes of it can be a file's. `operation`: PutPacked or MovePacked.
template <class LockSet>
Result<BlockRow> claimable(const Tables& tables, const LockSet& operation,
                           const placement::Policy& policy) {
  auto block = tables.block(operation.block);
  const bool open = block && !block->is_garbage() && block->held_since == 0 && block->pack &&
                    block->append && block->append->file == operation.pack && block->append->begun;
  // The append block of a file that was cut is counted like a pack's block, too.
  const bool of_pack = tables.settings().settings.cluster_version < kAgingVersion ||
                       (operation.pack.home == tables.local().usage().packs());
  if (!open || !of_pack) {
    return fail(Code::kUnavailable, "block {} is closed for small files of pack {}",
                operation.block, operation.pack.file);
  }
  if (block->assured_policy() != policy) {
    return fail(Code::kUnavailable, "block {} holds files with policy {}, not {}", operation.block,
                block->assured_policy().text(), policy.text());
  }
  const uint64_t end = block->unsealed() ? block->append->capacity : block->length;
  if (operation.length <= end && operation.block_offset <= end - operation.length) {
    return *std::move(block);
  }
  return fail(Code::kUnavailable, "block {} does not have {} bytes at offset {}", operation.block,
              operation.length, operation.block_offset);
}

template <class LockSet>
void note_claimed(Tables& tables, const LockSet& operation, BlockRow block) {
  if (!block.unsealed()) return;
  uint64_t& claimed = block.append->claimed;
  claimed = std::max(claimed, operation.block_offset + operation.length);
  tables.put(operation.block, block);
}

// The file, whose row is `row`, refers to those bytes of the block from here on.
template <class LockSet>
void claim(Tables& tables, const LockSet& operation, BlockRow block, FileHandle file,
           const FileRow& row) {
  note_claimed(tables, operation, std::move(block));
  share_block(tables, operation.block, operation.pack, file);
  note_packed(tables, file, row, operation.block);
}

bool is_stretch(const Extent& extent, const MovePacked& operation) {
  return extent.block == operation.from && extent.block_offset == operation.from_offset &&
         extent.length == operation.length;
}

// An extent that is longer than a record is moved in parts, each of which becomes an extent.
void split_for_move(FileRow& row, const MovePacked& operation) {
  std::vector<Extent> out;
  for (const Extent& extent : row.extents) {
    const uint64_t front = operation.from_offset - extent.block_offset;
    if (extent.block != operation.from || extent.length <= limits::kPackedBytesMax ||
        operation.from_offset < extent.block_offset || front >= extent.length ||
        operation.length > extent.length - front) {
      out.push_back(extent);
      continue;
    }
    const uint64_t cuts[] = {0, front, front + operation.length, extent.length};
    for (size_t i = 0; i + 1 < std::size(cuts); ++i)
      if (cuts[i] < cuts[i + 1])
        out.push_back({extent.file_offset + cuts[i], cuts[i + 1] - cuts[i], extent.block,
                       extent.block_offset + cuts[i]});
  }
  if (out.size() <= limits::kFileBlocksMax) row.extents = std::move(out);
}

// Puts the new stretch in the place of the old one; gives those extents as they were.
std::vector<Extent> exchange(FileRow& row, const MovePacked& operation) {
  std::vector<Extent> before;
  for (Extent& extent : row.extents) {
    if (!is_stretch(extent, operation)) continue;
    before.push_back(extent);
    extent.block = operation.block;
    extent.block_offset = operation.block_offset;
  }
  return before;
}

}  // namespace

bool in_packs(const Tables& tables, std::string_view path) {
  if (tables.settings().settings.cluster_version < kPacksVersion) return false;
  if (!path.starts_with(kPacksDirectory)) return false;
  path.remove_prefix(kPacksDirectory.size());
  return path.empty() || path.starts_with('/');
}

Result<> check_not_in_packs(const Tables& tables, std::string_view path) {
  if (!in_packs(tables, path)) return {};
  return fail(Code::kInvalid, "{} cannot be made: DogFS keeps the bytes of small files in {}",
              shown(path), kPacksDirectory);
}

Result<placement::Policy> policy_of_pack(std::string_view path) {
  const std::string_view name = path.substr(std::min(path.size(), kPacksDirectory.size() + 1));
  const auto policy = placement::Policy::parse(name.substr(0, name.rfind('.')));
  for (uint32_t i = 0; policy && i < limits::kPacksPerPolicy; ++i) {
    if (path == pack_path(*policy, i, GroupId(slot_of_pack(name).value))) return *policy;
  }
  return fail(Code::kInvalid, "{} is not a pack of small files", shown(path));
}

Result<uint32_t> pack_replicas(const placement::Policy& policy) {
  const uint32_t survived = policy.min_shards() - policy.data_shards();
  const uint32_t replicas = 2 * survived + 1;
  if (replicas <= kReplicasMax) return replicas;
  return fail(Code::kPrecondition,
              "small files with policy {} cannot be packed: that needs {} replicas, and at most {} "
              "are allowed",
              policy.text(), replicas, kReplicasMax);
}

Result<> check_packed(const Tables& tables, const PackedPayload& bytes,
                      const placement::Policy& policy) {
  TRY_VOID(claimable(tables, bytes, policy));
  return {};
}

void claim_packed(Tables& tables, const PackedPayload& bytes) {
  note_claimed(tables, bytes, *tables.block(bytes.block));
}

void note_moved(Tables& tables, BlockId id) {
  BlockRow block = *tables.block(id);
  if (block.moved || !garbage_clock(tables)) return;
  forget_block(tables, block);
  block.moved = true;
  tables.put(id, block);
}

bool keeps_packed_bytes(const Tables& tables, const FileRow& row) {
  // A removed file that only lingers is about to go, but a pin can last for hours.
  const bool pinned = row.awaits_readers && (!row.posix.lingers || !row.posix.held.empty());
  return row.state == FileState::kPublished || row.state == FileState::kSpan ||
         (pinned && tables.settings().settings.cluster_version >= kAgingVersion) ||
         (tables.settings().serves_mounts && row.posix.claims > 0);
}

void note_packed(Tables& tables, FileHandle file, const FileRow& row, BlockId id, bool copied) {
  const auto block = tables.block(id);
  if (!block || !block->pack || !block->shared) return;
  auto known = tables.referrer(id, file.file);
  if (!known) return;
  uint64_t bytes = 0;
  Digest ranges;
  for (const Extent& extent : row.extents) {
    if (extent.block != id) continue;
    bytes += extent.length;
    ranges.add(extent.block_offset).add(extent.length);
  }
  const bool may_have_copies =
      known->ranges != 0 || (copied && tables.settings().settings.cluster_version >= kAgingVersion);
  const ReferrerRow now{
      known->home, bytes,
      may_have_copies && bytes > 0 ? static_cast<uint32_t>(ranges.value() | 1) : 0};
  if (now != *known) tables.put(id, file.file, now);
}

void note_copied(Tables& tables, FileHandle source, BlockId block) {
  if (tables.settings().settings.cluster_version < kAgingVersion || !tables.block(block)->pack)
    return;
  const auto known = tables.referrer(block, source.file);
  if (known && known->ranges == 0) note_packed(tables, source, *tables.file(source), block, true);
}

Response apply(Tables& tables, const EntryContext& entry, const PutPacked& operation) {
  if (operation.length == 0 || operation.length > limits::kPackedBytesMax) {
    return fail(Code::kInvalid, "a file of {} bytes cannot be packed; 1 to {} bytes can",
                operation.length, limits::kPackedBytesMax);
  }
  TRY(to, Destination::of(tables, entry, operation));
  if (auto refusal = to.refusal()) return *std::move(refusal);
  TRY(attributes, to.attributes(tables, entry, operation.attributes));
  TRY_VOID(to.check_room(tables));
  TRY(bytes, to.bytes(tables, operation.key, operation.length));
  TRY_VOID(to.check_growth(tables, entry, bytes.length));
  TRY(layout, chosen_layout(to.layout(), {.policy = operation.policy}));
  if (layout.content_mode == ContentMode::kDedup) {
    return fail(Code::kUnavailable, "{} cannot be packed: its directory stores equal blocks once",
                shown(operation.path));
  }
  TRY(block, claimable(tables, operation, layout.policy));
  TRY_VOID(to.prepare(tables, entry));

  const FileHandle file = allocate_file(tables, to.home(), to.name());
  FileRow row = published_row(tables, entry, layout, attributes, operation.modified);
  row.segments = std::move(bytes.segments);
  row.extents.push_back({.file_offset = 0,
                         .length = operation.length,
                         .block = operation.block,
                         .block_offset = operation.block_offset});
  claim(tables, operation, std::move(block), file, row);
  return to.link(tables, entry, file, std::move(row));
}

Response apply(Tables& tables, const EntryContext& entry, const MovePacked& operation) {
  if (entry.asker != nullptr) {
    return fail(Code::kDenied, "user {} is not allowed to move the bytes of others' small files",
                shown(entry.asker->user));
  }
  if (operation.length == 0) {
    return fail(Code::kInvalid, "the request moves 0 bytes; it must move at least one");
  }
  const auto from = tables.block(operation.from);
  if (!from || from->is_garbage()) {
    return fail(Code::kNotFound, "block {} was removed", operation.from);
  }
  if (!from->compactable()) {
    return fail(Code::kPrecondition,
                "block {} does not hold packed small files, or is still being written",
                operation.from);
  }
  auto row = tables.file(operation.file);
  if (!row || !keeps_packed_bytes(tables, *row)) {
    return fail(Code::kNotFound, "file {} was removed or replaced", operation.file.file);
  }
  TRY(block, claimable(tables, operation, from->policy));
  if (tables.settings().serves_mounts) split_for_move(*row, operation);
  const auto before = exchange(*row, operation);
  if (before.empty()) {
    return fail(Code::kPrecondition, "file {} does not have {} bytes at offset {} of block {}",
                operation.file.file, operation.length, operation.from_offset, operation.from);
  }
  tables.put(operation.file, *row);
  claim(tables, operation, std::move(block), operation.file, *row);
  note_moved(tables, operation.from);
  release_extents(tables, entry, operation.file.file, before, ReferredBlocks(row->extents),
                  Waste::kMoved);
  note_packed(tables, operation.file, *row, operation.from);
  return Done{};
}

}  // namespace dogfs::metadata
