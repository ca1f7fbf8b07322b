#pragma once
// Trash: counts the time that removed names lie in the trash, on the leader's monotonic clock, and
// has the state machine drop what is due. The same clock says to a new leader how long garbage has
// waited, and when retentions end, so it goes on while there are any. Time without a leader, and
// what passed between the last count and a change of leaders, does not count. Owned by the metadata
// node.

#include "nodes/metadata/leader/deletion.h"
#include "nodes/metadata/leader/leader_loop.h"

namespace dogfs::nodes {

class TrashTerm {
 protected:
  Instant counted_{};  // the clock has the time up to here
};

class Trash final : public LeaderLoopWith<TrashTerm> {
 public:
  Trash(Env& env, MetadataGroup& group, const Deletion& deletion)
      : LeaderLoopWith(env, group), deletion_(deletion) {}

 private:
  Task<> begin_term() override;
  Task<> turn(Term term) override;
  Duration pause() const override;
  bool needed() const;

  const Deletion& deletion_;
};

}  // namespace dogfs::nodes
