#pragma once
// Whether the locks of transactions allow an access to a metadata group's rows. Each `require_`
// function throws a Conflict if they do not.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/namespace/store/groups/group_rows.h"

namespace dogfs::metadata {

class Tables;

void require_readable(const Tables& tables, std::string_view begin, std::string_view end);
void require_readable(const Tables& tables, const std::string& key);
void require_writable(const Tables& tables, const std::vector<KeyInterval>& keys);
void require_sum_readable(const Tables& tables, InodeId directory);
bool is_sum_locked(const Tables& tables, InodeId directory);

// The point in time whose state a read must return.
struct ReadPoint {
  // An index that the metadata group had applied before the read point, so rows unchanged since
  // this index are valid for the read. Absent: read the current state.
  std::optional<LogIndex> since = {};
  bool stale = false;  // a stale read: accepts any state and ignores locks
};

// These checks are like require_readable(), and also throw if the data changed after `moment`.
void require_covered(const Tables& tables, const ReadPoint& moment);
void require_steady(const Tables& tables, const ReadPoint& moment, std::string_view begin,
                    std::string_view end);
void require_steady(const Tables& tables, const ReadPoint& moment, const std::string& key);
void require_steady_sum(const Tables& tables, const ReadPoint& moment, InodeId directory);
void require_steady_holding(const Tables& tables, const ReadPoint& moment, InodeId directory);

// The keys that a writer of this row locks. `row` is its old or its new value. The versions of a
// name, and the referrers of a block, are locked as a whole: their keys hold numbers that the
// writer knows only in its log entry.
std::vector<KeyInterval> keys_to_lock(const std::string& key, std::optional<std::string_view> row);

}  // namespace dogfs::metadata
