#include "core/rpc/progress/peer_detector.h"

#include <algorithm>
#include <utility>

namespace dogfs::rpc {
namespace {

// A proxy answers TCP's handshake itself. If both the hello and the first ping take this much
// longer, the server is behind a proxy.
constexpr Duration kProxyDetourMin = 10ms;

// A rate outlasts the stall that it explains.
uint64_t remembered_rate(uint64_t rate, Duration age) {
  return age <= std::max(kPeerMemory, stall_allowance(rate)) ? rate : 0;
}

}  // namespace

// A slow handler alone does not make its server silent, because pings are answered meanwhile.
PeerState PeerDetector::state(Instant now) const {
  if (!inflow_) return PeerState::kDead;
  if (missed_after_ != heard()) return PeerState::kAlive;
  const Wait for_ping{.limit = ping_every_ + waits::kOpinion};
  return now - heard() >= for_ping.over(round_trips_.recent(), explained_silence())
             ? PeerState::kSilent
             : PeerState::kAlive;
}

Duration PeerDetector::wait(Wait wanted, Instant now) const {
  return wanted.over(likely_round_trip(now));
}

Duration PeerDetector::wait_of_call(Wait wanted, Instant begun, bool costly, Instant now) const {
  const Duration round_trip = likely_round_trip(now);
  Duration stall = stall_since(begun);
  // On a congested link, also allow for stalls at its rate: this connection's own may mislead.
  if (costly && own_->congested > begun && round_trip >= kWideAreaRoundTrip)
    stall = std::max(stall, stall_allowance(own_->rate));
  return wanted.over(round_trip, stall);
}

Duration PeerDetector::likely_round_trip(Instant now) const {
  if (remembers_round_trip(now)) return round_trips_.recent();
  const Duration age = now - std::max(own_->measured, own_->congested);
  return is_remembered(own_->round_trip, age) ? own_->round_trip : Duration();
}

Instant PeerDetector::link_last_full() const {
  return round_trips_.recent() >= kWideAreaRoundTrip ? own_->congested : Instant::min();
}

LinkEstimate PeerDetector::estimate(Instant now) const {
  LinkEstimate link = link_;
  if (remembers_round_trip(now)) {
    link.round_trip = round_trips_.recent();
    link.round_trip_min = round_trips_.least();
  }
  link.local &= round_trips_.least() < kProxyDetourMin;
  // On a full link this connection waits for others, and its rate is compared with theirs.
  const Instant streamed = inflow_ ? inflow_->streamed() : Instant();
  const Duration idle = now - std::max({long_frames_at_, streamed, link_last_full()});
  link.send_rate = remembered_rate(link_.send_rate, idle);
  link.receive_rate = remembered_rate(link_.receive_rate, idle);
  link.slow_answer = slow_answer(now);
  if (!inflow_) return link;
  link.heard = inflow_->heard();
  link.received_bytes += inflow_->bytes();
  if (const uint64_t rate = inflow_->rate()) link.receive_rate = remembered_rate(rate, idle);
  return link;
}

// While bytes arrive, pings correct the round trip, or wait behind those bytes.
bool PeerDetector::remembers_round_trip(Instant now) const {
  if (round_trips_.recent() == Duration()) return false;
  return is_remembered(round_trips_.recent(),
                       now - std::max(round_trip_at_, heard()) - explained_silence());
}

Duration PeerDetector::slow_answer(Instant now) const {
  return is_remembered(link_.slow_answer, now - slow_answer_at_) ? link_.slow_answer : Duration();
}

Duration PeerDetector::stall_since(Instant begun) const {
  const Instant lately = begun - ping_every_;
  return std::max(stall_allowance(link_.delivered > lately ? link_.send_rate : 0),
                  stall_allowance(link_.congested > lately ? link_.receive_rate : 0));
}

// Other connections that fill the link can starve this connection.
Duration PeerDetector::explained_silence() const {
  if (!inflow_) return {};
  const Duration starved = std::min(std::max(link_last_full(), heard()) - heard(), waits::kStall);
  return std::max(starved, stall_since(heard()));
}

void PeerDetector::add_round_trip(Duration took, Instant now) {
  round_trips_.add(took, now);
  round_trip_at_ = now;
}

void PeerDetector::reached(Duration took, bool local, Instant now) {
  add_round_trip(took, now);
  own_->round_trip = round_trips_.recent();
  own_->measured = now;
  link_.local = local;
}

void PeerDetector::connected(std::shared_ptr<const InboundMeter> inflow, Instant now) {
  inflow_ = std::move(inflow);
  link_.connected = now;
}

void PeerDetector::disconnected() {
  if (!inflow_) return;
  link_.heard = inflow_->heard();
  link_.received_bytes += inflow_->bytes();
  if (const uint64_t rate = inflow_->rate()) link_.receive_rate = rate;
  long_frames_at_ = std::max(long_frames_at_, inflow_->streamed());
  inflow_.reset();
}

void PeerDetector::ping_answered(Instant pinged, Instant now) {
  const Duration took = now - pinged;
  // A ping that waited behind this connection's own frames says nothing of the network.
  const bool was_queued = std::max(link_.delivered, link_.congested) > pinged;
  if (pinged < link_.connected + 2 * ping_every_) {
    add_round_trip(took, now);
    const Duration whole_way = round_trips_.recent();
    if (whole_way > 2 * round_trips_.least() + kProxyDetourMin) round_trips_ = {};
    add_round_trip(whole_way, now);
  } else if (!was_queued || took < round_trips_.recent()) {
    add_round_trip(took, now);
  }
  own_->round_trip = round_trips_.recent();
  own_->measured = now;
}

// Each pong repeats the peer's last measurement, however old that is.
void PeerDetector::send_rate_reported(uint64_t rate, Instant now) {
  if (std::exchange(link_.send_rate, rate) != rate) long_frames_at_ = now;
}

void PeerDetector::sending(Instant now) {
  own_->congested = link_.delivered = long_frames_at_ = now;
  own_->rate = link_.send_rate;
}

void PeerDetector::receiving(Instant now) {
  own_->congested = link_.congested = now;
  own_->rate = link_.receive_rate = inflow_->rate();
}

// Bytes that were on their way when the call began do not show that the connection still works.
void PeerDetector::abandoned(Instant moved) {
  if (inflow_ && heard() <= moved + round_trips_.recent()) missed_after_ = heard();
}

void PeerDetector::answer_took(Duration took, Instant now) {
  const Duration fading = slow_answer(now) * 7 / 8;
  if (took >= fading) slow_answer_at_ = now;
  link_.slow_answer = std::max(fading, took);
}

}  // namespace dogfs::rpc
