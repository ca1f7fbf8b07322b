#include "core/trust/trust.h"

#include <algorithm>

#include "core/crypto/signing.h"
#include "core/trust/changes.h"

namespace dogfs::trust {
namespace {

constexpr size_t kVerifiedChainsMax = 4096;
constexpr size_t kUnprovenHostsMax = 256;
constexpr size_t kRefusalsMax = 256;
constexpr Duration kSameRefusalWithin = 5s;
// Tells a client that the server's user list may be incomplete. Unsigned: it only selects an error.
constexpr std::string_view kUsersLag = "?";

}  // namespace

crypto::Key capability_key(const crypto::Key& authority_seed, const crypto::Key& server) {
  return crypto::derive(crypto::view(authority_seed), "DogFS capabilities", crypto::view(server));
}

Result<std::shared_ptr<Trust>> Trust::of_client(const ClientCredentials& credentials) {
  if (!credentials.follows || credentials.secret.empty())
    TRY_VOID(check_secret(credentials.secret));
  std::shared_ptr<Trust> trust(new Trust);
  trust->credentials_.seed =
      client_seed(credentials.access_key, credentials.secret, credentials.use);
  trust->authorities_ = credentials.authorities;
  trust->insists_ = trust->speaks_tls_ = !credentials.follows;
  return trust;
}

std::shared_ptr<Trust> Trust::for_first_contact(const crypto::Key& seed) {
  std::shared_ptr<Trust> trust(new Trust);
  trust->credentials_.seed = seed;
  trust->speaks_tls_ = true;
  return trust;
}

std::shared_ptr<Trust> Trust::of_server(ServerCredentials credentials) {
  std::shared_ptr<Trust> trust(new Trust);
  trust->server_ = true;
  trust->replace(std::move(credentials));
  return trust;
}

const std::shared_ptr<const TlsIdentity>& Trust::identity() {
  if (!identity_)
    identity_ = std::make_shared<TlsIdentity>(TlsIdentity{
        .seed = credentials_.seed,
        .proof = {.key = crypto::public_key(credentials_.seed), .chain = credentials_.chain}});
  return identity_;
}

// --- Outgoing connections ---

bool Trust::speaks_tls() const { return speaks_tls_ || (server_ && mode_ != Mode::kOff); }

bool Trust::requires_authentication() const {
  return server_ && !state().authorities.empty() ? mode_ == Mode::kRequire : insists_;
}

void Trust::note_cluster_mode(Mode mode, bool proved) {
  if (!server_) mode_ = mode;
  const bool speaks = speaks_tls_ || mode != Mode::kOff;
  const bool insists = insists_ || (!server_ && proved && mode == Mode::kRequire);
  if (speaks != speaks_tls_ || insists != insists_) ++generation_;
  speaks_tls_ = speaks;
  insists_ = insists;
}

void Trust::expect(const Fingerprint& authority) {
  if (!state().authorities.empty()) return;
  authorities_ = {authority};
  verified_.clear();
  insists_ = speaks_tls_ = true;
  ++generation_;
}

const ServerKey* Trust::server_key(const crypto::Key& key) const {
  const auto found = state().servers.find(key);
  return found == state().servers.end() ? nullptr : &found->second;
}

Result<Principal> Trust::prove_server(const TlsProof& proof) {
  if (const ServerKey* pin = server_key(proof.key)) {
    if (!pin->valid())
      return fail(Code::kDenied, "its key was {}",
                  pin->standing == KeyStatus::kRevoked ? "revoked" : "replaced");
    return Principal{
        .role = pin->role, .key = proof.key, .node = pin->node, .name = pin->name, .pinned = true};
  }
  auto known = verified_.find(proof.chain);
  if (known == verified_.end()) {
    TRY(certified, verify_chain(proof.chain, authorities_));
    if (verified_.size() >= kVerifiedChainsMax) verified_.clear();
    known = verified_.emplace(proof.chain, std::move(certified.server)).first;
  }
  if (known->second.key != proof.key)
    return fail(Code::kDenied, "its certificate is for another key");
  return known->second;
}

Result<Principal> Trust::check_server(const TlsProof& proof, std::string_view endorsement) {
  if (!server_ && authorities_.empty() && !endorsement.empty())
    if (const auto authority = endorsed_by(identity()->proof.key, endorsement))
      authorities_ = {*authority};
  if (authorities_.empty() && requires_authentication() && endorsement == kUsersLag)
    return fail(Code::kUnavailable,
                "it cannot check this access key until it has caught up with a leader");
  Result<Principal> server =
      authorities_.empty()
          ? fail(Code::kDenied,
                 "it does not know this access key: the key or its secret is wrong, or the server "
                 "is of another cluster")
          : prove_server(proof);
  if (server || requires_authentication()) return server;
  return Principal{.key = proof.key};
}

// --- Incoming connections ---

Role Trust::role_of_unknown(Role strict) const {
  return mode_ == Mode::kRequire ? strict : Role::kUnchecked;
}

Principal Trust::identify(const TlsProof* proof) {
  if (!server_ || state().authorities.empty())
    return {.key = proof != nullptr ? std::optional(proof->key) : std::nullopt};
  if (proof == nullptr) return {.role = role_of_unknown(Role::kNobody)};
  const crypto::Key& key = proof->key;
  if (const auto root = state().root_keys.find(key); root != state().root_keys.end())
    return {.role = root->second.role, .key = key, .name = root->second.name, .pinned = true};
  const bool pinned = server_key(key) != nullptr;
  if (const ClientKey* user = users_ && !pinned ? users_(key) : nullptr)
    return {.role = user->role, .key = key, .name = user->name};
  if (!pinned && proof->chain.size() < 2)
    return {.role = role_of_unknown(Role::kStranger), .key = key};
  auto server = prove_server(*proof);
  if (server) return std::move(*server);
  return {.role = role_of_unknown(Role::kNobody), .key = key};
}

std::string Trust::endorsement_for(const crypto::Key& key) const {
  if (const auto root = state().root_keys.find(key); root != state().root_keys.end())
    return root->second.endorsement;
  const ClientKey* user = users_ ? users_(key) : nullptr;
  if (user != nullptr) return user->endorsement;
  return users_lag_ && users_lag_() ? std::string(kUsersLag) : "";
}

void Trust::note_unauthenticated(const std::string& host, bool has_key, Instant now) {
  if (unproven_.size() >= kUnprovenHostsMax && !unproven_.contains(host))
    unproven_.erase(std::ranges::min_element(
        unproven_, {}, [](const auto& caller) { return caller.second.last; }));
  UnauthenticatedCaller& caller = unproven_[host];
  caller = {.last = now, .requests = caller.requests + 1, .has_key = has_key};
}

bool Trust::is_new_refusal(std::string refusal, Instant now) {
  std::erase_if(refusals_,
                [now](const auto& old) { return now - old.second >= kSameRefusalWithin; });
  if (refusals_.size() >= kRefusalsMax) return !refusals_.contains(refusal);
  return refusals_.emplace(std::move(refusal), now).second;
}

// --- Servers only ---

void Trust::replace(ServerCredentials credentials) {
  if (credentials.seed != credentials_.seed || credentials.chain != credentials_.chain)
    identity_.reset();
  credentials_ = std::move(credentials);
  own_keys_.clear();
  for (const crypto::Key& key : credentials_.capability_keys) own_keys_.emplace_back(key);
  metadata_key_.reset();
  if (credentials_.cluster_secret)
    metadata_key_.emplace(
        crypto::derive(crypto::view(*credentials_.cluster_secret), "DogFS metadata servers"));
  state_changed();
}

void Trust::adopt(State state) {
  credentials_.state = std::move(state);
  state_changed();
}

void Trust::state_changed() {
  ++generation_;
  mode_ = state().mode;
  stamp_ = state().stamp();
  node_keys_.clear();
  if (mode_ != Mode::kAllow) unproven_.clear();
  if (state().authorities.empty()) return;
  std::vector<Fingerprint> authorities = state().fingerprints();
  if (authorities != authorities_) verified_.clear();
  authorities_ = std::move(authorities);
}

std::optional<crypto::Key> Trust::authority_seed(uint32_t authority) const {
  if (!credentials_.cluster_secret || authority >= state().authorities.size()) return std::nullopt;
  return unwrap_seed(state().authorities[authority], *credentials_.cluster_secret);
}

const crypto::Mac* Trust::capability_key_for(NodeId node) {
  if (const auto known = node_keys_.find(node); known != node_keys_.end()) return &known->second;
  const auto* const server = state().key_of(node);
  const auto seed = server != nullptr ? authority_seed(server->second.authority) : std::nullopt;
  if (!seed) return nullptr;
  return &node_keys_.emplace(node, capability_key(*seed, server->first)).first->second;
}

}  // namespace dogfs::trust
