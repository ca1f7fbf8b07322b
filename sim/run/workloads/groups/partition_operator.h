#pragma once
// PartitionOperator: a simulated administrator who splits the metadata into groups, moves groups
// between servers, and lets the cluster split by itself for a while. It sends the requests of
// `dogfs admin groups`.
//
// Works with simulated and real servers. Owned by a client that is exempt from faults.

#include <cstdint>
#include <functional>
#include <vector>

#include "core/env/env.h"
#include "core/env/task.h"
#include "core/proto/messages.h"
#include "nodes/transport/metadata_calls.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

class ErrorJudge;

// Sends the request to the root group's leader. Fails like MetadataCalls::ask.
Task<Result<proto::ChangeGroupsReply>> ask_about_groups(nodes::MetadataCalls& calls,
                                                        proto::ChangeGroupsRequest request);

class PartitionOperator {
 public:
  static constexpr size_t kVoters = kVotersKept;  // the voters of a group after a move

  // `rpc` must outlive this object and is run by its owner. `splits` is called before each split
  // and after its reply: a split may move the leadership of the group.
  PartitionOperator(Env& env, rpc::Client& rpc, std::vector<Address> metadata, Partitioning plan,
                    std::function<void()> splits, ErrorJudge* errors = nullptr);

  // Call before the workload starts. With Partitioning::early, returns once all groups exist.
  Task<> prepare();
  // Performs one action at a time until `*done`. Automatic splitting is off when it returns.
  Task<> work(const bool* done);
  uint64_t moves() const { return moves_; }  // the number of group moves started
  // `told` hears of each split and each move.
  void on_step(std::function<void()> told) { stepped_ = std::move(told); }

 private:
  Task<Result<proto::ChangeGroupsReply>> ask(proto::ChangeGroupsRequest request);
  Task<> split_once();
  Task<> move_one(proto::ChangeGroupsReply shown);
  Task<bool> set_automatic(bool on);
  Task<> act();

  Env& env_;
  nodes::MetadataCalls calls_;
  const Partitioning plan_;
  const std::function<void()> splits_;
  std::function<void()> stepped_ = [] {};
  ErrorJudge* const errors_;  // may be null
  bool all_split_ = false;
  uint64_t moves_ = 0;
};

}  // namespace dogfs::sim
