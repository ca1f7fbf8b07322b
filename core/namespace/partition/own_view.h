#pragma once
// Runs a read on what one group holds, as if no other group existed. A listing then gives the
// group's share of a page, and a sum gives the group's part.

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/namespace/api/queries.h"
#include "core/namespace/partition/hindrance.h"
#include "core/namespace/partition/row_locks.h"

namespace dogfs::metadata {

class Tables;

// Nothing: `work` completed, and all that it read is as it was at the moment.
std::optional<Hindrance> read_own(const Tables& tables, const Moment& moment,
                                  const std::function<void()>& work);

// The groups that have shares of the answer to a listing or a sum.
struct Spread {
  SlotRange slots;
  InodeId directory;  // all that is asked for lies below it; 0: it does not exist
  bool operator==(const Spread&) const = default;
};

// The names of the directories in which all keys with this prefix lie.
std::vector<std::string> directories_of_prefix(std::string_view prefix);
bool may_spread(const Query& query);
// Nothing: the query is not answered from shares. Run it within read_alone(), which may refer it to
// the group of its directory.
std::optional<Spread> spread_of(const Tables& tables, const Query& query);
// Whether this group's share is the whole answer.
bool is_all_here(const Tables& tables, const Spread& spread);

}  // namespace dogfs::metadata
