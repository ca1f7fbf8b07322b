#include "nodes/metadata/raft/log_budget.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace dogfs::nodes {

uint64_t bytes_of_logs(const HostedGroups& groups) {
  uint64_t bytes = 0;
  for (const RaftHost* host : groups.hosts()) bytes += host->core().log().bytes();
  return bytes;
}

void keep_logs_within(HostedGroups& groups, uint64_t budget_bytes) {
  uint64_t bytes = bytes_of_logs(groups);
  if (bytes <= budget_bytes || !groups.root().started()) return;
  std::vector<RaftHost*> hosts = groups.hosts();
  std::ranges::sort(hosts, std::greater(), [](const RaftHost* host) {
    return std::pair(host->core().log().bytes(), host->core().options().group);
  });
  // If every log is shortened, they keep half of the budget at most.
  const uint64_t kept_bytes = budget_bytes / 4 / hosts.size();
  for (RaftHost* host : hosts) {
    if (bytes <= budget_bytes / 4 * 3) return;
    bytes -= std::min<uint64_t>(bytes, host->core().log().bytes());
    host->shorten_log(kept_bytes);
    // A log that cannot shrink now must not spare the shorter logs.
    const bool shrinks = host->owes_snapshot() && !host->state().unconfirmed_split();
    bytes += shrinks ? kept_bytes : host->core().log().bytes();
  }
}

}  // namespace dogfs::nodes
