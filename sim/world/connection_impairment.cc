// How a Connection handles a link that is cut, loses packets or changes bytes. The link's state is
// read when data is due for delivery, so the end of a fault takes effect at once.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "sim/world/connection.h"
#include "sim/world/fabric.h"
#include "sim/world/flow.h"
#include "sim/world/link_impairment.h"
#include "sim/world/process.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

// This many later packets trigger a fast retransmit of a lost packet (RFC 5681, 3.2).
constexpr size_t kDuplicateAcks = 3;

}  // namespace

void Connection::postpone(Side to, Instant until) {
  end(to).incoming.front().arrives = until;
  fabric_.world_.after(until - fabric_.world_.now(),
                       [self = shared_from_this(), to] { self->arrive(to); });
}

bool Connection::is_held_back(Side to) {
  const End& target = end(to);
  if (target.path->blocked) {
    ++fabric_.counts_.pieces_held_back;
    return true;
  }
  if (target.path->drops_for_size(target.incoming.front().bytes.size())) {
    ++fabric_.counts_.large_packets_lost;
    return true;
  }
  return severed_ || (target.vanished && !target.process->host_powered());
}

// A packet with enough others behind it is sent again after a round trip. Otherwise, and when that
// packet is lost too, the sender's timer runs out, with backoff (RFC 6298, 5.5).
bool Connection::waits_for_retransmission(Side to) {
  End& target = end(to);
  const Path& path = *target.path;
  Piece& piece = target.incoming.front();
  const size_t packets = packets_in(piece.bytes.size());
  for (; piece.packets_passed < packets && !fabric_.loses_packet(path); ++piece.packets_passed) {
    piece.losses = 0;
    piece.stuck = {};
  }
  if (piece.packets_passed >= packets) return false;
  if (piece.stuck >= fabric_.options_.timeout) {
    ++fabric_.counts_.timeouts;
    target.incoming.clear();
    fail(other(to), asio::error::timed_out);
    return true;
  }
  size_t behind = packets - piece.packets_passed - 1 + target.incoming.size() - 1;
  if (Flow* flow = flow_to(to)) {
    behind += flow->travelling_bytes() / kPacketBytes;
    flow->note_loss();
  }
  Duration wait = fabric_.round_trip(path, *end(other(to)).path);
  if (piece.stuck > 0s || behind < kDuplicateAcks)
    wait = (wait + kRetransmitAfter) * (int64_t{1} << std::min(piece.losses++, kDoublingsMax));
  piece.stuck += wait;
  postpone(to, fabric_.world_.now() + wait);
  return true;
}

bool Connection::change_bytes(std::string& bytes, const LinkImpairment& trouble) {
  if (trouble.changed_per_million == 0) return false;
  Random& random = fabric_.random_;
  bool changed = false;
  for (size_t start = 0; start < bytes.size(); start += kPacketBytes) {
    if (!random.chance(trouble.changed_per_million, 1'000'000)) continue;
    char& byte = bytes[start + random.below(std::min(kPacketBytes, bytes.size() - start))];
    byte = static_cast<char>(static_cast<uint8_t>(byte) ^ random.between(1, UINT8_MAX));
    ++fabric_.counts_.packets_changed;
    changed = true;
  }
  return changed;
}

}  // namespace dogfs::sim
