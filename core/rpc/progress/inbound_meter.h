#pragma once
// InboundMeter: how bytes arrive on one connection. Only the time inside a frame is measured,
// because the sender then has more to send and the network sets the pace. Pure; owned by a
// FrameReader.

#include <cstdint>

#include "core/base/time.h"

namespace dogfs::rpc {

class InboundMeter {
 public:
  explicit InboundMeter(Instant now) : heard_(now) {}

  // Records received bytes. `continues`: they belong to a frame that had already begun.
  void add(uint64_t bytes, bool continues, Instant now);
  // Returns true once for each period in which frames kept the connection busy.
  bool take_congestion();

  uint64_t bytes() const { return bytes_; }
  // The recent receive rate in bytes per second; 0 if every frame arrived in a single read.
  uint64_t rate() const;
  Instant heard() const { return heard_; }
  // When a frame last got further bytes.
  Instant streamed() const { return streamed_; }

 private:
  Instant heard_;
  Instant streamed_ = Instant::min();
  uint64_t bytes_ = 0;
  uint64_t timed_bytes_ = 0;  // bytes received during timed_
  Duration timed_{};
  Duration busy_{};  // time spent receiving frames, minus idle time; signals congestion
};

}  // namespace dogfs::rpc
