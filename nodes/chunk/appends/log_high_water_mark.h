#pragma once
// LogHighWaterMark: the furthest position of the metadata log that this chunk server has seen. The
// server tells it to every leader, so that a leader can detect that it runs from an old copy
// (nodes/metadata/leader/rollback_guard.h). The position is saved in the file `log-position` of
// each data directory, at most some seconds late. If that file is missing or damaged, the server
// remembers no position. Owned by the heartbeat, which runs run(); one thread.

#include <compare>
#include <cstdint>

#include "core/base/error.h"
#include "core/env/event.h"
#include "core/env/task.h"

namespace dogfs::chunk {
class Disks;
}

namespace dogfs::proto {
struct LogMark;
}

namespace dogfs::nodes {

class LogHighWaterMark {
 public:
  LogHighWaterMark(Env& env, chunk::Disks& disks) : env_(env), disks_(disks), advanced_(env) {}

  // Reads the saved position. Call it before the first heartbeat.
  Task<> load_saved();
  // Saves the position whenever it advances, until cancelled.
  Task<> run();

  void advance_mark(const proto::LogMark& mark);
  proto::LogMark furthest() const;

 private:
  struct Place {
    uint32_t incarnation = 0;
    uint64_t index = 0;
    uint64_t term = 0;
    auto operator<=>(const Place&) const = default;
  };

  Task<Result<Place>> read(size_t disk);
  Task<Result<void>> write(size_t disk, Place place);

  Env& env_;
  chunk::Disks& disks_;
  Place furthest_;
  Event advanced_;
};

}  // namespace dogfs::nodes
