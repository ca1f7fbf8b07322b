#include "nodes/metadata/membership/cluster_discovery.h"

#include <algorithm>

#include "core/env/nursery.h"
#include "core/env/repeated_warning.h"
#include "core/proto/admin_messages.h"
#include "core/proto/metadata.pb.h"
#include "core/rpc/server.h"
#include "core/rpc/waits.h"
#include "nodes/metadata/raft/damage_history.h"
#include "nodes/metadata/raft/leader_replies.h"
#include "nodes/metadata/security/trust/own_trust.h"
#include "nodes/transport/cluster_vote.h"
#include "nodes/transport/members/lost_log.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kListenFor = 4s;  // the wait for calls from an existing cluster before bootstrap
constexpr Duration kAskOthersEvery = 500ms;
constexpr Duration kAskOthersLimit = waits::kAnswer;
constexpr Duration kSayEvery = std::chrono::minutes(1);
constexpr Duration kUntilAnswered = 200ms;  // time for the last reply to be sent

class ClusterDiscovery {
 public:
  ClusterDiscovery(Env& env, DiscoveryOptions options, ServerTrust& trust);
  Task<Result<DiscoveryResult>> run();

 private:
  // A server of an existing cluster that has called this address.
  struct CallingMember {
    rpc::Peer peer;
    bool is_metadata = false;
  };

  void handle(rpc::Method method, Task<Result<rpc::Reply>> (ClusterDiscovery::*handler)(rpc::Call));
  Task<> wait(Nursery& children, std::unique_ptr<Listener> listener);
  Task<> ask_others();
  void log_wait_reason();
  void found_if_unknown();
  Error refusal() const;

  Task<Result<rpc::Reply>> refuse(rpc::Call call);
  Task<Result<rpc::Reply>> refuse_seeker(rpc::Call call);
  Task<Result<rpc::Reply>> answer_status_call(rpc::Call call);
  Task<Result<rpc::Reply>> take_greeting(rpc::Call call);
  Task<Result<rpc::Reply>> found(rpc::Call call);
  Task<Result<void>> accept_bootstrap_secrets(trust::Principal caller, std::string bytes);
  void note_calling_member(const rpc::Peer& peer, bool is_metadata);
  void enter(Result<DiscoveryResult> outcome);

  Env& env_;
  const DiscoveryOptions options_;
  ServerTrust& trust_;
  proto::DamageReport damage_;  // a server that stopped while it set its log aside has no identity
  bool bootstrap_settings_ = false;
  rpc::Server server_;
  std::optional<CallingMember> seeker_;
  std::optional<Result<DiscoveryResult>> outcome_;
  Event state_changed_;
  Instant said_ = Instant::min();
  RepeatedWarning complaint_;
};

ClusterDiscovery::ClusterDiscovery(Env& env, DiscoveryOptions options, ServerTrust& trust)
    : env_(env),
      options_(std::move(options)),
      trust_(trust),
      server_(env, {.cluster = {}, .node = options_.node, .store = {}, .credentials = {}}),
      state_changed_(env),
      complaint_(env) {
  using rpc::Method;
  for (const Method method :
       {Method::kMetadataExecute, Method::kMetadataQuery, Method::kMetadataStaleQuery,
        Method::kMetadataExport, Method::kTransferLeadership, Method::kRaiseVersion,
        Method::kChangeGroups, Method::kCallGroup, Method::kRaftSnapshotPiece, Method::kRaftProbe,
        Method::kEnrol, Method::kFetchTrust, Method::kChangeTrust, Method::kChangeRootKey,
        Method::kCertifyGateway, Method::kHttpsAuthorities})
    handle(method, &ClusterDiscovery::refuse);
  for (const Method method :
       {Method::kRegisterNode, Method::kHeartbeat, Method::kShardReport, Method::kChunkCall})
    handle(method, &ClusterDiscovery::refuse_seeker);
  handle(Method::kMetadataStatus, &ClusterDiscovery::answer_status_call);
  handle(Method::kJoinGroup, &ClusterDiscovery::take_greeting);
  handle(Method::kChangeGroup, &ClusterDiscovery::found);
  server_.handle_one_way(Method::kRaftMessages,
                         [this](const rpc::Call& call) { note_calling_member(call.peer, true); });
}

void ClusterDiscovery::handle(rpc::Method method,
                              Task<Result<rpc::Reply>> (ClusterDiscovery::*handler)(rpc::Call)) {
  server_.handle(method,
                 [this, handler](rpc::Call call) { return (this->*handler)(std::move(call)); });
}

Task<Result<DiscoveryResult>> ClusterDiscovery::run() {
  damage_ = co_await read_damage_history(env_);
  auto listener = env_.network().listen(options_.listen);
  if (!listener) co_return fail(listener.error());
  options_.listening();
  co_await nursery(env_, [&](Nursery& children) { return wait(children, std::move(*listener)); });
  co_return std::move(*outcome_);
}

Task<> ClusterDiscovery::wait(Nursery& children, std::unique_ptr<Listener> listener) {
  children.spawn(server_.serve(std::move(listener)));
  const Instant end = env_.now() + kListenFor;
  while (!outcome_) {
    if (!options_.others.empty()) co_await ask_others();
    if (options_.founds && env_.now() >= end) found_if_unknown();
    if (outcome_) break;
    log_wait_reason();
    co_await state_changed_.wait_for(kAskOthersEvery);
  }
  co_await env_.sleep(kUntilAnswered);
}

void ClusterDiscovery::enter(Result<DiscoveryResult> outcome) {
  if (!outcome_) outcome_ = std::move(outcome);
  state_changed_.notify();
}

Task<> ClusterDiscovery::ask_others() {
  const auto cluster = co_await plurality_cluster_id(env_, options_.others, kAskOthersLimit);
  if (!cluster && !cluster.error().is(Code::kUnavailable))
    complaint_.say("it does not join yet: {}", cluster.error().message);
  if (cluster && *cluster) enter(DiscoveryResult{.cluster = *cluster, .others = {}, .policy = {}});
}

void ClusterDiscovery::log_wait_reason() {
  if (said_ != Instant::min() && env_.now() < said_ + kSayEvery) return;
  said_ = env_.now();
  if (damage_.found > 0) {
    env_.log().warning("{}. {}", lost_log_text("this server", damage_.reason), kLostLogAdvice);
    return;
  }
  if (options_.founds) {
    env_.log().info(
        "{} is empty: listens for {} s whether a cluster knows this server, before it "
        "founds one",
        options_.directory, to_ms(kListenFor) / 1000);
    return;
  }
  std::string others;
  for (const Address& other : options_.others)
    others += (others.empty() ? "" : ", ") + other.to_string();
  env_.log().warning(
      "{} is empty. If this server had data, its disk is not mounted: stop it and mount it. "
      "Otherwise it joins as soon as a metadata server of a cluster answers at {}. To create a new "
      "cluster, once, and on one server: dogfs admin init {}",
      options_.directory, others.empty() ? "another address" : others,
      options_.advertise.to_string());
}

// --- Bootstrap without an operator ---

void ClusterDiscovery::note_calling_member(const rpc::Peer& peer, bool is_metadata) {
  if (!peer.identity.cluster || !peer.identity.store) return;  // the peer is no server of a cluster
  if (!seeker_ || is_metadata) seeker_ = {peer, is_metadata};
}

void ClusterDiscovery::found_if_unknown() {
  // Calls of chunk servers are expected when a cluster that lost its metadata is created again
  // under its old id.
  const bool expected =
      seeker_ && !seeker_->is_metadata && seeker_->peer.identity.cluster == options_.cluster;
  if (seeker_ && !expected) return enter(fail(refusal()));
  const ClusterId cluster =
      options_.cluster ? options_.cluster : ClusterId(env_.random().next() | 1);
  enter(DiscoveryResult{.cluster = cluster, .founds = true, .others = {}, .policy = {}});
}

Error ClusterDiscovery::refusal() const {
  const std::string known = fmt::format(
      "{} is empty, but {} servers of cluster {:016x} look for this server at {}, from {}: no "
      "cluster is founded. If its disk is not mounted, mount it and start this server again. ",
      options_.directory, seeker_->is_metadata ? "metadata" : "chunk",
      seeker_->peer.identity.cluster.value, options_.advertise.to_string(),
      seeker_->peer.address.host);
  if (seeker_->is_metadata)
    return {Code::kExists,
            known +
                "If it is lost, give --join with the address of another metadata server in "
                "place of --bootstrap: they send it what they have"};
  return {Code::kExists,
          known + fmt::format("If it is lost, and no other metadata server is left, add "
                              "--cluster-id {:016x} and bring the names back with: dogfs admin "
                              "import. For another cluster, take another address",
                              seeker_->peer.identity.cluster.value)};
}

// --- Requests of others ---

Task<Result<rpc::Reply>> ClusterDiscovery::refuse(rpc::Call) {
  co_return fail(Code::kUnavailable, "{} belongs to no cluster yet",
                 options_.advertise.to_string());
}

Task<Result<rpc::Reply>> ClusterDiscovery::refuse_seeker(rpc::Call call) {
  note_calling_member(call.peer, false);
  co_return co_await refuse(std::move(call));
}

Task<Result<rpc::Reply>> ClusterDiscovery::answer_status_call(rpc::Call) {
  proto::MetadataStatusReply reply{.node = options_.node, .role = "waiting"};
  if (damage_.found > 0) reply.damage = damage_;
  co_return rpc::Reply{rpc::serialize(reply), {}};
}

// The caller is a member of the group that this server belonged to before it lost its directory.
Task<Result<rpc::Reply>> ClusterDiscovery::take_greeting(rpc::Call call) {
  proto::JoinGroupRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  const ClusterId cluster = call.peer.identity.cluster;
  note_calling_member(call.peer, true);
  DiscoveryResult entry{.cluster = cluster, .others = {}, .policy = {}};
  for (const auto& member : request.members()) {
    auto address = Address::parse(member.address());
    if (address && member.node() != options_.node.value) entry.others.push_back(*address);
  }
  // An operator who named a cluster id wants a bootstrap, so gets an error instead of a join.
  const bool joins = options_.founds && !options_.cluster && cluster && !entry.others.empty();
  if (joins && !outcome_) {
    env_.log().warning(
        "{} is empty, but cluster {:016x} knows this server: it founds none, and joins that again. "
        "If its disk is not mounted, mount it and start this server again: nothing is lost",
        options_.directory, cluster.value);
    enter(std::move(entry));
  }
  co_return co_await refuse(std::move(call));
}

// The server gets its certificate before the cluster exists. If it dies in between, the holder of
// the root key can still create the cluster.
Task<Result<void>> ClusterDiscovery::accept_bootstrap_secrets(trust::Principal caller,
                                                              std::string bytes) {
  if (!caller.key) co_return fail(Code::kDenied, "an authority's key is taken over TLS only");
  CO_TRY(foundation, trust::BootstrapSecrets::decode(bytes));
  const struct Founding {
    bool& flag;
    ~Founding() { flag = false; }
  } founding{bootstrap_settings_ = true};
  co_return co_await trust_.self_certify(std::move(foundation),
                                         {.node = options_.node, .name = options_.name});
}

// Handles an operator's request to create a cluster (dogfs admin init).
Task<Result<rpc::Reply>> ClusterDiscovery::found(rpc::Call call) {
  proto::ChangeGroupRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  if (!request.has_found()) co_return co_await refuse(std::move(call));
  DiscoveryResult entry{
      .cluster = ClusterId(request.found().cluster()), .founds = true, .others = {}, .policy = {}};
  if (!entry.cluster) entry.cluster = ClusterId(env_.random().next() | 1);
  if (!request.found().policy().empty()) {
    CO_TRY(policy, placement::Policy::parse(request.found().policy()));
    entry.policy = policy;
  }
  // One of the other servers may have created a cluster a moment ago.
  if (!options_.others.empty()) co_await ask_others();
  if (outcome_ || bootstrap_settings_)
    co_return fail(Code::kExists, "this server joins a cluster already: another one was created");
  if (!request.found().foundation().empty())
    CO_TRY_VOID(
        co_await accept_bootstrap_secrets(call.peer.principal, request.found().foundation()));
  proto::ChangeGroupReply reply;
  reply.add_plan(fmt::format("cluster {:016x} is created by {}; the other metadata servers join it",
                             entry.cluster.value, options_.advertise.to_string()));
  enter(std::move(entry));
  co_return leader_reply(LogIndex(), reply.SerializeAsString());
}

}  // namespace

Task<Result<DiscoveryResult>> find_entry(Env& env, DiscoveryOptions options) {
  if (options.name.empty()) options.name = fmt::format("meta-{}", options.node);
  OwnTrust trust(env, options.trust);
  options.others = trust.server().with_token_servers(std::move(options.others));
  // The server must not ask itself.
  std::erase(options.others, options.listen);
  std::erase(options.others, options.advertise);
  CO_TRY_VOID(
      co_await trust.establish({.node = options.node, .name = options.name}, options.others));
  ClusterDiscovery entrance(env, std::move(options), trust.server());
  co_return co_await entrance.run();
}

}  // namespace dogfs::nodes
