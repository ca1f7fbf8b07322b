#pragma once
// ProgramHosts: the simulated machines of the programs under test, and the pending faults for their
// calls (ProgramFault of dogfs/sim.h). Owned by the Stage, and used under its lock.

#include <deque>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/error.h"
#include "sim/run/scenario/scenario.h"
#include "sim/world/host.h"
#include "tools/harness/dogfs/sim.h"

namespace dogfs::sim {

class Injector;

enum class Loss : uint8_t { kNone, kReply, kRequest };

// The suffix that marks a lost request or reply in the timeline of a run.
inline std::string_view describe_loss(Loss loss) {
  if (loss == Loss::kNone) return "";
  return loss == Loss::kReply ? " (its reply is lost)" : " (the request is lost)";
}

class ProgramHosts {
 public:
  struct Life {
    Host::Main main = {};                 // empty: the process has no task of its own
    std::function<void()> ended = [] {};  // called after the host has crashed
  };

  explicit ProgramHosts(Injector& injector) : injector_(injector) {}

  // Starts the program.
  void add(Host& host, Life life);
  // Ends the program for good, if it was added.
  void remove(Host& host);
  Host* find(const std::string& name) const;

  // Queues the fault. Fails with kInvalid if it is malformed.
  Result<void> inject(const ProgramFault& fault);
  void withdraw_faults() { waiting_.clear(); }

  // Counts a call, and kills or pauses the program if a fault is due. Gives the length of the
  // pause.
  Duration begin_call(Host& host);
  // Counts a mutating call, and returns whether its request or its reply is to be lost.
  Loss begin_change(Host& host);
  bool is_dead(const Host& host) const;
  bool any_dead() const;
  // Starts the killed programs again.
  void restart();

 private:
  struct Program {
    Host* host;
    std::function<void()> ended;
    std::function<void()> end_of_death = {};  // set while the program is dead
  };
  // Removes and returns the first due fault of either kind. The others count down by one call.
  std::optional<ProgramFault> take_due(const Host& host, ProgramFault::Kind one,
                                       ProgramFault::Kind other);

  Injector& injector_;
  std::map<std::string, Program> programs_;
  std::list<ProgramFault> waiting_;
  std::deque<Fault> pauses_;  // kept alive because the injector refers to them
};

}  // namespace dogfs::sim
