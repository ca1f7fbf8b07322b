#include "sim/run/runner/network/wire_meter.h"

#include <utility>

#include "sim/world/fabric.h"

namespace dogfs::sim {

WireMeter::WireMeter(const Host& host, std::vector<Host*> afar)
    : host_(host), afar_(std::move(afar)), before_(totals()) {}

WireMeter::Totals WireMeter::totals() const {
  Fabric& fabric = host_.world().fabric();
  Totals sum;
  for (const auto& peer : host_.world().hosts()) {
    if (peer.get() == &host_) continue;
    const PathTraffic out = fabric.traffic(host_, *peer);
    const PathTraffic in = fabric.traffic(*peer, host_);
    sum.sent += out.bytes_sent;
    sum.received += in.bytes_sent;
    sum.arrived += out.bytes_arrived + in.bytes_arrived;
  }
  for (const Host* peer : afar_) sum.from_afar += fabric.traffic(*peer, host_).bytes_sent;
  return sum;
}

void WireMeter::update(WireRecord& record) const {
  const Totals now = totals();
  record.bytes_sent = now.sent - before_.sent;
  record.bytes_received = now.received - before_.received;
  record.bytes_from_afar = now.from_afar - before_.from_afar;
  record.progress.push_back({host_.world().now(), now.arrived - before_.arrived});
}

}  // namespace dogfs::sim
