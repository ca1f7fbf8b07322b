#pragma once
// GroupAdmin: what an operator asks of the metadata servers' Raft group: to see it, to change who
// belongs to it, to move its leadership. Owned by a program, which runs run() beside the calls; one
// thread.

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/env/network.h"
#include "core/env/task.h"
#include "core/proto/admin_messages.h"
#include "core/proto/cluster_codec.h"
#include "core/rpc/client.h"
#include "nodes/transport/keys/key_inventory.h"
#include "nodes/transport/metadata_calls.h"

namespace dogfs::nodes {

using DiskView = proto::DrainDiskReply;
using GroupMember = proto::MemberStatus;
using GroupSummary = proto::GroupStatus;
using GroupsChange = proto::ChangeGroupsRequest;
using GroupsView = proto::ChangeGroupsReply;
using ServersView = proto::ChangeServersReply;

struct GroupView : proto::RootGroupStatus {
  NodeId leader;
  proto::RepairReport repair;
  KeyInventory master_keys = {};  // of the members

  // No change of the membership is under way.
  bool settled() const;
  // Who is not heard: "meta-2 is", "meta-2, meta-3 are"; empty: everybody is.
  std::string silent() const;
};

// Who enters and who leaves; node 0: nobody.
struct GroupChange {
  GroupMember add;
  GroupMember remove;

  // The one votes, the other is no member; whatever else is under way.
  bool done_in(const GroupView& view) const;
};

class GroupAdmin {
 public:
  // `members` as in MetadataCallOptions.
  GroupAdmin(Env& env, std::vector<Address> metadata, ClusterId cluster,
             std::shared_ptr<KnownMembers> members = {});

  // Keeps the connections; ends only by cancellation.
  Task<> run();
  // For calls to single servers (core/rpc/telemetry_calls.h).
  rpc::Client& connections() { return rpc_; }
  // For padded probes, which block their connections where large packets are dropped.
  rpc::Client& probe_connections() { return probes_; }
  std::vector<Address> servers() const { return calls_.servers(); }
  // The longest wait for a metadata server that is alive.
  Duration wait(rpc::Wait wanted) const;
  // For calls to single metadata servers, which may go through a relay.
  ServerPaths& ways() { return calls_.ways(); }

  // What the leader says. kUnavailable when none is found.
  Task<Result<GroupView>> view();
  // The same, but waits out an election.
  Task<Result<GroupView>> view_of_next_leader();
  // kCorrupt, with the reasons and the next step, if servers have lost their logs to damage.
  Task<Result<void>> check_no_log_is_lost();

  struct Change {
    std::optional<Address> add;  // a running metadata server
    std::string remove;          // name or id; empty: nobody
    bool dry_run = false;
    bool force = false;  // also if the master key leaves with the member
  };
  // Who that is. kNotFound; kInvalid: no metadata server is there; kUnavailable.
  Task<Result<GroupChange>> meant(Change change);
  // Begins it (or, dry, does not); what happens then, line by line. kPrecondition: refused, with
  // the reason; kNotFound, kExists; kUnavailable: another change is under way, or no leader;
  // kUnknown.
  Task<Result<std::vector<std::string>>> change(Change change);
  // `to`: name or id. It leads when this returns. Errors as change.
  Task<Result<std::vector<std::string>>> transfer(std::string to, bool dry_run);
  // Founds a cluster of the first of the servers, which waits for one (cluster_discovery.h).
  // `policy` may be empty, `cluster` 0. kExists: it belongs to one. An encoded
  // trust::BootstrapSecrets makes the cluster secure; the Env's trust is then that of a first
  // contact.
  Task<Result<std::vector<std::string>>> found(std::string policy, ClusterId cluster,
                                               std::string foundation = {});

  // One request about the groups of metadata; admin/group_steps.h joins them. It may be sent twice.
  // kNotFound, kInvalid; kPrecondition: refused, with the reason; kUnavailable: try again shortly;
  // kUnknown.
  Task<Result<GroupsView>> change_groups(GroupsChange change);

  enum class ServersAction { kTell, kEmpty, kServe, kRemove, kReport };
  // Chunk servers by name or id: only tells, has them emptied, or no more, or removes them; `lost`:
  // though blocks have shards there; or has them report all their shards. kNotFound; kPrecondition:
  // refused, with the reason; kNoSpace.
  Task<Result<ServersView>> change_servers(std::vector<std::string> servers, ServersAction action,
                                           bool lost = false);
  // Ends the read-only state after metadata servers were restored from old copies, and gives up
  // all that happened since the copies. kPrecondition: no rollback was found.
  Task<Result<void>> accept_rollback();
  enum class DiskAction { kTell, kPlan, kEmpty, kServe };
  // The same for one data directory, of a server that change_servers() told of, which is asked
  // itself. Harmless when done twice.
  Task<Result<DiskView>> change_disk(proto::ServerUse server, std::string directory,
                                     DiskAction action);
  // Raises the cluster version to the newest that this build understands. kPrecondition: a server
  // does not understand it.
  Task<Result<std::vector<std::string>>> upgrade(bool dry_run);

 private:
  Task<Result<GroupMember>> server_at(Address address);
  Task<Result<GroupMember>> find(std::string who);
  Task<Result<GroupView>> ask(Address address, Address& leader);
  Task<> note_lost_log(Address server, std::set<std::string>& lost);

  Env& env_;
  rpc::Client rpc_;
  rpc::Client probes_;
  MetadataCalls calls_;
};

}  // namespace dogfs::nodes
