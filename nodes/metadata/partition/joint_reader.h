#pragma once
// JointReader: coordinates reads that span several metadata groups, from cluster version 14 on.
// They write no log entry and lock no row, and each sees a consistent state (read_attempts.h).
// Owned by the GroupReplica; one thread.

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "core/env/nursery.h"
#include "core/namespace/partition/partial_answer_merge.h"
#include "nodes/metadata/partition/read_attempts.h"

namespace dogfs::nodes {

struct FrozenGroups {
  uint64_t export_id = 0;
  std::vector<GroupId> groups = {};
  uint64_t earliest_clock = 0;  // the lowest of the clocks by which the groups expire trash
};

class JointReader {
 public:
  using Read = std::function<void(const metadata::StateMachine&)>;

  JointReader(Env& env, MetadataGroup& group, GroupDirectory& directory)
      : parts_{env, group, directory, seen_, children_} {}

  // Runs until cancelled. Tasks in `children` send the messages that release write holds.
  Task<> run(Nursery& children);

  // Errors of gather(), read() and freeze(): kNotLeader; kUnavailable if a group does not answer,
  // or if the rows stay locked or keep changing. With `stale` any members answer, each from the
  // state that it has.

  // Sends a listing or a sum to the groups, and merges their partial answers. Returns nothing if
  // the query cannot be split that way.
  Task<Result<std::optional<metadata::QueryResponse>>> gather(rpc::Peer peer,
                                                              metadata::Question question,
                                                              bool stale);
  // Fetches the rows that `read` misses, and calls it until it misses none. `rows`: an estimate of
  // how many it reads.
  Task<Result<void>> read(Read read, size_t rows, bool stale);
  // Has every group keep its state of one moment for an export.
  Task<Result<FrozenGroups>> freeze();

 private:
  struct GatherState;

  metadata::TransactionId next_id() {
    return {parts_.group.id(), parts_.group.term(), next_number_++};
  }
  // Each of these returns false if the attempt failed and must be repeated.
  Task<Result<bool>> try_gather(ReadAttempts& attempts, GatherState& gathering);
  Task<Result<bool>> gather_round(ReadAttempts& attempts, GatherState& gathering,
                                  metadata::PartialAnswerMerge& merge,
                                  std::vector<metadata::PartialAnswerMerge::SourceRequest> asks);
  Task<Result<bool>> try_read(ReadAttempts& attempts, Read read, size_t rows, bool own_barrier);
  Task<Result<bool>> try_freeze(ReadAttempts& attempts, FrozenGroups& frozen);

  std::map<GroupId, LogIndex> seen_;
  Nursery* children_ = nullptr;  // set only while run() is active
  const ReadAttempts::Parts parts_;
  uint64_t next_number_ = 0;
};

}  // namespace dogfs::nodes
