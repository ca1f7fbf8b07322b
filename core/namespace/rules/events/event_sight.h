#pragma once
// Which events a user may see by modes and ACLs: only those whose names a listing would show, both
// today and when the event happened. The directories of then may be gone, or may have been replaced
// by others of the same name, so each event keeps their rights.

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/namespace/api/commands.h"
#include "core/namespace/store/indexes/event_index.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// The rights to store with an event of `key`. Nothing if they are too many to store.
std::optional<PathRights> rights_on_path(const Tables& tables, InodeId bucket,
                                         std::string_view key);

// Judges the events of one page. A watcher has named the directories of the prefix, and so need
// only enter those. Valid inside one read.
class EventSight {
 public:
  EventSight(const Tables& tables, const Asker* asker, InodeId bucket, std::string prefix);

  // Whether today's rights let the asker list the watched directory, if it exists.
  bool may_list_prefix();
  // kInDoubt: a directory on the path is gone, and the event does not have its rights.
  enum class Verdict : uint8_t { kShown, kHidden, kInDoubt };
  Verdict judge(std::string_view key, const std::optional<PathRights>& then);
  // Whether the page should end, because each row of another metadata group costs a round of calls.
  bool has_read_enough() const;

 private:
  struct Step {
    InodeId directory;  // 0: there is none
    bool is_open = true;
  };
  bool admits(const InodeAttributes& directory, size_t depth) const;
  Step step_into(InodeId parent, const std::string& name, size_t depth);
  Verdict walk(const std::vector<std::string>& directories);

  const Tables& tables_;
  const Asker* const asker_;  // null if nothing is hidden from the asker
  const InodeId bucket_;
  std::vector<std::string> watched_;  // the directories of the prefix
  std::map<std::pair<InodeId, std::string>, Step> steps_;
  size_t foreign_steps_ = 0;
};

}  // namespace dogfs::metadata
