#pragma once
// LogMerge: rebuilds the log of one group from the intact records of its members' damaged logs
// (README.md, "Merging damaged logs"). An index and a term name one entry and all entries before it
// (Raft paper, section 5.3), so any member's copy of an entry will do. A value; pure.

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "core/raft/record.h"

namespace dogfs::raft {

class LogMerge {
 public:
  // Takes the records of one member in their order. `run` changes wherever records may be lost.
  void add(const RecordBody& body, uint64_t run);
  // Adds the findings of another member. kPrecondition: the two have different histories.
  Result<> absorb(const LogMerge& other);

  // The most up-to-date log that continues `snapshot` without a gap. Its term is the highest seen.
  Recovered log_after(const SnapshotMeta& snapshot) const;
  // The group's beginning at index 0. Its configuration is empty if that record is lost.
  const SnapshotMeta& bootstrap() const { return bootstrap_; }
  // The most up-to-date position that any record names, and the highest index.
  LogPosition latest() const { return latest_; }
  LogIndex highest() const { return highest_; }

 private:
  using Key = std::pair<LogIndex, Term>;
  struct Found {
    Entry entry;
    std::optional<Term> previous;  // the term of the entry before, where a member's log shows it
    std::optional<Term> presumed;  // the same, but with lost records between the two entries
  };
  struct Written {
    Term term;
    uint64_t run = 0;
  };

  void add_entry(const Entry& entry, uint64_t run);
  void add_snapshot(const SnapshotMeta& snapshot, uint64_t run);
  void note(LogPosition position);
  Key predecessor(const Found& found) const;

  std::map<Key, Found> entries_;
  std::map<LogIndex, Written> written_;  // the member's log, as far as add() has seen it
  SnapshotMeta bootstrap_;
  LogPosition latest_;
  LogIndex highest_;
  Term term_;
};

// Whether a log that ends at `a` is less up to date than a log that ends at `b`.
inline bool is_behind(LogPosition a, LogPosition b) {
  return std::pair(a.term, a.index) < std::pair(b.term, b.index);
}

}  // namespace dogfs::raft
