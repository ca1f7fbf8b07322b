#pragma once
// MetadataCalls: how clients and chunk servers reach the metadata leader. Knows some metadata
// servers, asks one of them, follows redirects, goes on to the next when one is silent, and backs
// off when all were tried. Owned by a Client or a ChunkNode; one thread; any number of calls at a
// time, which share what is known of the leader.
//
// A server that turns out to be of another kind, such as a chunk server, is left out from then on.
// A leader that cannot be reached is asked through another server (relay/README.md).
// members/README.md tells how it finds the cluster, and learns of other servers. Requests for a
// group that has been silent for a whole limit fail early (README.md).
//
// Every request to the leader is answered with proto::MetadataReply: a redirect, after which the
// server has done nothing, or a log index and a body in the method's own format.
//
// The same bytes are sent again until there is an answer, so a request that changes something must
// be one that is applied once (a session's request id) or may be applied twice.

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/env/env.h"
#include "core/env/network.h"
#include "core/rpc/method.h"
#include "core/rpc/waits.h"
#include "nodes/transport/members/first_contact.h"
#include "nodes/transport/members/known_members.h"
#include "nodes/transport/overload/retry_budget.h"
#include "nodes/transport/relay/server_paths.h"
#include "nodes/transport/routes.h"
#include "nodes/transport/world/known_world.h"
#include "nodes/transport/world/server_addresses.h"

namespace dogfs::rpc {
class Client;
}

namespace dogfs::proto {
class MetadataReply;
}

namespace dogfs::nodes {

struct MetadataCallOptions {
  std::vector<Address> servers;             // any of the metadata servers; at least one
  Duration attempt_limit = waits::kAnswer;  // of silence, for one request to one server
  // A request ends after so long if all servers have refused the connection, each time.
  Duration refused_limit = Duration::max();
  // Queries are answered by any server, leader or not: what it says may be old.
  bool stale = false;
  // Told once of each of the servers that is no metadata server.
  std::function<void(const Address&)> stranger{};
  // The servers that are asked for help when a server is silent. Empty: the members.
  std::function<std::vector<Address>()> relays{};
  // To share with other callers, or with saved servers. Null: made of `servers`.
  std::shared_ptr<KnownMembers> members{};
  // To share with the other callers of a client. Null: its own.
  std::shared_ptr<KnownWorld> world{};
  // A session or an append block that was unused for longer may have ended.
  Duration idle_max = waits::kSessionSilence / 2;
};

struct MetadataAnswer {
  LogIndex index;  // where in the log the answer holds
  Buffer body;
  // How often the request may have reached a server before: 0 says that this answer is the only
  // thing that came of it.
  int doubtful_attempts = 0;
};

class MetadataCalls {
 public:
  // `rpc` outlives this and is run by its owner, or by run().
  MetadataCalls(Env& env, rpc::Client& rpc, MetadataCallOptions options);

  // Runs the rpc client, and follows the members while no request is made, too. For ever.
  Task<> run();

  // What the leader answers. Time in transit does not count against `limit` (README.md).
  // Errors: the leader's own, passed through; kUnsupported
  // when none of the servers is a metadata server; kUnavailable when no attempt was executed,
  // naming what the servers said; kUnknown when one may have been. The message is not sent again
  // once `outdated` says so, or once its group may be gone with an import.
  Task<Result<MetadataAnswer>> ask(rpc::Method method, Buffer message, Duration limit,
                                   GroupId group = kRootGroup, std::function<bool()> outdated = {});

  // Before a server is asked without this: settles which cluster is meant, if that is not known and
  // any of the servers says so. Errors of plurality_cluster_id.
  Task<Result<void>> choose_cluster(Duration limit);
  // kDenied if every server has failed to prove who it is, so that waiting is of no use.
  Result<void> check_some_server_is_trusted() const;

  Duration idle_max() const { return options_.idle_max; }
  void set_attempt_limit(Duration limit) { options_.attempt_limit = limit; }

  // The server that answered as leader last, or was found to succeed it; none at first.
  std::optional<Address> leader(GroupId group = kRootGroup) const;
  // For errors: "metadata leader", or "leader of metadata group 16384".
  std::string leader_in_words(GroupId group) const;
  // A leader has said lately that its group is short of memory.
  bool avoids_inline() const { return env_.now() < inline_avoided_until_; }
  // For calls to one particular metadata server.
  ServerPaths& ways() { return ways_; }
  Routes& routes() { return routes_; }
  ServerAddresses& chunk_servers() { return chunk_servers_; }
  Env& env() const { return env_; }
  const std::shared_ptr<KnownMembers>& members() const { return members_; }
  const std::shared_ptr<KnownWorld>& world() const { return world_; }
  // For how long requests to the group were in transit, so far.
  Duration transit_time(GroupId group) const;
  // The servers that were given.
  const std::vector<Address>& servers() const { return options_.servers; }

 private:
  struct Search;
  // A group has been asked, and has not answered.
  struct Silence {
    Instant since;
    Instant last_failure;
  };

  Task<> follow_members();
  Task<Result<Address>> ask_for_members(std::optional<Address> first);
  Task<Result<void>> make_contact(Search& search);
  Task<Error> after_failure(Search& search, Address to, ServerPaths::Outcome outcome);
  Duration limit_of_attempt(const Search& search, const Address& server) const;
  void note_answer(const Search& search, const Address& server);
  void note_failure(Search& search);
  Duration silent_for(GroupId group) const;
  Task<Result<MetadataAnswer>> attempt(Search& search, rpc::Method method, Buffer message);
  Result<MetadataAnswer> take_reply(Search& search, rpc::Method method, const Address& from,
                                    proto::MetadataReply& body);
  Task<bool> is_stranger(Address server, Duration limit);
  bool is_known_stranger(const Address& server) const;
  bool knows_only_strangers() const;
  Address next_server(Search& search) const;
  void forget_leader(GroupId group, const Address& server);
  void redirected(Search& search, const Address& from, std::string_view address);
  Task<> pause(Search& search);
  std::string refusals() const;
  std::unexpected<Error> give_up(const Search& search, Duration limit) const;

  Env& env_;
  rpc::Client& rpc_;
  MetadataCallOptions options_;
  const std::shared_ptr<KnownMembers> members_;
  FirstContact contact_;
  std::map<GroupId, TransitTime> transit_;
  std::map<GroupId, Address> leaders_;
  std::map<GroupId, Silence> silences_;
  std::map<GroupId, RetryBudget> budgets_;
  Routes routes_;
  ServerAddresses chunk_servers_{*this};
  Instant inline_avoided_until_ = Instant::min();
  std::vector<Address> strangers_;  // of the servers, those of another kind
  size_t first_server_ = 0;  // where the next search begins: anywhere, but behind a silent server
  ServerPaths ways_;
  const std::shared_ptr<KnownWorld> world_;
  const KnownWorld::Watch watch_;
};

}  // namespace dogfs::nodes
