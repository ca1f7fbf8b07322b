#pragma once
// FaultEncounters: counts how many requests of a program met each fault. A request meets a fault if
// the fault is active at some moment while the request is in flight. Owned by a ServedCluster.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/base/time.h"

namespace dogfs::sim {
struct FinishedRequest;
}

namespace dogfs::tool {

struct FaultEncounter {
  std::string fault;
  uint64_t requests = 0;
  uint64_t failed = 0;  // how many of `requests` failed
};

class FaultEncounters {
 public:
  // Faults with the same name are counted together, and may overlap.
  void begin(const std::string& fault) { ++faults_[fault].active; }
  void end(const std::string& fault, Instant now);
  // Counts a request for each fault that overlapped it. Call it when the request ends.
  void count(const sim::FinishedRequest& request);

  bool has_begun(const std::string& fault) const { return faults_.contains(fault); }
  // The faults that at least one request met, lost replies included.
  std::vector<FaultEncounter> met() const;

 private:
  struct Counts {
    uint32_t active = 0;
    Instant ended = {};
    uint64_t requests = 0;
    uint64_t failed = 0;
  };

  std::map<std::string, Counts> faults_;
  uint64_t lost_replies_ = 0;
};

}  // namespace dogfs::tool
