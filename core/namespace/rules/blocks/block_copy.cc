#include "core/namespace/rules/blocks/block_copy.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/blocks/packs.h"
#include "core/namespace/rules/posix/inodes.h"
#include "core/namespace/rules/posix/spans.h"
#include "core/namespace/rules/tree/admission.h"
#include "core/namespace/rules/tree/pins.h"
#include "core/namespace/store/access/id_allocation.h"

namespace dogfs::metadata {
namespace {

// Whether `first` is a prefix of `all`. Ignores file offsets, which inline bytes may shift.
bool begins_with(const std::vector<Extent>& all, const std::vector<Extent>& first) {
  const auto same_bytes = [](const Extent& a, const Extent& b) {
    return a.block == b.block && a.block_offset == b.block_offset && a.length == b.length;
  };
  return std::ranges::mismatch(all, first, same_bytes).in2 == first.end();
}

// A copy takes the target policy of a running conversion, which may have passed its name already.
placement::Policy policy_of_copy_in(const Tables& tables, InodeId home, placement::Policy source) {
  if (tables.settings().settings.cluster_version < kAgingVersion) return source;
  const placement::Policy demanded = layout_in(tables, home).policy;
  if (demanded == source || demanded.is_weaker_than(source) || source.is_weaker_than(demanded))
    return source;
  for (const InodeId above : directories_from(tables, home))
    if (const auto row = tables.directory(above); row && row->conversion) return demanded;
  return source;
}

}  // namespace

Result<> check_shared_at_once(size_t blocks) {
  if (blocks <= limits::kSharedPerEntry) return {};
  return fail(Code::kTooLarge,
              "the file has {} blocks; at most {} can be joined without moving bytes, or copied "
              "below cluster version 14. "
              "Get the file and put it again instead",
              blocks, limits::kSharedPerEntry);
}

BlockCopy::BlockCopy(Tables& tables, const EntryContext& entry, FileHandle source,
                     const FileRow& row, const std::optional<CopySteps>& steps)
    : tables_(tables), entry_(entry), source_(source), row_(row), end_(row.extents.size()) {
  if (!steps) return;
  const auto upload = steps->upload ? tables.file(*steps->upload) : std::nullopt;
  if (upload && upload->lease() == LeaseKind::kCopy && upload->client == entry.client) {
    const bool fits = begins_with(row.extents, upload->extents);
    (fits ? upload_ : outdated_) = steps->upload;
    if (fits) begin_ = upload->extents.size();
  }
  end_ = std::min(end_, begin_ + std::clamp<size_t>(steps->blocks, 1, limits::kSharedPerEntry));
}

FileHandle BlockCopy::share(InodeId home, std::string_view name, const FileRow& copy) {
  if (outdated_) drop_file(tables_, entry_, slot_of(outdated_->home), *outdated_);
  const FileHandle file = upload_ ? *upload_ : allocate_file(tables_, home, name);
  for (size_t i = begin_; i < end_; ++i) share_block(tables_, row_.extents[i].block, source_, file);
  for (size_t i = begin_; i < end_; ++i) {
    note_packed(tables_, file, copy, row_.extents[i].block, true);
    note_copied(tables_, source_, row_.extents[i].block);
  }
  return file;
}

Response BlockCopy::take_step(InodeId home, std::string_view name) {
  if (!upload_ && !can_add_lease(tables_, LeaseKind::kCopy))
    return fail(Code::kUnavailable, "too many files are being written or held; try again later");
  const FileRow upload{
      .state = FileState::kUpload,
      .policy = row_.policy,
      .modified = entry_.wall,
      .client = entry_.client,
      .epoch = kCopyEpoch,
      .extents = {row_.extents.begin(), row_.extents.begin() + static_cast<ptrdiff_t>(end_)}};
  const FileHandle file = share(home, name, upload);
  tables_.put(file, upload);
  return UploadStarted{.file = file, .epoch = upload.epoch, .policy = upload.policy};
}

BlockCopy::Copied BlockCopy::finish(InodeId home, std::string_view name) {
  FileRow row = row_;
  detach_copy(tables_, row);
  row.modified = entry_.wall;
  row.policy = policy_of_copy_in(tables_, home, weakest_policy(tables_, row.policy, extents()));
  const FileHandle file = share(home, name, row);
  return {file, std::move(row)};
}

}  // namespace dogfs::metadata
