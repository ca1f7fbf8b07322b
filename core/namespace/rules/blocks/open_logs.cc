#include "core/namespace/rules/blocks/open_logs.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/blocks/blocks.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/objects/unfinished_versions.h"
#include "core/namespace/rules/posix/removed_files.h"
#include "core/namespace/rules/tree/files.h"
#include "core/namespace/store/access/change_count.h"
#include "core/namespace/store/access/features.h"

namespace dogfs::metadata {
namespace {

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

// Whether the block is open, and this run of this server may be its primary.
Result<> check_primary(BlockId id, const BlockRow& block, NodeId node, uint64_t activation) {
  if (activation == 0) return fail(Code::kInvalid, "the request lacks its activation number");
  if (block.state != BlockState::kAppending)
    return fail(Code::kPrecondition, "block {} is closed for appends; open the file again", id);
  if (block.shards[0].node != node) {
    return fail(Code::kPrecondition, "appends to block {} go through node {}, not through {}", id,
                block.shards[0].node, node);
  }
  const uint64_t known = block.append->activation;
  if (known == 0 || known == activation) return {};
  return fail(
      Code::kPrecondition,
      "node {} has restarted since it took appends to block {}; the block has to be sealed first",
      node, id);
}

// A sealed log that has fewer copies than an acknowledgement needs, and may end with a record that
// was never acknowledged. Only a log of two replicas that its row has not sealed can be such.
bool may_end_with_lone_record(const BlockRow& log) {
  return log.length > log.append->acknowledged.value_or(0) && log.shards.size() == 2 &&
         log.durable_shards() == 1;
}

// The logs from which a primary learns the records of the block before. Without them the retry of
// a record that was first tried there has an unknown outcome.
std::optional<AppendLog> previous_log(const Tables& tables, const AppendRow& append) {
  if (!append.previous) return std::nullopt;
  const auto before = tables.block(append.previous);
  if (!before || (before->has_log() && may_end_with_lone_record(*before))) return std::nullopt;
  return append_log(append.previous, *before);
}

bool is_gone(const Tables& tables, const ShardRow& replica) {
  const auto* node = tables.map().find(replica.node);
  return node == nullptr || node->state == placement::NodeState::kGone;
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

Result<> check_capacity(BlockId id, const AppendRow& append, uint64_t length) {
  if (length <= append.capacity) return {};
  return fail(Code::kInvalid, "block {} cannot have {} bytes: it holds at most {}", id, length,
              append.capacity);
}

Result<> check_fix(const Tables& tables, const BlockRow& block, const FixAppend& operation) {
  if (block.state != BlockState::kSealing || block.append->epoch != operation.epoch) {
    return fail(Code::kPrecondition,
                "block {} is not being sealed at epoch {}; ask for its state again",
                operation.block, operation.epoch);
  }
  TRY_VOID(check_capacity(operation.block, *block.append, operation.length));
  if (operation.length < block.append->claimed) {
    return fail(Code::kPrecondition, "block {} cannot end after {} bytes: files use it up to {}",
                operation.block, operation.length, block.append->claimed);
  }
  if (const uint64_t least = block.append->acknowledged.value_or(0); operation.length < least) {
    return fail(Code::kPrecondition,
                "block {} cannot end after {} bytes, because {} were acknowledged; start the chunk "
                "server of its other replica",
                operation.block, operation.length, least);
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

std::vector<uint32_t> placed_replicas(const BlockRow& block) {
  std::vector<uint32_t> indexes;
  for (uint32_t i = 0; i < block.shards.size(); ++i)
    if (block.shards[i].node) indexes.push_back(i);
  return indexes;
}

// Ends the block at `length`, which the `holders` have.
Response fix_length(Tables& tables, const EntryContext& entry, BlockId id, Found found,
                    uint64_t length, const std::vector<uint32_t>& holders) {
  auto& [row, block] = found;
  const FileHandle file = block.append->file;
  count_change(tables, file, row);
  if (!changes_protected_date(tables, row, entry.wall, kAppendWriter)) row.modified = entry.wall;
  if (length == 0) {
    leave_empty(tables, entry, file, std::move(row));
    return Done{};
  }
  block.state = BlockState::kSealed;
  block.length = length;
  mark_holders(block.shards, holders);
  // Readers turn to lost replicas last. These may come back, and be needed if the few are damaged.
  if (smaller_seal_quorum(tables, block) > 0 ||
      (fixes_protection(tables) && may_end_with_lone_record(block))) {
    for (ShardRow& replica : block.shards) replica.lost = !replica.durable;
  }
  tables.put(id, block);
  row.last_append = id;
  if (row.pack) {
    leave_file(tables, entry, file, std::move(row));
    return Done{};
  }
  row.extents.back().length = length;
  store_sealed(tables, file, std::move(row));
  return Done{};
}

}  // namespace

bool needs_length_in_row(const Tables& tables, size_t replicas) {
  return append_seal_quorum(replicas) < append_quorum(replicas) &&
         has_cluster_version(tables, kAcknowledgedLengthVersion);
}

Response apply(Tables& tables, const EntryContext&, const ActivateAppend& operation) {
  TRY(found, find_block(tables, operation.file, operation.block));
  TRY_VOID(check_primary(operation.block, found.block, operation.node, operation.activation));
  AppendRow& append = *found.block.append;
  if (append.epoch != operation.epoch) {
    return fail(Code::kPrecondition, "block {} was reopened meanwhile: it is at epoch {}, not {}",
                operation.block, append.epoch, operation.epoch);
  }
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
                         .previous = previous_log(tables, append),
                         .row_owns_length = append.acknowledged.has_value()};
}

Response apply(Tables& tables, const EntryContext&, const AcknowledgeAppend& operation) {
  TRY(found, find_block(tables, operation.file, operation.block));
  TRY_VOID(check_primary(operation.block, found.block, operation.node, operation.activation));
  AppendRow& append = *found.block.append;
  if (!append.acknowledged || !append.begun) {
    return fail(Code::kPrecondition, "block {} has not begun, or its replicas own its length",
                operation.block);
  }
  TRY_VOID(check_capacity(operation.block, append, operation.length));
  if (operation.length <= *append.acknowledged) return Done{};
  append.acknowledged = operation.length;
  tables.put(operation.block, found.block);
  return Done{};
}

Response apply(Tables& tables, const EntryContext& entry, const BeginSeal& operation) {
  TRY(found, find_block(tables, operation.file, operation.block));
  if (found.block.state == BlockState::kSealed) return Done{};
  AppendRow& append = *found.block.append;
  if (!append.begun) {
    leave_empty(tables, entry, operation.file, std::move(found.row));
    return Done{};
  }
  // A recovery or an import may have lost entries that raised the length.
  if (const auto length = append.acknowledged;
      length && incarnation_of(operation.block) == tables.settings().settings.incarnation) {
    const auto holders = placed_replicas(found.block);
    return fix_length(tables, entry, operation.block, std::move(found), *length, holders);
  }
  if (found.block.state == BlockState::kAppending) {
    found.block.state = BlockState::kSealing;
    append.epoch = append.epoch.next();
    tables.put(operation.block, found.block);
  }
  // A stated quorum also tells the sealer that these replicas have no commit mark.
  const uint32_t quorum = append.acknowledged
                              ? static_cast<uint32_t>(append_seal_quorum(found.block.shards.size()))
                              : smaller_seal_quorum(tables, found.block);
  return SealBegun{.epoch = append.epoch,
                   .block = placed(operation.block, found.block, found.row.length()),
                   .ordinal = append.ordinal,
                   .capacity = append.capacity,
                   .lost = lost_replicas(found.block),
                   .quorum = quorum};
}

Response apply(Tables& tables, const EntryContext& entry, const FixAppend& operation) {
  TRY(found, find_block(tables, operation.file, operation.block));
  if (found.block.state == BlockState::kSealed) return Done{};
  TRY_VOID(check_fix(tables, found.block, operation));
  return fix_length(tables, entry, operation.block, std::move(found), operation.length,
                    operation.holders);
}

}  // namespace dogfs::metadata
