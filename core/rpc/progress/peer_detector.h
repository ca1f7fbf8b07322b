#pragma once
// PeerDetector: all that a client knows of the timing of one peer. It says whether the peer is
// alive, silent or dead, and how long to wait for it (README.md, "The peer detector"). Its memory
// ends, and its waits have a ceiling (peer_wait.h). Pure; owned by a Channel, which reports what
// happens on its connections.

#include <cstdint>
#include <memory>

#include "core/base/time.h"
#include "core/rpc/link_estimate.h"
#include "core/rpc/own_link.h"
#include "core/rpc/progress/inbound_meter.h"
#include "core/rpc/progress/peer_wait.h"
#include "core/rpc/progress/round_trips.h"

namespace dogfs::rpc {

class PeerDetector {
 public:
  // `own` is shared by the detectors of one Client, and outlives them.
  PeerDetector(LinkLoad& own, Duration ping_every) : own_(&own), ping_every_(ping_every) {}

  PeerState state(Instant now) const;
  Duration wait(Wait wanted, Instant now) const;
  // For a call that began at `begun`: also allows for the stalls of a congested link. A call that
  // is `costly` to repeat also allows for congestion of the client's other connections.
  Duration wait_of_call(Wait wanted, Instant begun, bool costly, Instant now) const;
  // The peer's round trip, or else the latest of any peer. Zero if neither is remembered.
  Duration likely_round_trip(Instant now) const;
  // When this machine's wide-area link was last full, whichever connection filled it.
  Instant link_last_full() const;
  LinkEstimate estimate(Instant now) const;

  // TCP's handshake has ended.
  void reached(Duration took, bool local, Instant now);
  void greeted(Duration took, Instant now) { add_round_trip(took, now); }
  void connected(std::shared_ptr<const InboundMeter> inflow, Instant now);
  void disconnected();
  void ping_answered(Instant pinged, Instant now);
  void send_rate_reported(uint64_t rate, Instant now);
  // The peer reports that long frames from this side keep arriving.
  void sending(Instant now);
  // The peer reports that it is receiving a call's bytes from another server.
  void delivered(Instant now) { link_.delivered = now; }
  // Long frames from the peer have kept the connection busy. Precondition: connected.
  void receiving(Instant now);
  // A caller has stopped waiting for a call that last made progress at `moved`.
  void abandoned(Instant moved);
  void answer_took(Duration took, Instant now);

 private:
  void add_round_trip(Duration took, Instant now);
  Instant heard() const { return inflow_ ? inflow_->heard() : link_.heard; }
  bool remembers_round_trip(Instant now) const;
  Duration slow_answer(Instant now) const;
  Duration stall_since(Instant begun) const;
  // How much of the present silence congestion explains.
  Duration explained_silence() const;

  LinkLoad* own_;
  Duration ping_every_;
  std::shared_ptr<const InboundMeter> inflow_;  // of the present connection; null without one
  RoundTrips round_trips_;
  LinkEstimate link_;  // without what round_trips_ and inflow_ know, and with nothing forgotten
  // When each measurement was last confirmed.
  Instant round_trip_at_{};
  Instant long_frames_at_{};  // for both rates
  Instant slow_answer_at_{};
  Instant missed_after_ = Instant::min();  // heard(), when a call was last abandoned in silence
};

}  // namespace dogfs::rpc
