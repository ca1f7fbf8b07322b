#pragma once
// Runs a read on the rows of one metadata group, as if no other group existed. A listing or a usage
// total then gives only that group's partial answer.

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/namespace/api/queries.h"
#include "core/namespace/partition/conflict.h"
#include "core/namespace/partition/row_locks.h"

namespace dogfs::metadata {

class Tables;

// Returns nothing if `work` completed and every row that it read is unchanged since `moment`.
std::optional<Conflict> read_local_rows(const Tables& tables, const ReadPoint& moment,
                                        const std::function<void()>& work);

// The metadata groups that contribute to the answer of a listing or a usage query.
struct QueryFanOut {
  SlotRange slots;
  InodeId directory;  // contains all requested entries; 0: the directory does not exist
  bool operator==(const QueryFanOut&) const = default;
};

// The names along the path of the directory that contains all keys with this prefix.
std::vector<std::string> directories_of_prefix(std::string_view prefix);
bool may_spread(const Query& query);
// Returns nothing if the query needs no partial answers from groups. Call it within
// read_in_single_group(), which may redirect the query to the group of its directory.
std::optional<QueryFanOut> fan_out_of(const Tables& tables, const Query& query);
// Whether this metadata group's partial answer is the whole answer.
bool is_answer_local(const Tables& tables, const QueryFanOut& spread);

}  // namespace dogfs::metadata
