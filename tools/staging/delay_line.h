#pragma once
// DelayLine: a link emulator on the test network's bridge, which delays, drops or corrupts frames.
// A frame crosses its sender's link, the faults, the distance and its receiver's link. It is a TAP
// device and a thread, so it works on kernels without netem. A sender's neighbour entry names this
// device's MAC address in place of the receiver's. Calls may come from any thread.

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "core/base/error.h"
#include "core/base/random.h"
#include "core/base/time.h"
#include "sim/check/floors.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::tool {

class DelayLine {
 public:
  // The hardware address of the host whose IPv4 address ends with this number.
  static std::string mac_address_of(uint8_t host);
  static constexpr uint8_t kOwnNumber = 0;

  // Creates the TAP device in this thread's network namespace. kDenied or kNotFound without access
  // to /dev/net/tun.
  static Result<std::unique_ptr<DelayLine>> make(const std::string& device);
  ~DelayLine();
  DelayLine(const DelayLine&) = delete;
  DelayLine& operator=(const DelayLine&) = delete;

  using DirectedLink = std::pair<uint8_t, uint8_t>;  // the numbers of two hosts: from, to
  // A fault of links (sim::degrades_links) on these host pairs, which share a limit of bandwidth.
  // Where rules overlap, the worst of each kind holds.
  struct Rule {
    sim::FaultKind kind;
    uint64_t amount = 0;
    std::set<DirectedLink> ways;
    std::chrono::steady_clock::time_point busy_until{};
  };
  // Activates a link fault, and returns its id for remove().
  uint64_t add(Rule rule);
  void remove(uint64_t rule);
  bool has_rule_for(DirectedLink way);
  void count(sim::Tally& tally);
  // Adds a fixed latency to the frames from one host to the other, on top of other delays.
  void add_distance(uint8_t from, uint8_t to, Duration distance);

  // A host's full-duplex link. All its connections share the queue of each direction.
  struct Link {
    uint64_t bytes_per_second = 0;  // Ethernet headers included; 0: no limit
    Duration queue{};               // a frame that would wait longer is dropped
  };
  void set_link(uint8_t host, Link link);
  // The bytes that a host's link has carried, with the headers of every packet.
  struct Traffic {
    uint64_t sent = 0;
    uint64_t received = 0;
    uint64_t overflows = 0;  // frames that its queues dropped
  };
  Traffic traffic(uint8_t host);

 private:
  using Moment = std::chrono::steady_clock::time_point;
  struct Frame {
    std::string bytes;  // the Ethernet frame, preceded by the TAP device's virtio header
    uint64_t wire_bytes = 0;
    bool passed_links = false;
  };
  // One direction of a link.
  struct Lane {
    Link link;
    Moment busy_until{};
    uint64_t carried_bytes = 0;
    uint64_t overflows = 0;
    // The time at which a frame arriving `at` leaves the link; nothing if the queue is full.
    std::optional<Moment> pass(Moment at, uint64_t wire_bytes);
  };

  explicit DelayLine(int device);
  void relay(const std::stop_token& stop);
  void take(std::string_view bytes);
  // Applies the path's faults to the frame. Returns its delivery time, or nothing if it is lost.
  std::optional<Moment> apply_link_faults(Frame& frame, DirectedLink way, Moment at);
  void pass_on_due_frames();
  void choose_offloads();

  const int device_;
  std::mutex mutex_;
  std::map<uint64_t, Rule> rules_;
  uint64_t next_rule_ = 0;
  Random random_{1};
  sim::Tally tally_;
  std::map<DirectedLink, Duration> distances_;
  std::map<uint8_t, Lane> uplinks_;
  std::map<uint8_t, Lane> downlinks_;
  uint64_t frames_delayed_ = 0;
  std::multimap<Moment, Frame> frames_;  // used only by the relay thread
  std::jthread thread_;
};

}  // namespace dogfs::tool
