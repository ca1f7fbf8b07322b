#pragma once
// EndlessFaults: the faults that a seed generates for a program of unknown length. Each fault is
// aimed at a request, and the first fault at one of the first three requests. A fault ends by
// itself and destroys no durable byte. At least one request succeeds before the next fault, so a
// program that retries makes progress. Owned by a ServedCluster.

#include <map>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {
struct FinishedRequest;
class Injector;
class World;
}  // namespace dogfs::sim

namespace dogfs::tool {

class EndlessFaults {
 public:
  // The gateway's operation timeout. Every injected outage lasts longer.
  static constexpr Duration kOperationLimit = 2s;

  EndlessFaults(sim::World& world, sim::Injector& injector);
  EndlessFaults(const EndlessFaults&) = delete;
  EndlessFaults& operator=(const EndlessFaults&) = delete;

  void before_request(const std::string& method);
  void after_request(const sim::FinishedRequest& request);

 private:
  Duration generate_time(Duration least, Duration most);
  size_t next_family();

  sim::World& world_;
  sim::Injector& injector_;
  Random random_;
  std::vector<size_t> families_to_come_;  // the fault categories not yet used in this round
  std::map<std::string, Duration> fastest_by_method_;
  uint64_t faults_ = 0;
  uint64_t successes_until_fault_ = 0;
  sim::Fault latest_;
  Instant latest_ends_ = {};
};

}  // namespace dogfs::tool
