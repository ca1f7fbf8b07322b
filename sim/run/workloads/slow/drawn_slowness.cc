#include "sim/run/workloads/slow/drawn_slowness.h"

#include <chrono>
#include <cstdint>

namespace dogfs::sim {

// One run in eight has a very slow disk, one a server with slow links, and one slow links for all.
void draw_slowness(Random random, Scenario& scenario) {
  const uint64_t kind = random.below(8);
  if (kind > 2) return;
  Fault fault;
  fault.kind = kind == 0 ? FaultKind::kDiskSlow : FaultKind::kClog;
  fault.victim = kind == 2 ? "chunk:all" : "chunk:any";
  fault.at = std::chrono::milliseconds(random.between(2000, kind == 2 ? 5000 : 25'000));
  fault.duration = std::chrono::milliseconds(random.between(7000, 11'000));
  fault.amount = kind == 2 ? random.between(60, 90) : random.between(300, kind == 0 ? 1000 : 450);
  scenario.faults.push_back(fault);
}

}  // namespace dogfs::sim
