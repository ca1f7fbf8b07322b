#pragma once
// LeaderLoop: the driver of all periodic work that only a group's leader does. After each election
// it makes the loop's state anew, and then gives the loop one turn after another until the term
// ends. The driver alone decides when a turn starts. The owner of a loop runs run(); one thread.
//
// A loop gets the group's rows only as a CurrentState, which the driver obtains before the first
// turn. Between two waits a loop visits no more rows than one MetadataGroup::budget() allows.

#include <optional>

#include "core/base/time.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {

class LeaderLoop {
 public:
  virtual ~LeaderLoop() = default;
  // Runs until cancelled, but works only while this server leads.
  Task<> run();

 protected:
  LeaderLoop(Env& env, MetadataGroup& group) : env_(env), group_(group), whole_group_(group) {}
  // Whether this server leads, has caught up, and the loop's state belongs to its present term.
  bool in_term() const { return current_ && current_->lasts(); }
  // During begin_term() and turn(), and elsewhere if in_term().
  const CurrentState& current() const;
  // Call when work is left after the row budget is spent: the next turn() follows a short pause.
  void continue_soon() { continues_soon_ = true; }
  // Pauses briefly within a turn. Afterwards check in_term(), and take a new row budget.
  Task<> rest();

  Env& env_;
  GroupContext& group_;

 private:
  virtual void renew_state() = 0;
  // Called at each election, when the rows may still be outdated.
  virtual void note_election() {}
  // Called once the leader has caught up, before the first turn().
  virtual Task<> begin_term() { co_return; }
  // One round of work. The term may end during any wait; the state lasts until the turn returns.
  virtual Task<> turn(Term term) = 0;
  // How long to wait before the next turn().
  virtual Duration pause() const = 0;

  Task<> catch_up(Term term);

  MetadataGroup& whole_group_;
  std::optional<CurrentState> current_;
  bool continues_soon_ = false;
};

// A LeaderLoop whose per-term `State` is reset at each election. Its other members are kept.
template <class State>
class LeaderLoopWith : public LeaderLoop, protected State {
 protected:
  using LeaderLoop::LeaderLoop;

 private:
  void renew_state() final { static_cast<State&>(*this) = State(); }
};

// Listens to a metadata group's row changes for its own lifetime, on Raft followers too.
class RowFollower : public metadata::RowListener {
 public:
  RowFollower(const RowFollower&) = delete;
  RowFollower& operator=(const RowFollower&) = delete;

 protected:
  explicit RowFollower(MetadataGroup& group);
  ~RowFollower();

 private:
  metadata::RowListeners& listeners_;
};

}  // namespace dogfs::nodes
