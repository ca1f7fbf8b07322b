#pragma once
// ChangeJournal: the keys of the rows that the latest log entries wrote. A read of several metadata
// groups asks it whether the rows that it used have changed since a given index. It is no part of
// the replicated state, and holds keys only while reads ask for them.

#include <map>
#include <string>
#include <string_view>

#include "core/base/ids.h"

namespace dogfs::metadata {

class ChangeJournal {
 public:
  // The following writes belong to the entry at `index`.
  void advance(LogIndex index);
  LogIndex now() const { return now_; }
  void note(const std::string& key);

  // Whether all writes after `since` are known. Asking makes the journal keep keys for a while.
  bool covers(LogIndex since) const;
  // any_change() and changed() require covers(since).
  bool any_change(LogIndex since) const { return last_write_ > since; }
  bool changed(std::string_view begin, std::string_view end, LogIndex since) const;

 private:
  using Writes = std::map<std::string, LogIndex, std::less<>>;

  LogIndex now_;
  LogIndex last_write_;
  LogIndex complete_after_;
  // Two generations of recent writes. When the newer is full, the older is dropped.
  Writes newer_;
  Writes older_;
  LogIndex end_of_older_;
  mutable int generations_left_ = 0;
};

}  // namespace dogfs::metadata
