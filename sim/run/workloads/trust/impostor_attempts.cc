// Holders of a genuine key who impersonate another server, and fake metadata servers.

#include "core/crypto/signing.h"
#include "core/proto/admin_messages.h"
#include "core/proto/cluster_messages.h"
#include "core/proto/metadata.pb.h"
#include "core/proto/raft_codec.h"
#include "core/rpc/server.h"
#include "sim/run/workloads/trust/intruder.h"

namespace dogfs::sim {
namespace {

// A term that no run reaches by elections. A server that accepts the forged message adopts it.
constexpr uint64_t kForgedTerm = 1'000'000;

// Returns a copy that lasts for the attempt, since the groups' merged state gets rebuilt.
const placement::Node* node_named(Intruder& intruder, const std::string& name) {
  const placement::Node* node = intruder.scene().metadata().cluster_map().find(name);
  return node == nullptr ? nullptr : &intruder.keep<placement::Node>(*node);
}

// Returns a client with stolen credentials, whose handshake names their own node or the victim's.
rpc::Client& rpc_of_thief(Intruder& intruder, const SecurityOperator::StolenCredentials& loot,
                          const placement::Node& victim) {
  const placement::Node* named = node_named(intruder, loot.server);
  if (named == nullptr || intruder.random().chance(1, 2)) named = &victim;
  return intruder.rpc_as(intruder.trust_presenting(loot.credentials.seed, loot.credentials.chain),
                         {.node = named->id, .store = named->store});
}

// Sends forged Raft messages. They have no replies, so it then checks whether the term rose.
Task<Result<void>> raise_term(Intruder& intruder, rpc::Client& thief, Address server,
                              Buffer messages) {
  thief.send(server, rpc::Method::kRaftMessages, messages);
  co_await intruder.env().sleep(Intruder::kPause);
  CO_TRY(status, co_await intruder.group().connections().call<proto::MetadataStatusReply>(
                     server, rpc::Method::kMetadataStatus, proto::MetadataStatusRequest(),
                     Intruder::kCallLimit));
  if (status.message.term.value >= kForgedTerm) co_return Result<void>();
  co_return fail(thief.peer(server) ? Code::kDenied : Code::kUnavailable, "the term is still {}",
                 status.message.term);
}

Task<> forge_raft(Intruder& intruder, trust::Role role) {
  const auto* loot = intruder.steal(role);
  Host& server = intruder.any_server(trust::Role::kMetadata);
  const placement::Node* to = node_named(intruder, server.name());
  const placement::Node* from =
      node_named(intruder, intruder.any_server(trust::Role::kMetadata).name());
  if (loot == nullptr || to == nullptr || from == nullptr) co_return;
  if (from == to || from->name == loot->server || !intruder.knows(server)) co_return;
  const raft::Message message{
      {kRootGroup, {from->id, from->store}, {to->id, to->store}, Term(kForgedTerm)},
      raft::AppendRequest()};
  Buffer messages = proto::encode_raft_frames({&message, 1}).front();
  (void)co_await intruder.record_attempt(
      {.kind = fmt::format("raft_of_{}", role == trust::Role::kChunk ? "chunk_server" : "peer"),
       .act = fmt::format("a Raft message of {} in the name of {}", loot->server, from->name),
       .server = server.name()},
      raise_term(intruder, rpc_of_thief(intruder, *loot, *from),
                 intruder.scene().cluster.address_of(server), std::move(messages)));
}

Task<> raft_of_chunk_server(Intruder& intruder) {
  return forge_raft(intruder, trust::Role::kChunk);
}
Task<> raft_of_peer(Intruder& intruder) { return forge_raft(intruder, trust::Role::kMetadata); }

template <class Request>
Request request_of(const placement::Node& node) {
  Request request;
  request.node = node.id;
  request.store = node.store;
  return request;
}

proto::RegisterRequest registration_of(const placement::Node& node) {
  auto request = request_of<proto::RegisterRequest>(node);
  request.kind = node.kind;
  request.name = node.name;
  request.address = node.address;
  request.zone = node.zone;
  request.newest_version = node.newest_version;
  request.disks.push_back({.capacity_bytes = node.capacity_bytes});
  return request;
}

Task<> report_for_another(Intruder& intruder) {
  const auto* loot = intruder.steal(trust::Role::kChunk);
  const placement::Node* victim =
      node_named(intruder, intruder.any_server(trust::Role::kChunk).name());
  if (loot == nullptr || victim == nullptr || victim->name == loot->server) co_return;
  const std::pair<rpc::Method, Buffer> reports[] = {
      {rpc::Method::kHeartbeat, rpc::serialize(request_of<proto::HeartbeatRequest>(*victim))},
      {rpc::Method::kShardReport, rpc::serialize(request_of<proto::ShardReportRequest>(*victim))},
      {rpc::Method::kChunkCall, rpc::serialize(request_of<proto::ChunkCall>(*victim))},
      {rpc::Method::kRegisterNode, rpc::serialize(registration_of(*victim))}};
  const auto& [method, message] = reports[intruder.random().below(std::size(reports))];
  (void)co_await intruder.record_attempt(
      {.kind = "report_for_another",
       .act = fmt::format("{} of {} for {}", rpc::method_name(method), loot->server, victim->name)},
      intruder.ask_leader(rpc_of_thief(intruder, *loot, *victim), method, message));
}

// Runs a fake metadata server. Succeeds if the victim's client sends it a request.
Task<Result<void>> lure_victim(Intruder& intruder, std::shared_ptr<trust::Trust> shown,
                               trust::ClientCredentials victim) {
  Env& env = intruder.env_as(std::move(shown));
  CO_TRY(listener, env.network().listen({intruder.host().name(), 0}));
  const Address address = listener->address();
  bool& heard = intruder.keep<bool>(false);
  auto& server = intruder.keep<rpc::Server>(
      env, rpc::Identity{.cluster = intruder.scene().cluster.client_options().cluster,
                         .node = NodeId(1)});
  server.handle_directly(rpc::Method::kMetadataQuery,
                         [&heard](const rpc::Call&, rpc::Responder respond) {
                           heard = true;
                           respond(rpc::Reply());
                         });
  intruder.spawn(server.serve(std::move(listener)));
  const auto reply =
      co_await intruder.rpc_as(Keyring::trust_of(victim))
          .call(address, rpc::Method::kMetadataQuery, Buffer(), Intruder::kCallLimit);
  if (heard || reply) co_return Result<void>();
  co_return fail(Code::kDenied, "{}", reply.error());
}

Task<> impersonate_server(Intruder& intruder, std::string kind, std::shared_ptr<trust::Trust> shown,
                          trust::ClientCredentials victim) {
  (void)co_await intruder.record_attempt(
      {.kind = std::move(kind), .act = "posing as a metadata server"},
      lure_victim(intruder, std::move(shown), std::move(victim)));
}

Task<> chunk_server_poses(Intruder& intruder) {
  const auto* loot = intruder.steal(trust::Role::kChunk);
  if (loot == nullptr) co_return;
  trust::ClientCredentials victim = Keyring::root();
  if (intruder.random().chance(1, 2))
    victim.authorities = intruder.scene().security.state().fingerprints();
  co_await impersonate_server(
      intruder, "chunk_server_poses",
      intruder.trust_presenting(loot->credentials.seed, loot->credentials.chain), victim);
}

Task<> open_server_poses(Intruder& intruder) {
  return impersonate_server(intruder, "open_server_poses", nullptr, Keyring::root());
}

// The impostor knows the victim's public key, and shows a genuine or a self-made endorsement.
Task<> other_cluster_poses(Intruder& intruder) {
  const crypto::Key authority = intruder.env().secret_key();
  const crypto::Key key = crypto::public_key(authority);
  const std::string certificate = trust::certify_authority(authority, key);
  trust::ServerCredentials shown{.seed = intruder.env().secret_key()};
  shown.chain = {trust::certify_server(authority, {.role = trust::Role::kMetadata,
                                                   .key = crypto::public_key(shown.seed),
                                                   .node = NodeId(1),
                                                   .name = "meta-1"}),
                 certificate};
  shown.state = {.version = 1,
                 .mode = trust::Mode::kRequire,
                 .authorities = {{.key = key, .certificate = certificate}},
                 .root_keys = intruder.scene().security.state().root_keys};
  if (intruder.random().chance(2, 3))
    for (auto& [public_key, root] : shown.state.root_keys)
      root.endorsement = trust::endorse(authority, trust::fingerprint_of(key));
  return impersonate_server(intruder, "other_cluster_poses",
                            trust::Trust::of_server(std::move(shown)), Keyring::root());
}

}  // namespace

std::vector<Intrusion> impostor_attempts() {
  return {{raft_of_chunk_server}, {raft_of_peer, 2},   {report_for_another, 2},
          {chunk_server_poses},   {open_server_poses}, {other_cluster_poses}};
}

}  // namespace dogfs::sim
