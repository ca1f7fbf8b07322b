#pragma once
// WireMeter: fills a WireRecord with the traffic between one host and all others, from its own
// construction on. The host outlives it.

#include <cstdint>
#include <map>
#include <vector>

#include "core/base/time.h"
#include "sim/check/wire.h"
#include "sim/world/host.h"
#include "sim/world/path.h"

namespace dogfs::sim {

class WireMeter {
 public:
  // `afar`: the hosts whose bytes count as WireRecord::bytes_from_afar.
  WireMeter(const Host& host, std::vector<Host*> afar);

  // Brings the counts up to date, and adds a progress sample.
  void update(WireRecord& record);

 private:
  struct Totals {
    uint64_t sent = 0, received = 0, from_afar = 0, arrived = 0;
  };
  struct Sender {
    uint64_t sent_before = 0, starved_before = 0, arrived = 0;
    Instant moved;  // when its bytes last arrived, or none were in flight
    bool starved = false;
    PathTraffic to_it_before;
  };
  Totals totals() const;
  uint64_t follow_starved_bytes();

  const Host& host_;
  const std::vector<Host*> afar_;
  const Totals before_;
  std::map<uint32_t, Sender> senders_;  // by host id
};

}  // namespace dogfs::sim
