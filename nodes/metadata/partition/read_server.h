#pragma once
// ReadServer: a group's part in the reads of several groups (joint_reader.h). It answers from the
// group's own rows, and says whether they have changed since the read began. It writes no log
// entry, and keeps nothing but write holds. Owned by the GroupReplica; one thread.

#include <functional>
#include <optional>

#include "nodes/metadata/partition/read_calls.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {

class Exports;
class GroupDirectory;

class ReadServer {
 public:
  // Authorises the query and returns this group's partial answer. Runs in
  // metadata::read_local_rows().
  using Answerer = std::function<metadata::PartialAnswer(rpc::Peer, metadata::Question,
                                                         const metadata::KeyPortion&)>;

  ReadServer(Env& env, MetadataGroup& group, GroupDirectory& directory, Exports& exports);
  ~ReadServer();
  ReadServer(const ReadServer&) = delete;
  ReadServer& operator=(const ReadServer&) = delete;

  void set_answerer(Answerer answerer) { answerer_ = std::move(answerer); }
  MetadataGroup& group() { return group_; }
  // Whether this server can answer: as the leader, or for a stale read as a member.
  bool serves(bool stale);
  // Returns nothing unless this server follows a leader of the group.
  std::optional<FollowerAck> follower_ack();
  // Errors: kNotLeader, kUnavailable, and those of a request that cannot be decoded.
  Task<Result<ReadReply>> serve(ReadRequest request);

 private:
  bool is_confirmed(const ReadRequest& request);
  Result<ReadReply> read_now(const ReadRequest& request);
  Result<void> read(const ReadRequest::Wanted& wanted, const metadata::ReadPoint& moment,
                    ReadReply& reply);
  Result<void> read_share(const PartialAnswerRequest& wanted, const metadata::ReadPoint& moment,
                          ReadReply& reply);

  Env& env_;
  MetadataGroup& group_;
  const GroupId id_;
  GroupDirectory& directory_;
  Exports& exports_;
  Answerer answerer_;
};

}  // namespace dogfs::nodes
