#include "core/raft/log_merge.h"

#include <algorithm>
#include <iterator>
#include <set>

namespace dogfs::raft {

void LogMerge::add(const RecordBody& body, uint64_t run) {
  if (const auto* state = std::get_if<HardState>(&body)) term_ = std::max(term_, state->term);
  if (const auto* snapshot = std::get_if<SnapshotMeta>(&body)) add_snapshot(*snapshot, run);
  if (const auto* entries = std::get_if<std::vector<Entry>>(&body))
    for (const Entry& entry : *entries) add_entry(entry, run);
}

void LogMerge::note(LogPosition position) {
  if (is_behind(latest_, position)) latest_ = position;
  highest_ = std::max(highest_, position.index);
  term_ = std::max(term_, position.term);
}

void LogMerge::add_entry(const Entry& entry, uint64_t run) {
  note(entry.position());
  Found& found = entries_[{entry.index, entry.term}];
  found.entry = entry;
  if (!entry.index.prev()) found.previous = Term();
  if (const auto before = written_.find(entry.index.prev()); before != written_.end()) {
    if (before->second.run == run)
      found.previous = before->second.term;
    else if (std::next(before) == written_.end())
      found.presumed = before->second.term;
  }
  written_.erase(written_.upper_bound(entry.index), written_.end());
  written_[entry.index] = {entry.term, run};
}

// The entries that follow a snapshot may be older records than the snapshot's.
void LogMerge::add_snapshot(const SnapshotMeta& snapshot, uint64_t run) {
  const auto [index, term] = snapshot.last;
  note(snapshot.last);
  if (!index) bootstrap_ = snapshot;
  if (const auto next = written_.find(index.next()); next != written_.end()) {
    const auto found = entries_.find({next->first, next->second.term});
    if (found != entries_.end()) found->second.presumed = term;
  }
  written_[index] = {term, run};
}

Result<> LogMerge::absorb(const LogMerge& other) {
  for (const auto& [key, theirs] : other.entries_) {
    Found& own = entries_.try_emplace(key, theirs).first->second;
    if (own.entry != theirs.entry)
      return fail(Code::kPrecondition, "the logs differ in entry {} of term {}", key.first,
                  key.second);
    if (!own.previous) own.previous = theirs.previous;
    if (!own.presumed) own.presumed = theirs.presumed;
  }
  if (bootstrap_.configuration.empty()) bootstrap_ = other.bootstrap_;
  note(other.latest_);
  highest_ = std::max(highest_, other.highest_);
  term_ = std::max(term_, other.term_);
  return {};
}

// Within a term, one leader wrote both entries. Only the first entry of a term, a no-op, needs a
// member's log to name its predecessor. If that is unknown, the key names no entry.
LogMerge::Key LogMerge::predecessor(const Found& found) const {
  const LogIndex index = found.entry.index.prev();
  if (found.previous) return {index, *found.previous};
  const Key same_term{index, found.entry.term};
  if (found.entry.kind != EntryKind::kNoop || !found.presumed || *found.presumed > found.entry.term)
    return same_term;
  const bool has_rival =
      std::any_of(entries_.lower_bound({index, Term()}), entries_.upper_bound(same_term),
                  [&](const auto& other) { return other.first.second != *found.presumed; });
  return has_rival ? same_term : Key{index, *found.presumed};
}

Recovered LogMerge::log_after(const SnapshotMeta& snapshot) const {
  const Key base{snapshot.last.index, snapshot.last.term};
  std::set<Key> connected{base};
  LogPosition last = snapshot.last;
  for (const auto& [key, found] : entries_) {
    if (!connected.contains(predecessor(found))) continue;
    connected.insert(key);
    if (is_behind(last, found.entry.position())) last = found.entry.position();
  }
  Recovered log{{std::max(term_, last.term), Member()}, snapshot, {}};
  for (Key key{last.index, last.term}; key != base; key = predecessor(entries_.at(key)))
    log.entries.push_back(entries_.at(key).entry);
  std::ranges::reverse(log.entries);
  return log;
}

}  // namespace dogfs::raft
