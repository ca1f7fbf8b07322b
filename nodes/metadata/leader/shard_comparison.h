#pragma once
// Compares a page of a chunk server's shard report with the rows of the blocks in its range. Pure.
// The rows are those of the leader's applied state, which may have moved on since the server looked
// at its disks: what is found are doubts, for the server to look into, and nothing is recorded.

#include <vector>

#include "core/namespace/state_machine.h"
#include "core/namespace/store/row_budget.h"
#include "core/proto/messages.h"

namespace dogfs::proto {
struct ReportedShard;
}

namespace dogfs::nodes {

// Doubtful are shards that the server should hold, soundly, and does not name, and those that it
// names and are taken for lost. Goes on behind the reply's `checked`, for as long as the budget
// lasts. Afterwards `checked` says how far it came; 0: to the end of the page. Returns the shards
// of that part which no row seems to name.
std::vector<metadata::StrayShard> compare(const metadata::StateMachine& state,
                                          const proto::ShardReportRequest& page,
                                          metadata::RowBudget budget,
                                          proto::ShardReportReply& reply);
// Whether the reply has room for further doubts.
bool takes_more_doubts(const proto::ShardReportReply& reply);

}  // namespace dogfs::nodes
