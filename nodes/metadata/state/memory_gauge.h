#pragma once
// MemoryGauge: how near this metadata server, and the members of the groups that it leads, are to
// their limits of memory (README.md). Owned by the metadata node; one thread.

#include <cstdint>
#include <functional>
#include <map>

#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {

class HostedGroups;

struct MemoryReading {
  uint64_t resident_bytes = 0;
  uint64_t needed_bytes = 0;  // resident memory, minus freed memory that new rows can reuse
  uint64_t limit_bytes = 0;   // the server's memory limit; 0 if unknown
};

class MemoryGauge {
 public:
  // Registers itself with the root group. `table_bytes` sums bytes_of() over the server's groups.
  MemoryGauge(Env& env, MetadataGroup& root, HostedGroups& groups, uint64_t limit_bytes,
              std::function<uint64_t()> table_bytes);

  // A lower bound of the memory that the rows take.
  static uint64_t bytes_of(const metadata::Tables& tables);

  // Until cancelled, keeps the Raft logs within their share of the limit. Under pressure it also
  // calls `release`, if given, which returns the allocator's free memory to the system.
  Task<> reclaim(std::function<void()> release);

  MemoryReading own();
  // The member's memory use; all zeros if the member has not reported lately.
  MemoryReading of(const raft::Member& member);
  void hear(const raft::Member& member, MemoryReading reading);
  MemoryPressure pressure(const raft::Configuration& group);
  void describe(Metrics& metrics);

 private:
  struct Heard {
    MemoryReading reading;
    Instant at;
    uint64_t own_table_bytes = 0;  // the size of this server's own tables at that time
  };
  void measure();

  Env& env_;
  HostedGroups& groups_;
  const raft::Member self_;
  const uint64_t limit_bytes_;
  const std::function<uint64_t()> count_tables_;
  uint64_t table_bytes_ = 0;
  uint64_t table_bytes_peak_ = 0;
  MemoryReading own_;
  Instant next_measure_ = Instant::min();
  std::map<raft::Member, Heard> others_;
};

}  // namespace dogfs::nodes
