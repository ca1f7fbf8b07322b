#pragma once
// LogScrubber: rereads the files that a metadata server needs for its next start, and replaces
// damaged files from the server's memory (README.md, "Scrubbing"). Owned by the RaftServer; one
// thread. A repair that fails is tried again, and the status warns until a pass finds no damage.

#include <cstdint>

#include "core/base/metrics.h"
#include "core/proto/admin_messages.h"
#include "nodes/metadata/raft/hosted_groups.h"

namespace dogfs::nodes {

class LogScrubber {
 public:
  LogScrubber(Env& env, wal::Wal& log, HostedGroups& groups, proto::DamageReport& damage)
      : env_(env), log_(log), groups_(groups), damage_(damage) {}

  // Runs until cancelled. Passes are at least `pause_min` apart, and further for large files.
  Task<> run(Duration pause_min);
  void describe(Metrics& metrics) const;

 private:
  struct Pass {
    uint64_t bytes = 0;
    bool found_damage = false;
    bool skipped_files = false;
  };

  Task<> check_identity();
  Task<> check_snapshot(RaftHost& host);
  Task<> check_log();
  Task<> replace_log();
  Task<> await_snapshot(RaftHost& host);
  Task<bool> report_if_damage(Error error);

  Env& env_;
  wal::Wal& log_;
  HostedGroups& groups_;
  proto::DamageReport& damage_;
  Pass pass_;
  uint64_t passes_ = 0;
};

}  // namespace dogfs::nodes
