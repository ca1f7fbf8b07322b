#pragma once
// Flow: one direction of a connection on a low-bandwidth or high-latency path. It models the
// sender's kernel: a send buffer, a congestion window, and segments that wait in the path's queues
// and are sent again when a full queue drops them. Bytes come out in order. Partitions and faulty
// packets are left to the Connection, which owns the flow and is kept alive by the flow's events.
//
// Acknowledgements wait behind the queues of the return path, but take no space and are never lost.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "sim/world/congestion_window.h"
#include "sim/world/path.h"

namespace dogfs::sim {

class Fabric;

class Flow {
 public:
  struct Ends {
    std::weak_ptr<void> owner;
    std::function<void(std::string bytes)> deliver;
    std::function<size_t()> unread;  // written bytes that the receiver has not read
    std::function<void()> freed_space;
  };

  Flow(Fabric& fabric, Path& there, Path& back, Ends ends);

  // Returns how many bytes write() accepts. `unsent_max`, unless 0, limits the unsent bytes queued.
  size_t free_bytes(size_t unsent_max) const;
  // Whether enough buffer space is free to wake a blocked writer.
  bool is_writable(size_t unsent_max) const;
  void write(std::string_view bytes);
  // Call when the receiving program has read `bytes` bytes.
  void note_read(size_t bytes);
  // Call when the receiver has accepted all delivered bytes. Until then it acknowledges nothing.
  void note_accepted();
  // Call when a fault drops a packet that this flow has already delivered.
  void note_loss();

  bool is_drained() const { return delivered_ == written_; }
  size_t travelling_bytes() const { return sent_ - delivered_; }
  void discard_unsent();
  // Stops all further delivery.
  void stop();

 private:
  struct Segment {
    size_t bytes = 0;
    Instant sent{};
    uint32_t timeouts = 0;
    bool arrived = false;
  };
  struct Receipt {
    size_t bytes = 0;
    Instant sent{};
    uint64_t delivered = 0;
  };

  template <class Action>
  void after(Duration delay, Action action);
  Instant now() const;
  Duration round_trip() const;
  Segment& segment(uint64_t offset) { return segments_.at(offset); }
  size_t step_bytes() const;
  size_t next_segment_bytes() const;
  void send_more();
  void transmit(uint64_t offset);
  void retransmit_first();
  void enqueue(uint64_t offset, size_t hop);
  void notice_drop(uint64_t offset);
  void arrive(uint64_t offset);
  void acknowledge(const Receipt& receipt);

  Fabric& fabric_;
  Path& there_;
  Path& back_;
  const Ends ends_;
  CongestionWindow window_;
  size_t buffer_bytes_;
  size_t receive_window_;
  std::string bytes_;  // the stream's tail, which includes all undelivered bytes
  // The stream offsets up to which bytes have reached each stage. None exceeds the one before it.
  uint64_t written_ = 0, sent_ = 0, delivered_ = 0, acknowledged_ = 0;
  size_t in_flight_ = 0;
  std::map<uint64_t, Segment> segments_;  // sent and not delivered, by offset
  std::set<uint64_t> lost_;               // segments to send again
  std::vector<Receipt> withheld_;
  Instant last_sent_{};
  bool accepted_ = true;
  bool stopped_ = false;
};

}  // namespace dogfs::sim
