#pragma once
// LeaderLoop: the driver of all periodic work that only a group's leader does. After each election
// it makes the loop's state anew, and then gives the loop one turn after another until the term
// ends. The driver alone decides when a turn starts. The owner of a loop runs run(); one thread.
//
// Between two waits a loop visits no more rows than one MetadataGroup::budget() allows.

#include "core/base/time.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {

class LeaderLoop {
 public:
  virtual ~LeaderLoop() = default;
  // Runs until cancelled, but works only while this server leads.
  Task<> run();

 protected:
  LeaderLoop(Env& env, MetadataGroup& group) : env_(env), group_(group) {}
  // Whether this server leads, and the loop's state belongs to its current term.
  bool in_term() const { return group_.leads(term_); }
  // Call when work is left after the row budget is spent: the next turn() follows a short pause.
  void continue_soon() { continues_soon_ = true; }
  // Pauses briefly within a turn. Afterwards check in_term(), and take a new row budget.
  Task<> rest();

  Env& env_;
  MetadataGroup& group_;

 private:
  virtual void renew_state() = 0;
  // Called after each election, before the first turn().
  virtual Task<> begin_term() { co_return; }
  // One round of work. The term may end during any wait; the state lasts until the turn returns.
  virtual Task<> turn(Term term) = 0;
  // How long to wait before the next turn().
  virtual Duration pause() const = 0;

  Term term_;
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
