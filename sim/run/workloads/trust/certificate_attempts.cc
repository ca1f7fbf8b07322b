// Callers with no key, with a forged certificate, or with a genuine certificate of the wrong role.

#include <algorithm>
#include <tuple>

#include "core/crypto/signing.h"
#include "core/proto/root_key.pb.h"
#include "sim/run/workloads/trust/forbidden.h"
#include "sim/run/workloads/trust/intruder.h"

namespace dogfs::sim {
namespace {

using trust::Role;

Task<> call_as(Intruder& intruder, AccessAttempt access_attempt,
               std::shared_ptr<trust::Trust> identity, ForbiddenCall call) {
  return intruder.probe(std::move(access_attempt), intruder.rpc_as(std::move(identity)),
                        intruder.any_server(call.server), call.method);
}

// Impersonates the server whose credentials are `loot`, and makes a call that it may make.
Task<> claim(Intruder& intruder, AccessAttempt access_attempt,
             const SecurityOperator::StolenCredentials* loot, crypto::Key seed,
             std::vector<std::string> chain) {
  return call_as(intruder, std::move(access_attempt),
                 intruder.trust_presenting(seed, std::move(chain)),
                 generate_privileged_call(intruder.random(), loot->role));
}

const SecurityOperator::StolenCredentials* steal_any(Intruder& intruder) {
  return intruder.steal(intruder.random().chance(1, 2) ? Role::kChunk : Role::kMetadata);
}

// Returns a certificate by `issuer` for the key of `seed` in the server's name, and then `chain`.
std::vector<std::string> certified_by(Intruder& intruder, const crypto::Key& issuer,
                                      std::vector<std::string> chain,
                                      const SecurityOperator::StolenCredentials& loot,
                                      const crypto::Key& seed) {
  const placement::Node* node = intruder.scene().metadata().cluster_map().find(loot.server);
  const trust::Principal server{.role = loot.role,
                                .key = crypto::public_key(seed),
                                .node = node == nullptr ? NodeId() : node->id,
                                .name = loot.server};
  chain.insert(chain.begin(), trust::certify_server(issuer, server));
  return chain;
}

Task<> no_key(Intruder& intruder) {
  return call_as(intruder, {.kind = "no_key"}, nullptr,
                 generate_forbidden_call(intruder.random(), Role::kNobody));
}

Task<> unknown_key(Intruder& intruder) {
  const crypto::Key seed = intruder.env().secret_key();
  return call_as(intruder, {.kind = "unknown_key"},
                 intruder.trust_presenting(seed, {trust::certify_self(seed)}),
                 generate_forbidden_call(intruder.random(), Role::kStranger));
}

Task<> other_cluster(Intruder& intruder) {
  const auto* loot = steal_any(intruder);
  if (loot == nullptr) co_return;
  const crypto::Key authority = intruder.env().secret_key();
  const crypto::Key seed = intruder.env().secret_key();
  std::vector<std::string> chain{
      trust::certify_authority(authority, crypto::public_key(authority))};
  // Sometimes appends the genuine authority's public certificates, which must not validate the
  // chain.
  if (intruder.random().chance(1, 2))
    chain.insert(chain.end(), loot->credentials.chain.begin() + 1, loot->credentials.chain.end());
  co_await claim(intruder, {.kind = "other_cluster"}, loot, seed,
                 certified_by(intruder, authority, std::move(chain), *loot, seed));
}

// A genuine certificate in which the key is overwritten: only the signature is wrong.
Task<> altered_certificate(Intruder& intruder) {
  const auto* loot = steal_any(intruder);
  if (loot == nullptr) co_return;
  const crypto::Key seed = intruder.env().secret_key();
  std::vector<std::string> chain = loot->credentials.chain;
  const size_t at = chain.front().find(crypto::view(crypto::public_key(loot->credentials.seed)));
  CHECK(at != std::string::npos, "the certificate of {} lacks its key", loot->server);
  chain.front().replace(at, crypto::kKeyBytes, crypto::view(crypto::public_key(seed)));
  co_await claim(intruder, {.kind = "altered_certificate"}, loot, seed, std::move(chain));
}

// Reuses a genuine signature on a certificate with another role, node or name.
Task<> forged_certificate_field(Intruder& intruder) {
  constexpr size_t kCertificateSignatureBytes = 64;
  const auto* loot = steal_any(intruder);
  if (loot == nullptr) co_return;
  const SecurityOperator& security = intruder.scene().security;
  const auto genuine =
      trust::verify_chain(loot->credentials.chain, security.state().fingerprints());
  if (!genuine || !security.secrets_by_authority().contains(genuine->issuer)) co_return;
  const crypto::Key issuer = security.secrets_by_authority().at(genuine->issuer).seed;
  // Uses a new key, because a key that the cluster has pinned needs no certificate.
  const crypto::Key seed = intruder.env().secret_key();
  trust::Principal claimed = genuine->server;
  claimed.key = crypto::public_key(seed);
  std::vector<trust::Principal> certified(3, claimed);
  certified[0].role = claimed.role == Role::kChunk ? Role::kMetadata : Role::kChunk;
  ++certified[1].node.value;
  certified[2].name += 'x';
  const std::string other =
      trust::certify_server(issuer, certified[intruder.random().below(certified.size())]);
  std::vector<std::string> chain = loot->credentials.chain;
  chain.front() = trust::certify_server(issuer, claimed);
  std::copy_n(other.rbegin(), kCertificateSignatureBytes, chain.front().rbegin());
  co_await claim(intruder, {.kind = "forged_certificate_field"}, loot, seed, std::move(chain));
}

Task<> signed_by_server(Intruder& intruder) {
  const auto* issuer = intruder.steal(Role::kChunk);
  const auto* loot = steal_any(intruder);
  if (issuer == nullptr || loot == nullptr) co_return;
  const crypto::Key seed = intruder.env().secret_key();
  co_await claim(
      intruder, {.kind = "signed_by_server"}, loot, seed,
      certified_by(intruder, issuer->credentials.seed, issuer->credentials.chain, *loot, seed));
}

Task<> stolen_chain(Intruder& intruder) {
  const auto* loot = steal_any(intruder);
  if (loot == nullptr) co_return;
  co_await claim(intruder, {.kind = "stolen_chain"}, loot, intruder.env().secret_key(),
                 loot->credentials.chain);
}

Task<> retired_authority(Intruder& intruder) {
  const SecurityOperator& security = intruder.scene().security;
  const auto& authorities = security.state().authorities;
  const trust::Authority& old = authorities[intruder.random().below(authorities.size())];
  const auto* loot = steal_any(intruder);
  if (!old.retired || loot == nullptr) co_return;
  const trust::BootstrapSecrets& leaked = security.secrets_by_authority().at(old.key);
  const crypto::Key seed = intruder.env().secret_key();
  co_await claim(intruder, {.kind = "retired_authority", .since = security.state().version}, loot,
                 seed, certified_by(intruder, leaked.seed, leaked.chain, *loot, seed));
}

// Calls with a server key that was revoked, or replaced by a renewal.
Task<> ended_key(Intruder& intruder) {
  std::vector<const SecurityOperator::StolenCredentials*> ended;
  for (const auto& [key, loot] : intruder.scene().security.stolen_credentials())
    if (loot.ended_since > 0) ended.push_back(&loot);
  if (ended.empty()) co_return;
  const auto* loot = ended[intruder.random().below(ended.size())];
  co_await claim(intruder, {.kind = "ended_key", .since = loot->ended_since}, loot,
                 loot->credentials.seed, loot->credentials.chain);
}

// Calls with the latest key that the server knows as revoked, which a restart would forget first.
Task<> revoked_earlier(Intruder& intruder) {
  Host& server = intruder.any_server(Role::kMetadata);
  const auto& decoys = intruder.scene().decoys;
  const auto known = std::find_if(decoys.rbegin(), decoys.rend(), [&](const auto& decoy) {
    return intruder.knows(server, decoy.ended_since);
  });
  if (known == decoys.rend()) co_return;
  const trust::ServerCredentials& revoked = known->credentials;
  co_await intruder.probe({.kind = "revoked_earlier", .since = known->ended_since},
                          intruder.rpc_as(intruder.trust_presenting(revoked.seed, revoked.chain)),
                          server, rpc::Method::kMetadataStatus);
}

Task<> server_beyond_its_role(Intruder& intruder) {
  const auto* loot = steal_any(intruder);
  if (loot == nullptr) co_return;
  co_await call_as(intruder, {.kind = "server_beyond_its_role"},
                   intruder.trust_presenting(loot->credentials.seed, loot->credentials.chain),
                   generate_forbidden_call(intruder.random(), loot->role));
}

Task<> gateway_beyond_its_role(Intruder& intruder) {
  trust::ClientCredentials gateway = Keyring::root();
  gateway.use = trust::KeyUse::kGateway;
  return call_as(intruder, {.kind = "gateway_beyond_its_role"}, Keyring::trust_of(gateway),
                 generate_forbidden_call(intruder.random(), Role::kGateway));
}

// Succeeds only if the leader reveals the root keys. A mere reply is no violation: a lagging server
// does not know the user, and unknown callers may ask whether their key is a root key.
Task<Result<void>> ask_for_root_keys(Intruder& intruder, rpc::Client& rpc) {
  CO_TRY(body, co_await intruder.ask_leader(rpc, rpc::Method::kChangeRootKey, Buffer()));
  proto::RootKeyReply reply;
  CO_TRY_VOID(rpc::parse(body, reply));
  if (reply.refused()) co_return fail(Code::kDenied, "the key is no root key");
  co_return Result<void>();
}

// The user has the cluster's fingerprint, so that chunk servers can be called directly.
Task<> user_beyond_its_role(Intruder& intruder) {
  if (!co_await intruder.user("mallory", "")) co_return;
  trust::ClientCredentials mallory = Keyring::credentials_of("mallory");
  mallory.authorities = intruder.scene().security.state().fingerprints();
  const ForbiddenCall call = generate_forbidden_call(intruder.random(), Role::kUser);
  rpc::Client& rpc = intruder.rpc_as(Keyring::trust_of(mallory));
  AccessAttempt access_attempt{.kind = "user_beyond_its_role",
                               .act = std::string(rpc::method_name(call.method))};
  if (call.method == rpc::Method::kChangeRootKey)
    std::ignore = co_await intruder.record_attempt(std::move(access_attempt),
                                                   ask_for_root_keys(intruder, rpc));
  else
    co_await intruder.probe(std::move(access_attempt), rpc, intruder.any_server(call.server),
                            call.method);
}

}  // namespace

std::vector<Intrusion> certificate_attempts() {
  return {{no_key, 2},
          {unknown_key},
          {other_cluster},
          {altered_certificate},
          {forged_certificate_field},
          {signed_by_server},
          {stolen_chain},
          {retired_authority, 2},
          {ended_key, 2},
          {revoked_earlier, 3},
          {server_beyond_its_role},
          {gateway_beyond_its_role},
          {user_beyond_its_role}};
}

}  // namespace dogfs::sim
