// Join tokens that must not work, and the life of a decoy: a chunk server without free space that
// joins with a genuine token, is revoked or removed, and goes on calling.

#include <algorithm>

#include "core/crypto/signing.h"
#include "core/namespace/api/cluster_version.h"
#include "core/proto/cluster_messages.h"
#include "core/proto/trust.pb.h"
#include "sim/run/workloads/error_judge.h"
#include "sim/run/workloads/trust/intruder.h"

namespace dogfs::sim {
namespace {

constexpr Duration kDecoyTokenLifetime = std::chrono::hours(24);
constexpr NodeId kUnusedMetadataNode{99};
constexpr int kStatusPollsMax = 10;

struct DecoyServer {
  explicit DecoyServer(Intruder& intruder)
      : seed(intruder.env().secret_key()),
        store(intruder.random().next() | 1),
        name(fmt::format("decoy-{:08x}", static_cast<uint32_t>(store.value))) {}

  crypto::Key seed;
  StoreId store;
  std::string name;
  trust::Fingerprint authority{};  // the certificate authority that the decoy's token names
};

// Sends an enrolment request over a new connection.
Task<Result<proto::EnrolReply>> enrol(Intruder& intruder, DecoyServer decoy, crypto::Key token,
                                      trust::Role role) {
  proto::EnrolRequest request;
  request.set_role(static_cast<uint32_t>(role));
  if (role == trust::Role::kMetadata) request.set_node(kUnusedMetadataNode.value);
  request.set_store(decoy.store.value);
  request.set_name(decoy.name);
  request.set_token(std::string(crypto::view(token)));
  rpc::Client& rpc = intruder.rpc_as(trust::Trust::for_first_contact(decoy.seed));
  CO_TRY(body, co_await intruder.ask_leader(rpc, rpc::Method::kEnrol, rpc::serialize(request)));
  proto::EnrolReply reply;
  CO_TRY_VOID(rpc::parse(body, reply));
  co_return reply;
}

Task<> misuse_token(Intruder& intruder, std::string kind, crypto::Key token, trust::Role role) {
  (void)co_await intruder.record_attempt({.kind = std::move(kind), .act = "enrolment"},
                                         enrol(intruder, DecoyServer(intruder), token, role));
}

Task<> invented_token(Intruder& intruder) {
  return misuse_token(intruder, "invented_token", intruder.env().secret_key(), trust::Role::kChunk);
}

Task<> token_of_other_role(Intruder& intruder) {
  std::pair roles(trust::Role::kChunk, trust::Role::kMetadata);
  if (intruder.random().chance(1, 3)) std::swap(roles.first, roles.second);
  const auto token = co_await intruder.security().create_token(roles.first, kDecoyTokenLifetime);
  if (token) co_await misuse_token(intruder, "token_of_other_role", token->secret, roles.second);
}

Task<> altered_token(Intruder& intruder) {
  auto token = co_await intruder.security().create_token(trust::Role::kChunk, kDecoyTokenLifetime);
  if (!token) co_return;
  token->secret[intruder.random().below(token->secret.size())] ^= 1U;
  co_await misuse_token(intruder, "altered_token", token->secret, trust::Role::kChunk);
}

Task<> revoked_token(Intruder& intruder) {
  nodes::SecurityAdmin& admin = intruder.security();
  const auto token = co_await admin.create_token(trust::Role::kChunk, kDecoyTokenLifetime);
  if (!token || !co_await admin.revoke_token(trust::token_id(trust::token_digest(token->secret))))
    co_return;
  co_await misuse_token(intruder, "revoked_token", token->secret, trust::Role::kChunk);
}

// Whether `end` has passed on all running metadata servers, since any may lead and check the token.
bool is_late(Intruder& intruder, WallTime end) {
  return std::ranges::all_of(intruder.scene().cluster.metadata(), [end](Host* host) {
    return !host->up() || host->process()->env().wall_now() > end;
  });
}

Task<Result<proto::EnrolReply>> enrol_late(Intruder& intruder, crypto::Key token, WallTime end) {
  auto reply = co_await enrol(intruder, DecoyServer(intruder), token, trust::Role::kChunk);
  if (reply && !is_late(intruder, end))
    co_return fail(Code::kUnavailable, "a clock was set back meanwhile");
  co_return reply;
}

Task<> late_token(Intruder& intruder) {
  const auto token = co_await intruder.security().create_token(trust::Role::kChunk, 1s);
  const auto report = co_await intruder.security().report();
  if (!token || !report) co_return;
  const auto row = report->state.tokens.find(trust::token_digest(token->secret));
  if (row == report->state.tokens.end()) co_return;
  // Where a wall clock has jumped, the cluster's time follows a monotonic clock, which may be slow.
  const auto drift_ppm = static_cast<int64_t>(intruder.scene().cluster.shape().metadata_drift_ppm);
  co_await intruder.env().sleep(Duration(1100ms) * 1'000'000 / (1'000'000 - drift_ppm));
  const WallTime end = row->second.expires;
  if (std::ranges::all_of(intruder.scene().cluster.metadata(), &Host::up) && is_late(intruder, end))
    (void)co_await intruder.record_attempt({.kind = "late_token", .act = "enrolment"},
                                           enrol_late(intruder, token->secret, end));
}

// Awaits a joining server's request. A denial is excused if its token's authority has been retired.
template <class T>
Task<Result<T>> while_joining(Intruder& intruder, DecoyServer decoy, Task<Result<T>> request) {
  auto result = co_await std::move(request);
  if (result || !result.error().is(Code::kDenied)) co_return result;
  for (;; co_await intruder.env().sleep(Intruder::kPause))
    if (const auto report = co_await intruder.security().report()) {
      if (std::ranges::count(report->state.fingerprints(), decoy.authority) > 0) co_return result;
      co_return fail(Code::kPrecondition, "its authority was retired: {}", result.error());
    }
}

// Revokes the decoy's key. Returns whether the cluster knew that key.
Task<bool> revoke_decoy(Intruder& intruder, DecoyServer decoy) {
  const std::string key =
      trust::fingerprint_text(trust::fingerprint_of(crypto::public_key(decoy.seed)));
  for (;; co_await intruder.env().sleep(Intruder::kPause)) {
    const auto revoked = co_await intruder.security().revoke(key, {.force = true});
    if (revoked || revoked.error().is(Code::kNotFound)) co_return revoked.has_value();
    intruder.env().log().info("{} is not revoked yet: {}", decoy.name, revoked.error());
  }
}

// Returns whether the decoy surely registered. It sends no heartbeat, so it can soon be removed.
Task<bool> register_and_remove(Intruder& intruder, rpc::Client& rpc, DecoyServer decoy) {
  const proto::RegisterRequest request{.kind = placement::NodeKind::kChunk,
                                       .name = decoy.name,
                                       .store = decoy.store,
                                       .address = decoy.name + ":7002",
                                       .disks = {{.capacity_bytes = 1, .used_bytes = 1}},
                                       .newest_version = metadata::newest_cluster_version()};
  ErrorJudge* const errors = intruder.scene().errors;
  const std::function<void()> note_removal = errors != nullptr ? errors->note_full_server() : [] {};
  bool joined = false;
  for (;; co_await intruder.env().sleep(Intruder::kPause)) {
    const auto registered = co_await intruder.record_attempt(
        {.kind = "new_server", .act = "registration", .entitled = true},
        while_joining(
            intruder, decoy,
            intruder.ask_leader(rpc, rpc::Method::kRegisterNode, rpc::serialize(request))));
    joined = registered.has_value();
    if (joined) break;
    if (registered.error().is(Code::kDenied) || registered.error().is(Code::kPrecondition)) break;
  }
  const std::vector<std::string> names{decoy.name};
  for (;; co_await intruder.env().sleep(1s)) {
    const auto removed = co_await intruder.group().change_servers(
        names, nodes::GroupAdmin::ServersAction::kRemove, true);
    if (removed || removed.error().is(Code::kNotFound)) break;
  }
  note_removal();
  co_return joined;
}

Task<> end_decoy(Intruder& intruder, DecoyServer decoy, std::vector<std::string> chain) {
  const bool at_chunk = intruder.random().chance(1, 2);
  Host& server = intruder.any_server(at_chunk ? trust::Role::kChunk : trust::Role::kMetadata);
  const rpc::Method method = at_chunk ? rpc::Method::kShardStat : rpc::Method::kMetadataStatus;
  const Address address = intruder.scene().cluster.address_of(server);
  rpc::Client& kept = intruder.rpc_as(intruder.trust_presenting(decoy.seed, chain));
  (void)co_await kept.call(address, method, Buffer(), Intruder::kCallLimit);

  const bool removes =
      intruder.random().chance(1, 2) && intruder.scene().done.insert("removal").second;
  if (!co_await (removes ? register_and_remove(intruder, kept, decoy)
                         : revoke_decoy(intruder, decoy)))
    co_return;
  const auto report = co_await intruder.security().report();
  if (!report) co_return;
  const uint64_t since = report->state.version;
  intruder.scene().decoys.push_back({.server = decoy.name,
                                     .credentials = {.seed = decoy.seed, .chain = chain},
                                     .ended_since = since});
  for (int i = 0; i < kStatusPollsMax && !intruder.knows(server, since); ++i)
    co_await intruder.env().sleep(Intruder::kPause);
  co_await intruder.probe({.kind = "kept_connection", .since = since}, kept, server, method);
  co_await intruder.probe({.kind = removes ? "removed_server" : "revoked_server", .since = since},
                          intruder.rpc_as(intruder.trust_presenting(decoy.seed, chain)), server,
                          method);
}

// Enrols a fake chunk server twice, as after a lost reply, then misuses its token and ends its key.
Task<> run_decoy_server(Intruder& intruder) {
  constexpr trust::Role kRole = trust::Role::kChunk;
  const auto token = co_await intruder.security().create_token(kRole, kDecoyTokenLifetime);
  if (!token) co_return;
  DecoyServer decoy(intruder);
  decoy.authority = token->authority;
  auto joined = co_await intruder.record_attempt(
      {.kind = "new_server", .act = "enrolment", .entitled = true},
      while_joining(intruder, decoy, enrol(intruder, decoy, token->secret, kRole)));
  if (joined)
    joined = co_await intruder.record_attempt(
        {.kind = "lost_reply", .act = "enrolment", .entitled = true},
        while_joining(intruder, decoy, enrol(intruder, decoy, token->secret, kRole)));
  if (!joined) {
    co_await revoke_decoy(intruder, decoy);
    co_return;
  }
  co_await misuse_token(intruder, "used_token", token->secret, kRole);
  co_await end_decoy(intruder, decoy, {joined->chain().begin(), joined->chain().end()});
}

}  // namespace

std::vector<Intrusion> token_attempts() {
  return {{invented_token}, {altered_token}, {token_of_other_role},
          {revoked_token},  {late_token},    {run_decoy_server}};
}

}  // namespace dogfs::sim
