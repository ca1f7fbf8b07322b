#pragma once
// EndlessFaults: the faults that a seed draws for a program of unknown length. They come one after
// another, with calm between them. Each ends by itself and destroys no durable byte, so a program
// that retries gets through. Owned by a ServedCluster.

#include <vector>

#include "core/base/random.h"
#include "sim/run/scenario.h"

namespace dogfs::sim {
class Injector;
class World;
}  // namespace dogfs::sim

namespace dogfs::tool {

class EndlessFaults {
 public:
  // Of the gateway. Each outage lasts longer.
  static constexpr Duration kOperationLimit = 2s;

  EndlessFaults(sim::World& world, sim::Injector& injector);
  EndlessFaults(const EndlessFaults&) = delete;
  EndlessFaults& operator=(const EndlessFaults&) = delete;

 private:
  Duration draw_time(Duration least, Duration most);
  void strike();

  sim::World& world_;
  sim::Injector& injector_;
  Random random_;
  std::vector<size_t> families_to_come_;  // each round has a fault of each family
  sim::Fault latest_;
};

}  // namespace dogfs::tool
