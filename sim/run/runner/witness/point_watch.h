#pragma once
// PointWatch: names the points of a run. A point is a message that leaves a host, or a change or a
// sync that a host begins on its disk. Heartbeats and other messages that carry nothing are none.
// Watching causes no event and uses no random number. The world outlives the watch.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "sim/run/runner/witness/message_describer.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

class World;

struct SeenPoint {
  Point point;
  Instant at;
  size_t step = 0;  // the index of the latest operation or command among the steps
  // Where the node stands in its protocol: the last message to it, and for a disk operation how
  // many such operations have followed that message.
  std::string state = {};
};

class PointWatch {
 public:
  using Listener = std::function<void(const SeenPoint&)>;

  explicit PointWatch(World& world);
  ~PointWatch();
  PointWatch(const PointWatch&) = delete;
  PointWatch& operator=(const PointWatch&) = delete;

  // Each listener counts Point::nth from this call on. It is called from within a process.
  void listen(Listener listener) { listeners_.push_back({std::move(listener)}); }
  void note_step(size_t index) { step_ = index; }

 private:
  struct Listening {
    Listener listener;
    std::map<Point, uint64_t> counts = {};
  };
  struct NodeState {
    std::string last_message;
    std::map<std::string, uint32_t> disk_operations = {};  // since that message
  };
  struct UnansweredEntries {
    LogIndex last;
    std::string event;
  };

  void sent(const Transmission& transmission);
  void disk_begins(const std::string& node, std::string event);
  // Returns an empty name for a message that is no point.
  std::string raft_event(const Transmission& transmission, const raft::Message& message);
  void tell(SeenPoint seen);

  World& world_;
  MessageDescriber describer_;
  std::vector<Listening> listeners_;
  std::map<std::string, NodeState> nodes_;
  std::map<std::tuple<uint32_t, uint32_t, GroupId>, UnansweredEntries> entries_;  // leader first
  size_t step_ = 0;
};

}  // namespace dogfs::sim
