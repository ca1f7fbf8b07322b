#include "core/namespace/rules/blocks/block_copy.h"

#include <algorithm>
#include <map>
#include <tuple>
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
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/access/id_allocation.h"

namespace dogfs::metadata {
namespace {

// A step's work is the number of extents that it releases or shares. A write into the middle of an
// extent costs one release and three shares, which the step adds to the work that it was asked for.
constexpr size_t kWorkPerLostExtent = 4;
// Across groups, the rows of a step's blocks must fit in one log entry.
constexpr size_t kCatchUpWorkMax = 256;

// Identifies an extent without its file offset, which other changes of the file may shift.
std::tuple<BlockId, uint64_t, uint64_t> block_range_of(const Extent& extent) {
  return {extent.block, extent.block_offset, extent.length};
}

bool begins_with(const std::vector<Extent>& all, const std::vector<Extent>& first) {
  return std::ranges::mismatch(all, first, {}, block_range_of, block_range_of).in2 == first.end();
}

// Returns `all` without the extents of `others`, in order. An extent may occur several times.
std::vector<Extent> without(const std::vector<Extent>& all, const std::vector<Extent>& others) {
  const auto [rest, other] = std::ranges::mismatch(all, others, {}, block_range_of, block_range_of);
  std::map<decltype(block_range_of({})), size_t> times;
  for (const Extent& extent : std::ranges::subrange(other, others.end()))
    ++times[block_range_of(extent)];
  std::vector<Extent> left;
  for (const Extent& extent : std::ranges::subrange(rest, all.end())) {
    const auto found = times.find(block_range_of(extent));
    if (found == times.end())
      left.push_back(extent);
    else if (--found->second == 0)
      times.erase(found);
  }
  return left;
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
    : tables_(tables), entry_(entry), source_(source), row_(row), shared_(row.extents) {
  if (!steps) return;
  size_t lost = 0;
  auto upload = steps->upload ? tables.file(*steps->upload) : std::nullopt;
  if (upload && upload->lease() == LeaseKind::kCopy && upload->client == entry.client) {
    const bool follows = has_cluster_version(tables, kFollowingCopiesVersion);
    if (follows) released_ = without(upload->extents, row.extents);
    lost = released_.size();
    const bool is_useful = follows ? lost < std::min(upload->extents.size(), row.extents.size())
                                   : begins_with(row.extents, upload->extents);
    (is_useful ? upload_ : outdated_) = steps->upload;
    if (is_useful) kept_ = std::move(upload->extents);
    if (!is_useful) released_.clear();  // the whole upload is dropped
  }
  shared_ = without(row.extents, kept_);
  const size_t asked = std::clamp<size_t>(steps->blocks, 1, limits::kSharedPerEntry);
  const size_t work = std::min(asked + kWorkPerLostExtent * lost, std::max(asked, kCatchUpWorkMax));
  is_last_step_ = released_.size() + shared_.size() <= work;
  // Releases come first, so the upload never has more extents than a file may have.
  released_.resize(std::min(released_.size(), work));
  shared_.resize(std::min(shared_.size(), work - released_.size()));
  kept_ = without(kept_, released_);
}

FileHandle BlockCopy::share(InodeId home, std::string_view name, const FileRow& copy) {
  if (outdated_) drop_file(tables_, entry_, slot_of(outdated_->home), *outdated_);
  const FileHandle file = upload_ ? *upload_ : allocate_file(tables_, home, name);
  for (const Extent& extent : shared_) share_block(tables_, extent.block, source_, file);
  for (const Extent& extent : shared_) {
    note_packed(tables_, file, copy, extent.block, true);
    note_copied(tables_, source_, extent.block);
  }
  if (released_.empty()) return file;
  release_extents(tables_, entry_, file.file, released_, ReferredBlocks(copy.extents),
                  Waste::kRemoved);
  for (const Extent& extent : released_) note_packed(tables_, file, copy, extent.block);
  return file;
}

Response BlockCopy::take_step(InodeId home, std::string_view name) {
  if (!upload_ && !can_add_lease(tables_, LeaseKind::kCopy))
    return fail(Code::kUnavailable, "too many files are being written or held; try again later");
  FileRow upload{.state = FileState::kUpload,
                 .policy = row_.policy,
                 .modified = entry_.wall,
                 .client = entry_.client,
                 .epoch = kCopyEpoch,
                 .extents = kept_};
  // The upload only holds the blocks, so their order does not matter.
  upload.extents.insert(upload.extents.end(), shared_.begin(), shared_.end());
  for (uint64_t offset = 0; Extent & extent : upload.extents)
    extent.file_offset = std::exchange(offset, offset + extent.length);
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
