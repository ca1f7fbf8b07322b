#pragma once
// DiskProbes: measures each disk of a chunk server with the same small durable write, so that the
// leader can compare disks whose loads differ. A disk is probed only after an operation took long,
// and when the leader asks; a healthy, idle disk is left alone. Owned by the Heartbeat, which runs
// run(); one thread.

#include <cstddef>
#include <deque>
#include <optional>

#include "core/base/time.h"
#include "core/env/env.h"
#include "core/env/event.h"
#include "core/env/task.h"

namespace dogfs {
class Nursery;
}
namespace dogfs::chunk {
class Disks;
}

namespace dogfs::nodes {

class DiskProbes {
 public:
  DiskProbes(Env& env, chunk::Disks& disks);

  // Runs the requested disk probes until cancelled.
  Task<> run();
  // Requests a probe of each disk that had a slow operation since the last call, or of `all` disks.
  void look(bool all);
  // The latency of the disk's last probe, or the age of the running probe if that is longer.
  // Returns nothing if no probe has succeeded lately.
  std::optional<Duration> latency(size_t disk) const;

 private:
  struct Gauge {
    explicit Gauge(Env& env) : wanted(env) {}
    Event wanted;
    std::optional<Instant> in_flight_since;
    std::optional<Duration> latency;
    Instant measured;
  };

  Task<> probe_all(Nursery& children);
  Task<> keep_probing(size_t disk);
  Task<std::optional<Duration>> probe(size_t disk);

  Env& env_;
  chunk::Disks& disks_;
  std::deque<Gauge> gauges_;  // one gauge per disk
};

}  // namespace dogfs::nodes
