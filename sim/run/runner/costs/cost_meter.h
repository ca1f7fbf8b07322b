#pragma once
// CostMeter: counts the work of the metadata servers of a cluster without TLS, from the bytes on
// the network and the entries that are committed. It changes nothing in the run. Owned by the run,
// and outlives the cluster.

#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <tuple>

#include "core/namespace/store/groups/group_rows.h"
#include "core/namespace/store/row_budget.h"
#include "core/raft/messages.h"
#include "sim/run/cluster/cluster.h"
#include "sim/run/cluster/raft_watch.h"
#include "sim/world/fabric.h"

namespace dogfs::sim {

// Totals of work since the cluster started. README.md defines each counter.
struct WorkCounts {
  uint64_t trips = 0;
  uint64_t messages = 0;
  uint64_t entries = 0;
  uint64_t transactions = 0;
  metadata::RowCounts rows;
  uint64_t chunk_bytes = 0;  // bytes between the client and chunk servers; not in the cost table
};

class CostMeter {
 public:
  // The counter to pass as MetadataNodeOptions::rows_read.
  metadata::RowCounts* rows_read() { return &counts_.rows; }
  // Starts counting. Takes over the callbacks of the simulated network and of `watch`.
  void attach(Cluster& cluster, RaftWatch& watch);
  const WorkCounts& counts() const { return counts_; }

 private:
  void sent(const Transmission& transmission);
  void count_raft(const Transmission& transmission, std::string_view frame);
  void committed(const raft::Entry& entry);

  WorkCounts counts_;
  std::set<uint32_t> metadata_hosts_;
  std::set<uint32_t> chunk_hosts_;
  std::set<metadata::TransactionId> transactions_;
  // The latest Raft round that confirms leadership for reads, by sender, receiver and group.
  std::map<std::tuple<uint32_t, uint32_t, GroupId>, raft::ReadRound> read_rounds_;
};

}  // namespace dogfs::sim
