#pragma once
// Processor: the one core of a process's event loop. Without it a process handles any number of
// events in no time. With it each event, each write and read of a connection, and each message that
// is acted on keeps the process busy, and later events wait in the order in which they came. A
// refused request costs its read and its answer like any other. Owned by its Process.

#include <deque>
#include <optional>

#include "sim/world/world.h"

namespace dogfs::sim {

struct ProcessorCosts {
  Duration event{};
  Duration piece{};  // a system call that sends or receives
  Duration byte_sent{};
  Duration byte_received{};
  Duration byte_handled{};  // per message byte: parsing it and acting on it
  Duration request{};       // per request: authorising, executing and answering it
};

// A metadata server's assumed CPU costs; sim/run/workloads/groups/README.md has real figures.
inline constexpr ProcessorCosts kMetadataProcessor{.event = 500ns,
                                                   .piece = 10us,
                                                   .byte_sent = 10ns,
                                                   .byte_received = 10ns,
                                                   .byte_handled = 40ns,
                                                   .request = 25us};
// The CPU costs of chunk servers and clients, which mostly move bulk bytes.
inline constexpr ProcessorCosts kBulkProcessor{.event = 500ns,
                                               .piece = 10us,
                                               .byte_sent = 1ns,
                                               .byte_received = 1ns,
                                               .byte_handled = 40ns,
                                               .request = 25us};

class Processor {
 public:
  Processor(World& world, World::Owner& process, ProcessorCosts costs)
      : world_(world), process_(process), costs_(costs) {}

  // Implements World::Owner::holds_back: returns true if the event must wait for the processor.
  bool holds_back(OperationRef op);
  // Call when an event is deferred because its process is paused, not because the CPU is busy.
  void forget(OperationRef op) {
    if (admitted_ == op) admitted_.reset();
  }
  void sent(size_t bytes) { spend(costs_.piece + costs_.byte_sent * bytes); }
  void received(size_t bytes) { spend(costs_.piece + costs_.byte_received * bytes); }
  void handled(size_t bytes) { spend(costs_.byte_handled * bytes); }
  void served() { spend(costs_.request); }
  // Multiplies the cost of all later work by `slowdown`. With 0, work takes no time.
  void set_slowdown(uint64_t slowdown) { slowdown_ = static_cast<int64_t>(slowdown); }
  Duration spent() const { return spent_; }
  int64_t slowdown() const { return slowdown_; }

 private:
  void spend(Duration time);
  void admit_later();
  void admit_next();

  World& world_;
  World::Owner& process_;
  const ProcessorCosts costs_;
  int64_t slowdown_ = 1;
  Instant busy_until_;
  Duration spent_{};
  std::deque<OperationRef> waiting_;
  std::optional<OperationRef> admitted_;  // the waiting event that was released, but has not run
  bool admits_later_ = false;
};

}  // namespace dogfs::sim
