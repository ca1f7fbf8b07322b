#include "sim/run/runner/network/wire_meter.h"

#include <algorithm>
#include <utility>

#include "sim/world/fabric.h"

namespace dogfs::sim {

WireMeter::WireMeter(const Host& host, std::vector<Host*> afar)
    : host_(host), afar_(std::move(afar)), before_(totals()) {
  follow_starved_bytes();
}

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

// A full queue may drop one connection's retransmissions several times in a row, while TCP doubles
// its timeout. The client cannot tell that server from a dead server.
uint64_t WireMeter::follow_starved_bytes() {
  constexpr Duration kStarvedAfter = 3s;  // four timeouts
  const Instant now = host_.world().now();
  uint64_t bytes = 0;
  for (const auto& peer : host_.world().hosts()) {
    const PathTraffic in = host_.world().fabric().traffic(*peer, host_);
    const PathTraffic out = host_.world().fabric().traffic(host_, *peer);
    const Sender first{in.bytes_sent, in.starved_segments, 0, now, false, out};
    Sender& sender = senders_.try_emplace(peer->id(), first).first->second;
    if (in.bytes_arrived > sender.arrived || in.bytes_arrived == in.bytes_sent) sender.moved = now;
    sender.arrived = in.bytes_arrived;
    sender.starved |= now - sender.moved >= kStarvedAfter;
    // One connection may starve while another from the same host moves.
    sender.starved |= in.starved_segments > sender.starved_before;
    if (sender.starved) bytes += in.bytes_sent - sender.sent_before;
    // If the path to this server has starved in the transfer, bytes that never arrived are excused.
    const PathTraffic& before = sender.to_it_before;
    const uint64_t sent = out.bytes_sent - before.bytes_sent;
    if (out.starved_segments > before.starved_segments)
      bytes += sent - std::min(sent, out.bytes_arrived - before.bytes_arrived);
  }
  return bytes;
}

void WireMeter::update(WireRecord& record) {
  record.bytes_starved = follow_starved_bytes();
  const Totals now = totals();
  record.bytes_sent = now.sent - before_.sent;
  record.bytes_received = now.received - before_.received;
  record.bytes_from_afar = now.from_afar - before_.from_afar;
  record.progress.push_back({host_.world().now(), now.arrived - before_.arrived});
}

}  // namespace dogfs::sim
