// Tests that relayed requests keep their caller's rights, and that only metadata servers may relay.

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "core/rpc/relay.h"
#include "sim/run/workloads/error_judge.h"
#include "sim/run/workloads/trust/intruder.h"

namespace dogfs::sim {
namespace {

// As Intruder::probe: any answer of the handler, also an error, counts as served.
Result<void> reached_handler(const Result<rpc::Reply>& reply) {
  constexpr Code kStoppedBefore[] = {Code::kDenied, Code::kUnavailable, Code::kUnknown,
                                     Code::kUnsupported};
  if (reply || std::ranges::count(kStoppedBefore, reply.error().code) == 0) return {};
  return fail(reply.error());
}

Task<Result<void>> send_by_relay(rpc::Client& rpc, Address relay, rpc::RelayOrder order) {
  CO_TRY(reply, rpc::unwrap_outcome(co_await rpc.call(std::move(relay), rpc::Method::kRelay,
                                                      Buffer(), Intruder::kCallLimit,
                                                      rpc::encode_relay_order(order))));
  co_return reached_handler(reply);
}

// A reset connection is no outage for promise P8, since the product's clients repeat their request.
Task<Result<void>> send_again_after_resets(rpc::Client& rpc, Address relay, rpc::RelayOrder order) {
  constexpr int kAttemptsMax = 3;
  for (int attempt = 1;; ++attempt) {
    auto sent = co_await send_by_relay(rpc, relay, order);
    if (sent || !kOutageCodes.has(sent.error().code) || attempt == kAttemptsMax) co_return sent;
  }
}

// The target server authorizes the request, whichever server relays it.
Task<> probe_by_relay(Intruder& intruder, AccessAttempt access_attempt,
                      std::shared_ptr<trust::Trust> caller, rpc::Method method) {
  const Cluster& cluster = intruder.scene().cluster;
  const Host& target = intruder.any_server(trust::Role::kMetadata);
  const Host& relay = intruder.any_server(trust::Role::kMetadata);
  if (!intruder.knows(target, access_attempt.since)) co_return;
  access_attempt.act = fmt::format("{} through {}", rpc::method_name(method), relay.name());
  access_attempt.server = target.name();
  const auto send = access_attempt.entitled ? send_again_after_resets : send_by_relay;
  (void)co_await intruder.record_attempt(
      std::move(access_attempt),
      send(intruder.rpc_as(std::move(caller)), cluster.address_of(relay),
           {.method = method, .target = cluster.advertised_address(target)}));
}

// A user sends, through a relay, a call that the relaying server may make but the user may not.
Task<> relayed_beyond_its_role(Intruder& intruder) {
  const auto user = co_await intruder.user("mallory", "");
  if (!user) co_return;
  const auto method =
      intruder.random().chance(1, 2) ? rpc::Method::kCallGroup : rpc::Method::kFetchTrust;
  co_await probe_by_relay(intruder, {.kind = "relayed_beyond_its_role"}, *user, method);
}

// An admin's relayed export must be served, although the relaying server itself may not export.
Task<> relayed_admin(Intruder& intruder) {
  return probe_by_relay(intruder, {.kind = "relayed_admin", .entitled = true},
                        Keyring::trust_of(Keyring::root()), rpc::Method::kMetadataExport);
}

Task<Result<void>> send_voucher(rpc::Client& rpc, Address target, rpc::RelayedIdentity voucher) {
  CO_TRY(wrapped, co_await rpc.call(std::move(target), rpc::Method::kRelayed, Buffer(),
                                    Intruder::kCallLimit, rpc::encode_voucher(voucher)));
  CO_TRY(reply, rpc::unwrap_outcome(std::move(wrapped)));
  co_return reached_handler(reply);
}

// `relay` asks for the status in the name of `caller`.
Task<> relay_as_caller(Intruder& intruder, AccessAttempt access_attempt,
                       std::shared_ptr<trust::Trust> relay, TlsProof caller, const Host* target) {
  const rpc::RelayedIdentity voucher{
      .method = rpc::Method::kMetadataStatus,
      .peer = {.address = {intruder.host().name(), 1}, .window = rpc::Options().window},
      .proof = std::move(caller)};
  rpc::Client& rpc = intruder.rpc_as(std::move(relay), {.node = NodeId(1)});
  (void)co_await intruder.record_attempt(
      std::move(access_attempt),
      send_voucher(rpc, intruder.scene().cluster.address_of(*target), voucher));
}

// A user or a chunk server claims to be a metadata server, and to relay for the root key. That
// key's public half is no secret.
Task<> false_voucher(Intruder& intruder) {
  const auto user = co_await intruder.user("mallory", "");
  const auto* loot = intruder.steal(trust::Role::kChunk);
  const Host& target = intruder.any_server(trust::Role::kMetadata);
  if (!user || loot == nullptr || !intruder.knows(target)) co_return;
  auto caller = intruder.random().chance(1, 2)
                    ? *user
                    : intruder.trust_presenting(loot->credentials.seed, loot->credentials.chain);
  const AccessAttempt access_attempt{
      .kind = "false_voucher", .act = "relayed", .server = target.name()};
  const auto root = Keyring::trust_of(Keyring::root());
  co_await relay_as_caller(intruder, access_attempt, std::move(caller), root->identity()->proof,
                           &target);
}

// The intruder plays a relay that has not heard of the revocation, with a metadata server's key.
Task<> relayed_with_ended_key(Intruder& intruder) {
  const auto* relay = intruder.steal(trust::Role::kMetadata);
  const Host& target = intruder.any_server(trust::Role::kMetadata);
  if (relay == nullptr || intruder.scene().decoys.empty()) co_return;
  const SecurityOperator::StolenCredentials& revoked = intruder.scene().decoys.back();
  if (!intruder.knows(target, revoked.ended_since)) co_return;
  const AccessAttempt access_attempt{.kind = "relayed_with_ended_key",
                                     .act = "relayed",
                                     .server = target.name(),
                                     .since = revoked.ended_since};
  const auto caller =
      intruder.trust_presenting(revoked.credentials.seed, revoked.credentials.chain);
  co_await relay_as_caller(
      intruder, access_attempt,
      intruder.trust_presenting(relay->credentials.seed, relay->credentials.chain),
      caller->identity()->proof, &target);
}

}  // namespace

std::vector<Intrusion> relay_attempts() {
  return {{relayed_beyond_its_role}, {relayed_with_ended_key}, {relayed_admin}, {false_voucher}};
}

}  // namespace dogfs::sim
