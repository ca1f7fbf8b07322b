#pragma once
// WireMeter: fills a WireRecord with the traffic between one host and all others, from its own
// construction on. The host outlives it.

#include <cstdint>
#include <vector>

#include "sim/check/wire.h"
#include "sim/world/host.h"

namespace dogfs::sim {

class WireMeter {
 public:
  // `afar`: the hosts whose bytes count as WireRecord::bytes_from_afar.
  WireMeter(const Host& host, std::vector<Host*> afar);

  // Brings the counts up to date, and adds a progress sample.
  void update(WireRecord& record) const;

 private:
  struct Totals {
    uint64_t sent = 0, received = 0, from_afar = 0, arrived = 0;
  };
  Totals totals() const;

  const Host& host_;
  const std::vector<Host*> afar_;
  const Totals before_;
};

}  // namespace dogfs::sim
