#include "core/namespace/partition/path_prefetch.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "core/namespace/store/groups/holding_groups.h"

namespace dogfs::metadata {
namespace {

constexpr size_t kLevelsFetchedSingly = 6;
constexpr size_t kReadSetsOfShortTransaction = 8;  // beyond the first of each participant

bool is_long_transaction(const std::vector<ReadSet>& read_sets) {
  std::set<GroupId> participants;
  for (const ReadSet& read_set : read_sets) participants.insert(read_set.slots.group());
  return read_sets.size() > participants.size() + kReadSetsOfShortTransaction;
}

// The directory whose names or usage total the lock is to read; 0 for other locks.
InodeId directory_read_by(const WantedLock& want) {
  if (want.kind == WantedLock::Kind::kSum) return want.directory;
  const bool reads = want.kind == WantedLock::Kind::kRows || want.kind == WantedLock::Kind::kScan;
  if (!reads || want.keys.begin.size() <= sizeof(InodeId)) return {};
  const Tag tag = key::tag_of(want.keys.begin);
  return tag == Tag::kDentry || tag == Tag::kVersionId ? InodeId(key::id_of(want.keys.begin))
                                                       : InodeId();
}

void want_unlocked_rows(const RowSources& sources, Slot owner, KeyInterval keys,
                        std::vector<WantedLock>& wants) {
  if (sources.own().local().slots().contains(owner)) return;
  const RowSources::Participant* participant = sources.participant_of(owner);
  if (participant == nullptr || participant->claim.shared.around(keys.begin) == nullptr)
    wants.push_back({SlotRange::of(owner), WantedLock::Kind::kRows, std::move(keys)});
}

// The directory's name in its parent, its first entries, and its usage total.
void want_level(JointView& view, InodeId directory, const JointView::Level& level,
                std::vector<WantedLock>& wants) {
  const RowSources& sources = view.sources();
  const Slot named_in =
      slot_of_name(level.parent, view.tables().unguarded().shared(level.parent), level.name);
  for (const KeyInterval& keys : keys_of_name(level.parent, level.name))
    want_unlocked_rows(sources, named_in, keys, wants);
  want_unlocked_rows(sources, slot_of(directory), key::all_of(directory.value, Tag::kDentry),
                     wants);
  const SharedDirectory* shared = view.tables().unguarded().shared(directory);
  const SlotRange scope = shared != nullptr ? shared->scope : SlotRange::of(slot_of(directory));
  if (auto missing = catch_conflict([&] { sources.sum(directory, scope); }))
    std::ranges::move(missing->wants, std::back_inserter(wants));
}

}  // namespace

void prefetch_deep_levels(JointView& view, const std::vector<ReadSet>& read_sets,
                          std::vector<WantedLock>& wants) {
  if (wants.empty() || !is_long_transaction(read_sets)) return;
  const auto missed = view.levels().find(directory_read_by(wants.front()));
  if (missed == view.levels().end() || missed->second.depth <= kLevelsFetchedSingly) return;
  for (const auto& [directory, level] : view.levels())
    if (level.depth > kLevelsFetchedSingly) want_level(view, directory, level, wants);
}

}  // namespace dogfs::metadata
