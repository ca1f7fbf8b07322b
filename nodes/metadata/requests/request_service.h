#pragma once
// RequestService: the commands and queries of clients and chunk servers. The Gatekeeper authorises
// each request, and its answer gets keys and capabilities. Owned by the GroupReplica; one thread.
// Commands are in request_service.cc, queries in request_queries.cc, and leases on directories in
// request_leases.cc.

#include <functional>
#include <memory>
#include <set>

#include "core/env/nursery.h"
#include "core/namespace/partition/partial_answer.h"
#include "core/rpc/server.h"
#include "nodes/metadata/raft/raft_peers.h"
#include "nodes/metadata/requests/event_desk.h"
#include "nodes/metadata/requests/follower_board.h"
#include "nodes/metadata/requests/proposal_backlog.h"
#include "nodes/metadata/requests/recall_reader.h"
#include "nodes/metadata/security/rights/gatekeeper.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {

class Coordinator;
class Expiry;
class GroupDirectory;
class JointReader;
class LeaseBatch;
class EncryptionKeyGuard;
class RollbackGuard;
class SnapshotReader;
class SnapshotTaker;

class RequestService {
 public:
  struct Parts {
    Env& env;
    MetadataGroup& group;
    GroupDirectory& directory;
    Coordinator& coordinator;
    JointReader& reader;
    SnapshotReader& snapshot_reader;
    SnapshotTaker& snapshot_taker;
    Expiry& expiry;
    RollbackGuard& rollback;
    EncryptionKeyGuard& keys;
    rights::UserDirectory& users;
    const metadata::StateMachine& root;  // this server's replica of the root group
    rpc::Client& rpc;
  };
  explicit RequestService(const Parts& parts)
      : parts_(parts), gatekeeper_(parts.env, parts.group.state(), parts.users, parts.root) {}

  // Runs until cancelled. Requests that wait for locks or for other groups run in `children`.
  Task<> run(Nursery& children);
  // For the root group: `survey` fetches the other groups' figures; `add` adds them to a status.
  void set_others(std::function<void(metadata::ClusterStatus&)> add,
                  std::function<Task<>()> survey);
  // The log records only large changes of free space. `update` gives a server in the maps that
  // clients get the figures of its last heartbeat.
  void set_current_space(std::function<void(placement::Node&)> update) {
    update_space_ = std::move(update);
  }

  // Authorises a client's command, proposes it and responds. `command` is decoded from `call`.
  void execute(rpc::Call call, rpc::Responder respond, metadata::Command command);
  void query(rpc::Peer peer, rpc::Responder respond, metadata::Question question);
  Task<Result<rpc::Reply>> stale_query(rpc::Peer peer, metadata::Question question);
  // This group's part of a listing or a sum (ReadServer::Answerer).
  metadata::PartialAnswer share(rpc::Peer peer, metadata::Question question,
                                const metadata::KeyPortion& portion);
  // Answers a query on a tree snapshot; implements SnapshotReader::Answerer.
  metadata::QueryResponse answer_at_snapshot(
      const metadata::StateMachine& view, rpc::Peer peer, metadata::Question question,
      const std::function<metadata::QueryResponse()>& instead);
  uint64_t served() const { return served_; }

 private:
  struct Execution;
  using Pending = std::unique_ptr<Execution>;

  void execute(Pending pending);
  void execute_again(Pending pending);
  void execute_when_current(Pending pending);
  Result<void> authorise(const metadata::StateMachine& view, const rpc::Peer& peer,
                         metadata::Command& command);
  Result<void> check_possible(const metadata::StateMachine& view,
                              const metadata::Command& command) const;
  bool is_of_other_history(const metadata::Command& command) const;
  void refuse(Pending pending, Error error);
  bool reopens(const metadata::Command& command) const;
  void propose(Pending pending, std::string entry);
  void refer(Pending pending, const std::optional<metadata::Elsewhere>& elsewhere);
  void resume_later(Pending pending, metadata::Unfinished why, LogIndex tried_at);
  Task<> wait_for_readers(Pending pending);
  Task<> wait_for_clock(Pending pending);
  bool is_memory_newly_full() const;
  Task<> wait_for_memory(Pending pending);
  Task<> wait_for_locks(Pending pending);
  Task<> wait_for_leases(Pending pending, std::vector<metadata::RecalledLease> leases);
  Task<> take_snapshot(Pending pending);
  Task<> recall(Pending pending, std::vector<metadata::RecalledRange> ranges);
  Task<> execute_jointly(Pending pending, LogIndex tried_at);
  void finish(Pending pending, Result<Committed> committed);

  Task<> respond_to_long_poll(rpc::Peer peer, rpc::Responder respond, metadata::Question question);
  void respond_after_barrier(rpc::Peer peer, rpc::Responder respond, metadata::Question question);
  // Returns nothing if the answer needs other groups, or a row is locked.
  std::optional<Result<rpc::Reply>> answer_locally(rpc::Peer& peer,
                                                   const metadata::Question& question, bool stale);
  // Whether other groups have parts of the answer, as far as the state shows without a barrier.
  bool is_spread(rpc::Peer& peer, const metadata::Question& question);
  Task<Result<rpc::Reply>> answer_jointly(rpc::Peer peer, metadata::Question question, bool stale);
  Task<Result<metadata::QueryResponse>> read_jointly(rpc::Peer peer, metadata::Question question,
                                                     bool stale);
  Task<Result<rpc::Reply>> read_snapshot(rpc::Peer peer, metadata::Question question);
  Task<> respond_jointly(rpc::Peer peer, rpc::Responder respond, metadata::Question question);
  metadata::QueryResponse answer(const metadata::StateMachine& view, const rpc::Peer& peer,
                                 metadata::Question question);
  Result<void> identify(rpc::Peer& peer, const metadata::Question& question);

  Task<> respond_about_leases(rpc::Peer peer, rpc::Responder respond, metadata::Question question);
  Task<metadata::QueryResponse> answer_about_leases(rpc::Peer peer, metadata::Question question);
  Task<Result<bool>> grant_leases(rpc::Peer* peer, LeaseBatch* batch, uint64_t mount);
  // Whether the mount was evicted at least `age` ago.
  bool is_evicted(uint64_t mount, Duration age);

  bool partitioned() const { return parts_.group.state().tables().local().partitioned(); }
  // Builds the leader's reply. `with_groups` adds all group ids, for a caller that may lack some.
  rpc::Reply reply(const rpc::Peer& peer, LogIndex index, std::string_view body, bool with_groups);
  rpc::Reply redirect() const;
  Result<rpc::Reply> redirect_or(Error error) const;
  Result<void> check_bootstrapped() const;

  const Parts parts_;
  rights::Gatekeeper gatekeeper_;
  ProposalBacklog backlog_;
  EventDesk events_{parts_.env, parts_.group};
  FollowerBoard followers_{parts_.env, parts_.group};
  RecallReader recalls_{parts_.env, parts_.rpc, parts_.group, parts_.reader};
  Nursery* children_ = nullptr;  // set only while run() is active
  std::function<void(metadata::ClusterStatus&)> add_others_;
  std::function<Task<>()> refresh_other_groups_;
  std::function<void(placement::Node&)> update_space_;
  uint64_t served_ = 0;
  Instant memory_sufficed_ = Instant::min();  // when a command last found the memory not full
  std::set<uint64_t> evicted_mounts_;         // by MountDescription::token
  Instant evictions_read_ = Instant::min();
};

}  // namespace dogfs::nodes
