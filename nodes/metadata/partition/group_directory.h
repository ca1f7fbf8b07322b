#pragma once
// GroupDirectory: what a server knows of all groups, and how it reaches their leaders. All of it is
// a hint: only a group's leader knows its slots and members for sure. Owned by the metadata node;
// one thread.

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/namespace/api/slots.h"
#include "core/proto/messages.h"
#include "core/rpc/server.h"
#include "core/rpc/waits.h"
#include "nodes/metadata/raft/raft_peers.h"
#include "nodes/metadata/state/metadata_group.h"
#include "nodes/transport/metadata_calls.h"

namespace dogfs::proto {
class GroupRequest;
}

namespace dogfs::nodes {

class ReadServer;

class GroupDirectory {
 public:
  // A group that has not been heard for so long counts as not available.
  static constexpr Duration kSilenceMax = waits::kAnswer;

  // `self`: the address of this server, at which each search for a leader begins.
  GroupDirectory(Env& env, MetadataGroup& root, RaftPeers& peers, rpc::Client& client,
                 Address self);

  bool partitioned() const { return root_.state().tables().local().partitioned(); }
  // Records that a group owns these slots, which implies that another group begins right after
  // them.
  void learn(metadata::SlotRange slots);
  // Takes a status from the group's leader, or relayed by the root group's leader.
  void note(const proto::GroupStatus& status);

  // The addresses of all metadata servers, and of the members that a group had last.
  std::vector<Address> servers() const;
  std::vector<Address> members(GroupId group) const;

  std::vector<GroupId> groups() const;
  std::vector<GroupId> groups_overlapping(metadata::SlotRange slots) const;
  GroupId group_of(Slot slot) const { return metadata::group_owning_slot(groups_, slot)->first; }
  // For a group that was never heard, the status holds little more than the id.
  proto::GroupStatus status(GroupId group) const;
  const proto::GroupStatus& last_status(GroupId group) const { return *groups_.at(group).status; }
  bool available(GroupId group) const;
  // True for a while after the group became known, or after this server was elected.
  bool may_be_starting(GroupId group) const;
  void restart_timeouts();
  bool is_missed(GroupId group) const {
    return groups_.contains(group) && !available(group) && !may_be_starting(group);
  }
  // Returns kUnavailable if the group is unresponsive, and cannot merely be starting.
  Result<void> check_not_missed(GroupId group) const;
  // Notes that the group did not answer. It counts as unavailable until it is heard again.
  void mark_suspect(GroupId group) { groups_.at(group).heard.reset(); }

  // The reply of a server that does not lead the group. `host`: null if it is not hosted here.
  rpc::Reply redirect(GroupId group, const RaftHost* host) const;
  // Adds the ids of all groups.
  void add_groups(proto::MetadataReply& reply) const;

  // Errors as for MetadataCalls::ask; they name the group. Slow links extend `limit`.
  Task<Result<Buffer>> ask(GroupId group, proto::GroupRequest request, Duration limit);
  // The same for a state that the group's leader has frozen. It may have handed over since.
  Task<Result<Buffer>> ask_about_export(GroupId group, proto::GroupRequest request, Duration limit);
  // The limit for a call on behalf of a client. It is short for an unresponsive group, so that the
  // client learns which group it is before it times out.
  Duration call_timeout_for(GroupId group) const;
  // These build a client's kUnavailable error: for a failed call to a group, and for a locked row.
  Error no_answer_error(GroupId group, const Error& cause) const;
  Error locked_out(const metadata::Tables& tables) const;
  // Returns an unresponsive group that coordinates a transaction with locks in `tables`, if any.
  std::optional<GroupId> missed_coordinator(const metadata::Tables& tables) const;

  // Registers a group that this server hosts, so that reads reach it without a network message.
  void set_read_server(GroupId group, ReadServer* server);
  ReadServer* read_server(GroupId group) const;
  const std::map<GroupId, ReadServer*>& read_servers() const { return read_servers_; }

 private:
  struct Known {
    std::shared_ptr<proto::GroupStatus> status;
    std::optional<Instant> heard;
    Instant awaited_since;
  };

  Known& known(GroupId group);
  Duration prepare_call(GroupId group, proto::GroupRequest& request, Duration limit);

  Env& env_;
  MetadataGroup& root_;
  RaftPeers& peers_;
  MetadataCalls calls_;
  std::map<GroupId, Known> groups_;
  std::map<GroupId, ReadServer*> read_servers_;
  std::map<GroupId, std::optional<Address>> export_holders_;
};

}  // namespace dogfs::nodes
