#include "core/namespace/snapshots/block_census.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "core/base/digest.h"
#include "core/namespace/rules/rewriting/weakening.h"
#include "core/namespace/snapshots/pruning.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

// Joins the ranges of one user that touch or overlap.
std::vector<UsedBlockRange> joined_used_ranges(std::vector<UsedBlockRange> ranges) {
  std::ranges::sort(ranges);
  std::vector<UsedBlockRange> out;
  for (const UsedBlockRange& range : ranges) {
    if (out.empty() || out.back().user != range.user ||
        out.back().offset + out.back().length < range.offset)
      out.push_back(range);
    else
      out.back().length =
          std::max(out.back().length, range.offset + range.length - out.back().offset);
  }
  return out;
}

// Reads each row once, however many of the blocks it has.
class BlockUserFinder {
 public:
  BlockUserFinder(SnapshotSource& source, const Tables& root, RowBudget& budget)
      : own_(source.own()), needs_(source, root), budget_(budget) {}

  BlockUsersAnswer find(const BlockUsersQuestion& question) {
    BlockUsersAnswer out;
    const auto [first, last] = owned_file_ids(own_.local());
    for (const auto& [extent, numbers] :
         own_.local().snapshots().old_extents_of(question.block, first, last))
      for (const SnapshotNumber number : numbers) add_old_row(question, extent, number, out);
    for (const FileHandle file : question.files)
      if (own_.local().owns(file.file)) add_present_row(question, file, out);
    budget_.spend(1 + out.ranges.size());
    out.ranges = joined_used_ranges(std::move(out.ranges));
    return out;
  }

 private:
  void add_old_row(const BlockUsersQuestion& question, const OldExtent& extent,
                   SnapshotNumber number, BlockUsersAnswer& out) {
    const auto [known, is_new] = users_.try_emplace({extent.file, number});
    std::set<SnapshotNumber>& users = known->second;
    if (is_new) users = needs_.users_of_old_row(extent.handle(), number);
    if (users.empty()) return;
    out.ranges.push_back({users.size() == 1 ? *users.begin() : UsedBlockRange::kSeveralSnapshots,
                          extent.offset, extent.length});
    out.is_demanded = out.is_demanded || *users.begin() <= question.demands_until ||
                      is_stronger_later(question, extent.handle(), number);
  }

  void add_present_row(const BlockUsersQuestion& question, FileHandle file, BlockUsersAnswer& out) {
    const auto [known, is_new] = extents_.try_emplace(file);
    if (is_new) {
      known->second = own_.file(file).value_or(FileRow()).extents;
      std::ranges::sort(known->second, {}, &Extent::block);
    }
    const auto extents =
        std::ranges::equal_range(known->second, question.block, {}, &Extent::block);
    for (const Extent& extent : extents)
      out.ranges.push_back({UsedBlockRange::kPresentFile, extent.block_offset, extent.length});
    if (!out.is_demanded && question.demands_until != 0 && !extents.empty())
      out.is_demanded = needs_.demands_present_row(file, question.demands_until);
    if (!out.is_demanded && !extents.empty())
      out.is_demanded = is_stronger_later(question, file, UINT64_MAX);
  }

  bool is_stronger_later(const BlockUsersQuestion& question, FileHandle file,
                         SnapshotNumber number) {
    return question.weakened_to && needs_.has_in_stronger_directory(
                                       file, number, question.demands_until, *question.weakened_to);
  }

  const Tables& own_;
  UnneededRowFinder needs_;
  RowBudget& budget_;
  std::map<std::pair<InodeId, SnapshotNumber>, std::set<SnapshotNumber>> users_;
  std::map<FileHandle, std::vector<Extent>> extents_;
};

}  // namespace

std::optional<uint64_t> settled_snapshots(const Tables& own, const Tables& root) {
  const auto& known = root.local().snapshots().records;
  Digest digest;
  for (const auto& [number, record] : own.local().snapshots().records) {
    const auto found = known.find(number);
    if (found == known.end() || !found->second.directory) return std::nullopt;
    digest.add(number);
  }
  return digest.value();
}

std::vector<SnapshotNumber> exports_keeping(const Tables& own, const Tables& root,
                                            const BlockRow& block) {
  const auto& records = own.local().snapshots().records;
  const auto& known = root.local().snapshots().records;
  std::vector<SnapshotNumber> exports;
  for (auto at = records.upper_bound(block.snapshots.moved_after);
       at != records.end() && at->first <= block.snapshots.moved_until; ++at) {
    const auto found = known.find(at->first);
    if (found == known.end() || !found->second.directory ||
        found->second.origin == SnapshotOrigin::kExport)
      exports.push_back(at->first);
  }
  return exports;
}

BlockUsersQuestion ask_for_block_users(const Tables& own, BlockId block, bool with_files) {
  BlockUsersQuestion question{block};
  const BlockRow row = *own.block(block);
  if (const auto& wait = row.snapshots.wait) {
    question.demands_until = wait->until;
    if (weakenings_ask_again(own)) question.weakened_to = row.converts_to;
    if (!row.shared) question.files = {wait->holder};
  } else if (!with_files) {
    return question;
  }
  for (auto file = own.first_referrer(block, {}); file;
       file = own.first_referrer(block, InodeId(file->file.value + 1)))
    question.files.push_back(*file);
  return question;
}

std::vector<BlockUsersAnswer> find_block_users(SnapshotSource& source, const Tables& root,
                                               const std::vector<BlockUsersQuestion>& questions,
                                               RowBudget budget) {
  BlockUserFinder finder(source, root, budget);
  std::vector<BlockUsersAnswer> answers;
  for (const BlockUsersQuestion& question : questions) {
    answers.push_back(finder.find(question));
    if (!budget.left()) break;
  }
  return answers;
}

SnapshotUse sum_snapshot_use(BlockId block, const BlockRow& row, BlockUsersAnswer users,
                             const std::vector<SnapshotNumber>& exports) {
  // After an import, the files and snapshots of an export use the block again.
  SnapshotUse use{.block = block,
                  .weakening = row.snapshots.wait ? row.snapshots.weakenings : 0,
                  .is_demanded = users.is_demanded || !exports.empty()};
  if (row.state != BlockState::kSealed || (!row.pack && row.held_since == 0)) return use;
  // An export cannot follow a move, so it keeps the emptied block whole.
  if (row.held_since != 0)
    for (const SnapshotNumber number : exports) users.ranges.push_back({number, 0, row.length});
  std::vector<std::tuple<uint64_t, SnapshotNumber, int>> edges;
  for (const UsedBlockRange& range : users.ranges) {
    edges.emplace_back(range.offset, range.user, 1);
    edges.emplace_back(range.offset + range.length, range.user, -1);
  }
  std::ranges::sort(edges);
  std::map<SnapshotNumber, int> open;  // each user's ranges around the present offset
  std::map<SnapshotNumber, uint64_t> exclusive;
  for (uint64_t last = 0; const auto& [offset, user, change] : edges) {
    const uint64_t bytes = offset - std::exchange(last, offset);
    if (bytes > 0 && !open.empty() && !open.contains(UsedBlockRange::kPresentFile)) {
      use.bytes += bytes;
      if (open.size() == 1) exclusive[open.begin()->first] += bytes;
    }
    open[user] += change;
    if (open[user] == 0) open.erase(user);
  }
  exclusive.erase(UsedBlockRange::kSeveralSnapshots);
  for (const auto& [snapshot, bytes] : exclusive) use.exclusive.push_back({snapshot, bytes});
  return use;
}

}  // namespace dogfs::metadata
