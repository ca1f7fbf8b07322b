#pragma once
// RowSources: where a transaction finds rows: in the coordinator's tables, and in the read sets of
// the participants. For a row that neither has, it throws a Conflict that says what to lock. Lives
// within one execution.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/namespace/partition/read_set.h"
#include "core/namespace/partition/row_locks.h"

namespace dogfs::metadata {

class RowSources {
 public:
  // All read sets of one participant, merged.
  struct Participant {
    SlotRange slots;
    LogIndex since;
    LockSet claim;
    std::map<std::string_view, std::string_view> rows;
    std::map<InodeId, Use> sums;
    std::map<FileHandle, ReadSet::Facts> facts;
    mutable std::vector<KeyInterval> used;
    mutable std::set<InodeId> used_sums;
  };
  struct Found {
    std::optional<std::string_view> value;
    std::optional<std::string_view> mark;  // says which groups hold copies of the directory or file
  };

  // The first two arguments must outlive this object. `moment` applies to the rows of `own`.
  RowSources(const Tables& own, const std::vector<ReadSet>& read_sets, ReadPoint moment = {});
  bool stale() const { return moment_.stale; }

  const Tables& own() const { return own_; }
  // Null for a slot of the coordinator's group, or of a metadata group that has sent no read set.
  const Participant* participant_of(Slot slot) const;
  bool same_group(Slot one, Slot other) const;
  // The participants that overlap these slots. Slots that no known group owns go to `unknown`.
  std::vector<const Participant*> participants_overlapping(SlotRange slots,
                                                           std::vector<SlotRange>& unknown) const;
  uint64_t latest_clock() const { return clock_; }
  uint64_t latest_order() const { return order_; }

  // Finds a row and its sharing mark (key `mark`, or ""); nothing if its metadata group is unasked.
  std::optional<Found> find(const std::string& key, const std::string& mark, Slot owner,
                            bool everywhere) const;
  // The least key among `keys` in the metadata groups that overlap `slots`.
  std::optional<std::string> first_key(const KeyInterval& keys, SlotRange slots) const;
  Use sum(InodeId directory, SlotRange scope) const;
  ReadSet::Facts facts(FileHandle file) const;

  // The read sets without the rows that were read ahead and not used. The same reads still succeed.
  std::vector<ReadSet> used() const;

 private:
  const Tables& own_;
  const ReadPoint moment_;
  std::map<GroupId, Participant> participants_;
  uint64_t clock_ = 0;
  uint64_t order_ = 0;
};

}  // namespace dogfs::metadata
