#pragma once
// Compares a page of a chunk server's shard report with the rows of the blocks in its range. Pure.
// The rows are those of the leader's applied state, which may have moved on since the server looked
// at its disks: so differences are only suspects for the server to check, and nothing is recorded.

#include <vector>

#include "core/namespace/state_machine.h"
#include "core/namespace/store/row_budget.h"
#include "core/proto/messages.h"

namespace dogfs::proto {
struct ReportedShard;
}

namespace dogfs::nodes {

// Adds suspect shards to the reply: those that the server should hold intact but does not report,
// and those that it reports although they count as lost. Resumes after `reply.checked` and runs
// until the budget is spent. `checked` then says how far it got; 0: to the end of the page. Returns
// the compared shards that no row seems to name.
std::vector<metadata::StrayShard> compare(const metadata::StateMachine& state,
                                          const proto::ShardReportRequest& page,
                                          metadata::RowBudget budget,
                                          proto::ShardReportReply& reply);
// Whether the reply can hold more suspect shards.
bool takes_more_doubts(const proto::ShardReportReply& reply);

}  // namespace dogfs::nodes
