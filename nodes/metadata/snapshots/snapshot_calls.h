#pragma once
// What the leaders of groups ask each other about tree snapshots, and SnapshotCalls, which sends
// it. Any request may be sent again. Owned by the GroupReplica; one thread.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <tuple>
#include <variant>
#include <vector>

#include "core/namespace/snapshots/fetched_rows.h"
#include "core/proto/snapshot_messages.h"
#include "nodes/metadata/partition/read_calls.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {

class GroupDirectory;

struct OpenAppendBlock {
  metadata::FileHandle file;
  BlockId block;
  auto fields(this auto& self) { return std::tie(self.file, self.block); }
};

// A read position in a leader's list of the blocks that pruning has released.
struct ReleasePosition {
  Term term;
  uint64_t count = 0;
  auto fields(this auto& self) { return std::tie(self.term, self.count); }
};

namespace snapshot_call {

struct Rows {
  std::vector<metadata::SnapshotRowRequest> wants;
  auto fields(this auto& self) { return std::tie(self.wants); }
};
// Asks for the open append blocks of the files below a path.
struct FindAppends {
  std::string path;
  auto fields(this auto& self) { return std::tie(self.path); }
};
// Begins to seal the group's blocks among these, and tells which of them are not sealed yet.
struct SealAppends {
  std::vector<OpenAppendBlock> blocks;
  auto fields(this auto& self) { return std::tie(self.blocks); }
};
// Asks a group to delay all writers, and to wait briefly for its running transactions.
struct Hold {
  metadata::TransactionId hold;
  auto fields(this auto& self) { return std::tie(self.hold); }
};
struct Begin {
  std::string record;  // an encoded metadata::TreeSnapshot
  auto fields(this auto& self) { return std::tie(self.record); }
};
// Asks whether the group's tree is unchanged since the snapshot began, with no commit in flight.
struct Confirm {
  metadata::SnapshotNumber number = 0;
  std::optional<FreezeRequest> freeze = {};
  auto fields(this auto& self) { return std::tie(self.number, self.freeze); }
};
struct Release {
  metadata::TransactionId hold;
  auto fields(this auto& self) { return std::tie(self.hold); }
};
// Asks which of these blocks a row kept for snapshots still references.
struct NamedBlocks {
  std::vector<BlockId> blocks;
  auto fields(this auto& self) { return std::tie(self.blocks); }
};
// Asks for the blocks of these slots that have lost a snapshot's reference after `since`.
struct ReleasedBlocks {
  metadata::SlotRange slots;
  ReleasePosition since;
  auto fields(this auto& self) { return std::tie(self.slots, self.since); }
};

// An encoded proto::SnapshotUsersRequest.
using Users = std::string;

// Any request about snapshots. The order of the alternatives is part of the wire format.
using Request = std::variant<Rows, PartialAnswerRequest, FindAppends, SealAppends, Hold, Begin,
                             Confirm, Release, NamedBlocks, ReleasedBlocks, Users>;

// The reply to any of these requests. Each kind of request fills in only its own members.
struct Reply {
  metadata::SlotRange slots = {};
  std::optional<metadata::SnapshotRows> rows = {};
  std::string answer = {};  // an encoded partial answer, or proto::SnapshotUsersReply
  metadata::PartialAnswerNotes notes = {};
  std::vector<OpenAppendBlock> open = {};
  bool confirmed = false;
  uint64_t clock = 0;  // the clock by which the group expires its trash
  std::vector<BlockId> blocks = {};
  // The position in the list of released blocks; absent if the list does not reach back so far.
  std::optional<ReleasePosition> position = {};
  auto fields(this auto& self) {
    return std::tie(self.slots, self.rows, self.answer, self.notes, self.open, self.confirmed,
                    self.clock, self.blocks, self.position);
  }
};

}  // namespace snapshot_call

class SnapshotCalls {
 public:
  using Request = snapshot_call::Request;
  using Reply = snapshot_call::Reply;
  using Server = std::function<Task<Result<Reply>>(Request)>;

  // `own` handles the requests to this group locally, while this server leads the group.
  SnapshotCalls(Env& env, MetadataGroup& group, GroupDirectory& directory, Server own)
      : env_(env), group_(group), directory_(directory), own_(std::move(own)) {}

  GroupDirectory& directory() { return directory_; }

  // Errors: those of the request; kUnavailable, which names the group.
  Task<Result<Reply>> ask(GroupId group, Request request);
  struct Call {
    GroupId group;
    Request request;
  };
  // Makes the calls concurrently. The replies are in the order of the calls.
  Task<Result<std::vector<Reply>>> ask_each(std::vector<Call> calls);
  // Asks every group. The replies cover each slot once, even if groups split meanwhile.
  Task<Result<std::vector<Reply>>> ask_all(Request request);
  // Asks every group, and joins the answers to those first questions that all groups have answered.
  Task<Result<proto::SnapshotUsersReply>> ask_for_users(proto::SnapshotUsersRequest request);

 private:
  Task<> make(Call call, Result<Reply>& reply);

  Env& env_;
  MetadataGroup& group_;
  GroupDirectory& directory_;
  const Server own_;
};

}  // namespace dogfs::nodes
