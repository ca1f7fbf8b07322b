#pragma once
// SpacePressure: what a group's leader loops share about a shortage of disk space: the writers that
// wait, and the rewriter's moves. It is not replicated. Owned by the MetadataGroup; one thread.

#include <cstdint>
#include <map>
#include <optional>

#include "core/base/ids.h"
#include "core/base/time.h"

namespace dogfs::nodes {

class SpacePressure {
 public:
  // A writer waits for `bytes` on this chunk server. That is forgotten unless it is repeated.
  void note_waiting_writer(NodeId server, uint64_t bytes, Instant now) {
    if (bytes == 0 || bytes < wanted_bytes(server, now)) return;
    writers_wait_until_ = now + kDemandLasts;
    demands_[server] = {bytes, writers_wait_until_};
  }
  // The most that a writer waits for on this server; 0 if no writer waits.
  uint64_t wanted_bytes(NodeId server, Instant now) const {
    const auto found = demands_.find(server);
    return found != demands_.end() && now < found->second.until ? found->second.bytes : 0;
  }
  bool has_waiting_writers(Instant now) const { return now < writers_wait_until_; }

  void note_compaction(Instant now) { compacts_until_ = now + kCompactionGapMax; }
  bool is_compacting(Instant now) const { return now < compacts_until_; }

  // When the oldest running move began. Blocks that were reserved since may still be written.
  void set_oldest_move(std::optional<Instant> begun) { oldest_move_ = begun; }
  std::optional<Instant> oldest_move() const { return oldest_move_; }

 private:
  static constexpr Duration kDemandLasts = 2s;
  // On full disks, a move has to wait until the sources of the move before it are deleted.
  static constexpr Duration kCompactionGapMax = 5s;

  struct Demand {
    uint64_t bytes = 0;
    Instant until;
  };
  std::map<NodeId, Demand> demands_;
  Instant writers_wait_until_ = Instant::min();
  Instant compacts_until_ = Instant::min();
  std::optional<Instant> oldest_move_;
};

}  // namespace dogfs::nodes
