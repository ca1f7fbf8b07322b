#pragma once
// GroupOperator: a simulated administrator of the metadata servers. Now and then it moves
// leadership, or removes, re-adds or replaces a server. On request it re-adds all removed servers.
// It keeps at least three voters, and reads the group's state before each action. It does not retry
// an action that was refused or whose outcome is unknown.
//
// Node code: owned by the root task of a client that is exempt from faults.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/error.h"
#include "core/base/time.h"
#include "core/env/network.h"
#include "core/env/task.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs {
class Env;
}
namespace dogfs::nodes {
class GroupAdmin;
struct GroupView;
}  // namespace dogfs::nodes

namespace dogfs::sim {

// Counts the operator's accepted actions by kind, and those that were not accepted.
struct OperatorCounts {
  uint64_t transfers = 0;  // completed leadership transfers
  uint64_t additions = 0;
  uint64_t removals = 0;
  uint64_t replacements = 0;
  uint64_t refused = 0;
  uint64_t unknown = 0;
};

class GroupOperator {
 public:
  // A group with fewer than three voters tolerates no failure.
  static constexpr size_t kVotersMin = kVotersKept;
  struct Server {
    std::string name;
    Address address;
  };
  // The references must outlive this object. `acts` is called before and after each action.
  GroupOperator(Env& env, nodes::GroupAdmin& admin, std::vector<Server> servers,
                OperatorCounts& counts, std::function<void()> acts)
      : env_(env),
        admin_(admin),
        servers_(std::move(servers)),
        counts_(counts),
        acts_(std::move(acts)) {}

  // `told` is called with each server's name before its removal is requested.
  void on_removal(std::function<void(const std::string&)> told) { removes_ = std::move(told); }
  // Performs one action at a time, with pauses of up to twice `pause`, until `*done` is set.
  Task<> work(Duration pause, const bool* done);
  // Re-adds the named servers, and returns once each is a voter.
  Task<> bring_back(std::vector<std::string> names);

 private:
  struct Change {
    const Server* add = nullptr;
    std::string remove = {};
  };
  Task<> move_leadership();
  Task<> change_members();
  std::optional<Change> draw_change(const nodes::GroupView& view);
  Task<> make(Change change);
  void count(const Error& error);

  Env& env_;
  nodes::GroupAdmin& admin_;
  const std::vector<Server> servers_;
  OperatorCounts& counts_;
  const std::function<void()> acts_;
  std::function<void(const std::string&)> removes_;
};

}  // namespace dogfs::sim
