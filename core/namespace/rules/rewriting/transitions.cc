#include "core/namespace/rules/rewriting/transitions.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/base/limits.h"
#include "core/namespace/api/objects/storage_class.h"
#include "core/namespace/api/path.h"
#include "core/namespace/rules/events/key_events.h"
#include "core/namespace/rules/rewriting/marks.h"
#include "core/namespace/rules/rewriting/weakening.h"
#include "core/namespace/rules/tree/permissions.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"
#include "core/placement/class_choice.h"
#include "core/placement/placement.h"

namespace dogfs::metadata {
namespace {

constexpr size_t kExtentsOfPackedFileMax = 8;

Result<placement::Policy> policy_after_transition(const Tables& tables,
                                                  const TransitionFile& operation,
                                                  const FileRow& row) {
  if (operation.storage_class != kStandardStorageClass)
    return cold_policy(tables.map(), row.policy, operation.storage_class);
  const InodeId directory = directory_of_file(tables.unguarded(), operation.file);
  if (!tables.directory(directory))
    return fail(Code::kNotFound, "the directory of file {} was removed", operation.file.file);
  const placement::Policy policy =
      row.policy.with_class(policy_of_names(tables, directory, row).device_class());
  TRY_VOID(placement::check_fits(tables.map(), policy));
  return policy;
}

// Whether the file is small, and has bytes in a pack of another class. A recoding of that pack
// would take all its other files along.
bool is_packed_elsewhere(const Tables& tables, const FileRow& row,
                         placement::DeviceClass device_class) {
  if (row.extents.size() > kExtentsOfPackedFileMax || !row.spans().empty()) return false;
  uint64_t bytes = 0;
  for (const Extent& extent : row.extents) bytes += extent.length;
  return bytes <= limits::kPackedBytesMax &&
         std::ranges::any_of(row.extents, [&](const Extent& extent) {
           const auto block = tables.block(extent.block);
           return block && block->pack && block->unmarked_policy().device_class() != device_class;
         });
}

// The storage policy that keeps all bytes as strong as they are. Nothing while a block is still
// being written or converted, or if the class has too few servers for that policy.
std::optional<placement::Policy> policy_of_moved_bytes(const Tables& tables, const FileRow& row,
                                                       const placement::Policy& wanted) {
  placement::Policy policy = wanted;
  for (const Extent& extent : row.extents) {
    const auto block = tables.block(extent.block);
    if (!block || block->state != BlockState::kSealed || block->append || block->converts_to)
      return std::nullopt;
    policy = stronger_policy(policy, block->unmarked_policy());
  }
  policy = in_class_of(tables.map(), policy, wanted);
  return policy.device_class() == wanted.device_class() ? std::optional(policy) : std::nullopt;
}

// Finds the blocks that must not get colder, because a file that shares them is warmer.
class WarmerSharers {
 public:
  WarmerSharers(const Tables& tables, FileHandle file, placement::DeviceClass target)
      : tables_(tables), target_(target), is_warmer_{{file, false}} {}

  // A block also stays if it has more sharers than one log entry can ask.
  bool keep(BlockId id, const BlockRow& block) {
    if (!block.shared || !placement::is_slow_class(target_) ||
        block.destined_policy().device_class() != target_ ||
        block.unmarked_policy().device_class() >= target_)
      return false;
    // Each file of another metadata group costs a round of the transaction.
    const size_t most = in_transaction(tables_) ? 2 : limits::kConversionStepMax;
    for (auto file = tables_.first_referrer(id, {}); file;
         file = tables_.first_referrer(id, InodeId(file->file.value + 1))) {
      if (!is_warmer_.contains(*file)) {
        if (is_warmer_.size() > most) return true;
        is_warmer_[*file] = is_warmer(*file);
      }
      if (is_warmer_[*file]) return true;
    }
    return false;
  }

 private:
  // A file that waits for its sharers has its storage class already, and is as cold as that.
  bool is_warmer(FileHandle file) const {
    const auto row = tables_.file(file);
    if (!row || row->state != FileState::kPublished || row->pack) return false;
    const auto cold =
        cold_policy(tables_.map(), row->policy, storage_class_of(row->attributes.labels));
    return (cold ? *cold : row->policy).device_class() < target_;
  }

  const Tables& tables_;
  const placement::DeviceClass target_;
  std::map<FileHandle, bool> is_warmer_;
};

}  // namespace

void queue_packed_transition(Tables& tables, FileHandle file, const FileProgress& answer) {
  if (answer.leaves_pack_for && tables.local().owns(file.file))
    tables.store().note_transition(file, *answer.leaves_pack_for);
}

Response apply(Tables& tables, const EntryContext& entry, const TransitionFile& operation) {
  if (entry.asker != nullptr)
    return fail(Code::kDenied, "user {} is not allowed to change storage classes; use a gateway",
                shown(entry.asker->user));
  auto row = tables.file(operation.file);
  if (!row || row->state != FileState::kPublished || row->pack || row->posix.link ||
      row->changes != operation.changes)
    return fail(Code::kNotFound, "file {} was removed or changed", operation.file.file);
  TRY(policy, policy_after_transition(tables, operation, *row));
  const bool changes_class = storage_class_of(row->attributes.labels) != operation.storage_class;
  InodeAttributes attributes = row->attributes;
  erase_label(attributes.labels, LabelKind::kHeader, kStorageClassLabel);
  if (operation.storage_class != kStandardStorageClass)
    set_label(attributes.labels, LabelKind::kHeader, kStorageClassLabel, operation.storage_class);
  TRY_VOID(check_attributes(attributes, kObjectLabelBounds));

  if (is_packed_elsewhere(tables, *row, policy.device_class())) {
    const FileProgress answer{.waiting = true,
                              .leaves_pack_for = policy_of_moved_bytes(tables, *row, policy)};
    queue_packed_transition(tables, operation.file, answer);
    return answer;
  }
  MarkedRows rows = rows_marked_for_class(tables, operation.file, *row, policy.device_class(),
                                          operation.progress);
  WarmerSharers sharers(tables, operation.file, policy.device_class());
  const size_t kept = std::erase_if(
      rows.blocks, [&](const auto& marked) { return sharers.keep(marked.first, marked.second); });
  // The storage class tells the sharers that this file no longer keeps the blocks. Its storage
  // policy stays, so the next sweep tries again.
  if (kept > 0 && row->attributes != attributes) {
    row->attributes = attributes;
    rows.files[operation.file] = *row;
  }
  const bool has_arrived = rows.progress.offset == 0 && !rows.progress.waiting;
  if (has_arrived && (row->policy != policy || row->attributes != attributes)) {
    row->policy = policy;
    row->attributes = std::move(attributes);
    rows.files[operation.file] = *std::move(row);
  }
  if (const auto stored = rows.files.find(operation.file);
      operation.watched && changes_class && stored != rows.files.end() &&
      storage_class_of(stored->second.attributes.labels) == operation.storage_class)
    KeyEvents(tables, entry, *operation.watched)
        .note(ChangeKind::kTransition,
              {.dentry = {EntryKind::kFile, operation.file.file, operation.file.home},
               .row = stored->second});
  return store_marked(tables, rows);
}

}  // namespace dogfs::metadata
