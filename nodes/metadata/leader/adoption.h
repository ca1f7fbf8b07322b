#pragma once
// Adoption: remembers reported shards that are newer than their block's row
// (core/namespace/rules/blocks/adoption.h). It proposes such a shard for the row once the shard
// that the row names turns out to be missing. The two facts come from different servers, in any
// order. A new leader asks for the reports again. Owned by the GroupReplica; one thread.

#include <deque>
#include <map>
#include <set>

#include "core/proto/messages.h"
#include "nodes/metadata/leader/found_conversions.h"
#include "nodes/metadata/leader/leader_loop.h"

namespace dogfs::nodes {

class ShardReports;

class AdoptionTerm {
 protected:
  std::map<NodeId, std::deque<metadata::FoundShard>> candidates_;
  FoundConversions conversions_;
  std::set<NodeId> overflowed_;  // servers that reported more candidates than fit
};

class Adoption final : public LeaderLoopWith<AdoptionTerm> {
 public:
  Adoption(Env& env, MetadataGroup& group, ShardReports& reports)
      : LeaderLoopWith(env, group), reports_(reports) {}

  void reported(const proto::ShardReportRequest& page);

 private:
  Task<> begin_term() override;
  Task<> turn(Term term) override;
  Duration pause() const override { return 250ms; }
  bool is_needed() const;
  Task<> adopt_from(NodeId node);
  Task<> adopt_conversions();

  ShardReports& reports_;
};

}  // namespace dogfs::nodes
