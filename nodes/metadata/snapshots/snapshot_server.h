#pragma once
// SnapshotServer: a leader's answers to the calls about tree snapshots (snapshot_calls.h), from its
// own server or from another. Owned by the GroupReplica; one thread.

#include <string>

#include "nodes/metadata/snapshots/snapshot_calls.h"

namespace dogfs::nodes {

class Coordinator;
class Exports;
class HeldBlocks;
class SnapshotReader;

class SnapshotServer {
 public:
  using Reply = snapshot_call::Reply;
  struct Parts {
    Env& env;
    MetadataGroup& group;
    Coordinator& coordinator;
    Exports& exports;
    SnapshotReader& reader;
    HeldBlocks& held;
    MetadataGroup& root;  // this server's replica of the root group
  };
  explicit SnapshotServer(const Parts& parts) : parts_(parts) {}

  // Errors: kNotLeader, kUnavailable, and those of the request.
  Task<Result<Reply>> serve(snapshot_call::Request request);
  Task<Result<std::string>> serve_packed(std::string request);

 private:
  Task<Result<Reply>> answer(snapshot_call::Rows call);
  Task<Result<Reply>> answer(PartialAnswerRequest call);
  Task<Result<Reply>> answer(snapshot_call::FindAppends call);
  Task<Result<Reply>> answer(snapshot_call::SealAppends call);
  Task<Result<Reply>> answer(snapshot_call::Hold call);
  Task<Result<Reply>> answer(snapshot_call::Begin call);
  Task<Result<Reply>> answer(snapshot_call::Confirm call);
  Task<Result<Reply>> answer(snapshot_call::Release call);
  Task<Result<Reply>> answer(snapshot_call::NamedBlocks call);
  Task<Result<Reply>> answer(snapshot_call::ReleasedBlocks call);
  Task<Result<Reply>> answer(snapshot_call::Users call);

  const metadata::Tables& tables() const { return parts_.group.state().tables(); }
  Reply reply() const;
  // Waits a moment until the transactions that may write here now have ended. False: some have not.
  Task<bool> outcomes_arrived();

  const Parts parts_;
};

}  // namespace dogfs::nodes
