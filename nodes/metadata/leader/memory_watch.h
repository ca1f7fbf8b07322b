#pragma once
// MemoryWatch: asks the members of the groups that this server leads for their use of memory, and
// tells the MemoryGauge. Their answers also say whether they are overloaded or damaged, or their
// disks hang. Owned by the metadata node; one thread.

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "core/proto/admin_messages.h"
#include "nodes/metadata/raft/raft_peers.h"
#include "nodes/metadata/state/memory_gauge.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::rpc {
class Client;
}

namespace dogfs::nodes {

class MemoryWatch {
 public:
  MemoryWatch(Env& env, MemoryGauge& gauge, RaftPeers& peers, rpc::Client& client)
      : env_(env), gauge_(gauge), peers_(peers), client_(client) {}

  // Polls the members' use of memory until cancelled, unless this server has no limit.
  Task<> run(std::function<std::vector<MetadataGroup*>()> led);

  MemoryReading own() const { return gauge_.own(); }
  // Zeros for a member that has not answered lately, or whose build does not report.
  MemoryReading of(const raft::Member& member) const { return gauge_.of(member); }
  // Whether another member reported overload in its last answer.
  bool is_overloaded(const raft::Member& member) const;
  // Whether another member's disk hung at its last answer.
  bool has_hung_disk(const raft::Member& member) const;
  // The damage that another member reported in its last answer.
  std::optional<proto::DamageReport> damage_of(const raft::Member& member) const;

 private:
  struct Asked {
    Instant again_at = Instant::min();
    bool overloaded = false;
    bool disk_hangs = false;
    std::optional<proto::DamageReport> damage = {};
  };
  Task<> ask(raft::Member member);

  Env& env_;
  MemoryGauge& gauge_;
  RaftPeers& peers_;
  rpc::Client& client_;
  std::map<raft::Member, Asked> others_;
};

}  // namespace dogfs::nodes
