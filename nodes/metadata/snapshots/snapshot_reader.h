#pragma once
// SnapshotReader: the reads of tree snapshots that begin in this group. It fetches the rows that a
// read misses, and merges the groups' parts of a listing. It takes no lock and holds no writer.
// Owned by the GroupReplica; one thread.

#include <functional>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/namespace/snapshots/snapshot_view.h"
#include "nodes/metadata/snapshots/snapshot_calls.h"

namespace dogfs::nodes {

class SnapshotReader {
 public:
  // An Answerer authorises the query on the view and answers it, through `instead` if that is set.
  using AnswerOverride = std::function<metadata::QueryResponse()>;
  using Answerer =
      std::function<metadata::QueryResponse(const metadata::StateMachine& view, rpc::Peer,
                                            metadata::Question, const AnswerOverride& instead)>;

  // `root`: this server's replica of the root group.
  SnapshotReader(Env& env, MetadataGroup& group, MetadataGroup& root, SnapshotCalls& calls)
      : env_(env), group_(group), root_(root), calls_(calls) {}
  void set_answerer(Answerer answerer) { answerer_ = std::move(answerer); }

  // Errors of all calls: kNotFound for a deleted snapshot; kNotLeader; kUnavailable. Calls `read`
  // until it misses no more rows.
  using Read = std::function<Result<void>(metadata::SnapshotSource&)>;
  Task<Result<void>> read(Read read);
  // Answers a query at a snapshot. The answer may refer the client to another group.
  Task<metadata::QueryResponse> answer(rpc::Peer peer, metadata::Question question);
  Task<Result<snapshot_call::Reply>> share(PartialAnswerRequest wanted);

 private:
  Task<Result<void>> fetch_span_parents(std::set<metadata::FetchedRows::SpanInSnapshots> wanted,
                                        metadata::FetchedRows& fetched);
  Task<Result<void>> fetch(std::vector<metadata::SnapshotRowRequest> wants,
                           metadata::FetchedRows& fetched);
  metadata::QueryResponse answer_on(metadata::SnapshotView& view, const rpc::Peer& peer,
                                    const metadata::Question& question);
  Task<metadata::QueryResponse> gather(PartialAnswerCaller caller, metadata::Question question,
                                       metadata::SlotRange slots);

  Env& env_;
  MetadataGroup& group_;
  MetadataGroup& root_;
  SnapshotCalls& calls_;
  Answerer answerer_;
};

}  // namespace dogfs::nodes
