#pragma once
// GroupContext: this server's part in one metadata group, without the group's rows: who leads, what
// time it is, and how much room is left. A MetadataGroup is one. Code that gets only this class can
// read rows and propose changes only through a CurrentState. One thread.

#include <optional>

#include "nodes/metadata/raft/raft_host.h"
#include "nodes/metadata/state/metadata_state.h"
#include "nodes/metadata/state/space_pressure.h"

namespace dogfs::nodes {

class ClusterClock;
class MemoryGauge;

// Of the member of a group that is nearest to its limit.
enum class MemoryPressure : uint8_t {
  kNone,
  kHigh,  // small files are stored on chunk servers, and inline files are moved there
  kFull,  // clients can only read and remove
};

class GroupContext {
 public:
  GroupContext(const GroupContext&) = delete;
  GroupContext& operator=(const GroupContext&) = delete;

  GroupId id() const { return host_.core().options().group; }
  RaftHost& host() { return host_; }
  // For one stretch of background work; take a new budget after each wait.
  metadata::RowBudget budget() const { return state_.budget(); }

  bool leading() const { return host_.leading(); }
  Term term() const { return host_.core().term(); }
  // Still the leader that it was: what was seen as that leader may be acted on.
  bool leads(Term term) const { return leading() && this->term() == term; }
  // Waits until this server leads.
  Task<> leadership();

  // --- Time and memory (README.md) ---

  // All groups of a server share these. Null: the machine's own clock counts, or no limit does.
  struct Gauges {
    ClusterClock* clock = nullptr;
    MemoryGauge* memory = nullptr;
  };
  Gauges& gauges() { return gauges_; }
  // The date of a log entry that is proposed now: ClusterTime::stamp.
  WallTime time() const;
  // ClusterTime::trusted. Nothing while other servers are being asked.
  std::optional<WallTime> trusted_time() const;
  MemoryPressure memory_pressure() const;
  SpacePressure& space_pressure() { return space_pressure_; }

 protected:
  GroupContext(Env& env, RaftHost& host, MetadataState& state)
      : env_(env), host_(host), state_(state) {}
  ~GroupContext() = default;

  Env& env_;
  RaftHost& host_;
  MetadataState& state_;

 private:
  Gauges gauges_;
  SpacePressure space_pressure_;
};

}  // namespace dogfs::nodes
