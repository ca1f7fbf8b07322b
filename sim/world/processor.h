#pragma once
// Processor: the one core of a process's event loop. Without it a process handles any number of
// events in no time. With it each event, and each piece that is sent or received, keeps the process
// busy, and later events wait in the order in which they came. Owned by its Process.

#include <deque>
#include <optional>

#include "sim/world/world.h"

namespace dogfs::sim {

struct ProcessorCosts {
  Duration event{};
  Duration piece{};  // a system call that sends or receives
  Duration byte_sent{};
  Duration byte_received{};  // parsing it, and doing what it asks for
};

class Processor {
 public:
  Processor(World& world, World::Owner& process, ProcessorCosts costs)
      : world_(world), process_(process), costs_(costs) {}

  // As World::Owner::holds_back.
  bool holds_back(OperationRef op);
  void sent(size_t bytes) { spend(costs_.piece + costs_.byte_sent * bytes); }
  void received(size_t bytes) { spend(costs_.piece + costs_.byte_received * bytes); }
  Duration spent() const { return spent_; }

 private:
  void spend(Duration time);
  void admit_later();
  void admit_next();

  World& world_;
  World::Owner& process_;
  const ProcessorCosts costs_;
  Instant busy_until_;
  Duration spent_{};
  std::deque<OperationRef> waiting_;
  std::optional<OperationRef> admitted_;  // scheduled again, and not yet run
  bool admits_later_ = false;
};

}  // namespace dogfs::sim
