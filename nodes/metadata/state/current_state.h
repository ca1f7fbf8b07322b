#pragma once
// CurrentState: the rows of a metadata group, with the proof that this server has led in term() and
// had applied every entry of earlier terms. Only a MetadataGroup makes one. A leader's own
// operations reach the log only through this class, and only in the term of the proof.
//
// A small value, valid as long as its group. The rows are live: they change during each wait.

#include <functional>

#include "core/env/task.h"
#include "core/namespace/api/commands.h"
#include "core/namespace/state_machine.h"

namespace dogfs::nodes {

class MetadataGroup;

class CurrentState {
 public:
  const metadata::StateMachine& state() const { return *state_; }
  const metadata::Tables& tables() const { return state_->tables(); }
  Term term() const { return term_; }
  // Whether this server still leads in term().
  bool lasts() const;

  // What the leader knew when it chose an operation, and its entry cannot check. A transaction
  // takes time, so it asks again just before its deciding entry, and gives kPrecondition on false.
  using Premise = std::function<bool()>;
  // An operation of the leader itself. The operation's own refusal is an error here, too.
  // kNotLeader: the term is over. kNoSpace: the operation may add rows, and a member's memory is
  // full.
  Task<Result<metadata::Reply>> propose(metadata::Operation operation, Premise premise = {}) const;

 private:
  friend class MetadataGroup;
  explicit CurrentState(MetadataGroup& group);

  MetadataGroup* group_;
  const metadata::StateMachine* state_;
  Term term_;
};

}  // namespace dogfs::nodes
