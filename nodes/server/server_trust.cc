#include "nodes/server/server_trust.h"

#include <algorithm>

#include "core/base/outcome.h"
#include "core/crypto/signing.h"
#include "core/env/nursery.h"
#include "core/env/repeated_warning.h"
#include "core/proto/trust.pb.h"
#include "core/rpc/message_codec.h"
#include "core/rpc/waits.h"
#include "core/trust/changes.h"
#include "nodes/capability/test_capability.h"
#include "nodes/transport/metadata_calls.h"

namespace dogfs::nodes {
namespace {

using trust::Role;
using trust::ServerCredentials;

constexpr Duration kTrustCallLimit = waits::kCommit;
constexpr Duration kTrustRetryAfter = 500ms;
constexpr Duration kReportEvery = 5s;  // so that a new leader learns who has the trust state
// A replaced key is kept this many epochs, as a capability is valid in its own epoch and the next.
constexpr uint64_t kEpochsOfOldKey = 2;

std::string_view rejoin_advice(Role role) {
  if (role == Role::kChunk)
    return "start the server with a new --token, which dogfs admin token create prints";
  return "start the server with a new --token, which dogfs admin token create prints; if no other "
         "metadata server can make one, with --bootstrap and the --recovery-file";
}

Task<> keep_outcome_of_registration(Task<Result<void>> registration, Result<void>& outcome) {
  outcome = co_await std::move(registration);
}

}  // namespace

ServerTrust::ServerTrust(Env& env, Role role, TrustOptions options,
                         TrustFile::Directories directories)
    : env_(env),
      role_(role),
      options_(std::move(options)),
      file_(std::move(directories)),
      saved_(env),
      state_changed_(env) {}

std::vector<Address> ServerTrust::with_token_servers(std::vector<Address> given) const {
  if (!options_.token && given.empty() && env_.trust() != nullptr)
    for (const std::string& text : trust().credentials().token_servers)
      if (auto server = Address::parse(text)) given.push_back(std::move(*server));
  if (!options_.token) return given;
  for (const Address& server : options_.token->servers)
    if (std::ranges::count(given, server) == 0) given.push_back(server);
  return given;
}

Task<Result<void>> ServerTrust::load() {
  auto read = co_await file_.read();
  if (!read && read.error().is(Code::kCorrupt) && (options_.token || options_.foundation)) {
    env_.log().error("{}; this server makes a new key", read.error().message);
    read = std::nullopt;
  }
  if (!read)
    co_return fail(read.error().code, "{}. It holds this server's key: {}", read.error().message,
                   rejoin_advice(role_));
  ServerCredentials own = read->value_or(ServerCredentials{.seed = env_.secret_key()});
  if (env_.trust() != nullptr)
    trust().replace(std::move(own));
  else
    env_.set_trust(trust::Trust::of_server(std::move(own)));
  saved_stamp_ = trust().stamp();
  if (options_.token) trust().expect(options_.token->authority);
  co_return Result<void>();
}

// Held during a write of the trust file, which allows one call at a time.
class ServerTrust::SaveLock {
 public:
  explicit SaveLock(ServerTrust& owner) : owner_(owner) { owner_.saving_ = true; }
  ~SaveLock() {
    owner_.saving_ = false;
    owner_.saved_.notify();
  }
  SaveLock(const SaveLock&) = delete;
  SaveLock& operator=(const SaveLock&) = delete;

 private:
  ServerTrust& owner_;
};

Task<> ServerTrust::copy_to_all_disks() {
  if (!is_certified() || !file_.lacks_copies()) co_return;
  while (saving_) co_await saved_.wait();
  const SaveLock turn(*this);
  co_await file_.add_missing_copies();
}

// Saves the changed credentials before it uses them. The log may bring a newer state during the
// write, so `change` is applied again afterwards.
Task<Result<void>> ServerTrust::keep(Change change) {
  while (saving_) co_await saved_.wait();
  const SaveLock turn(*this);
  ServerCredentials next = trust().credentials();
  change(next);
  const uint64_t stamp = next.state.stamp();
  CO_TRY_VOID(co_await file_.write(next));
  saved_stamp_ = stamp;
  next = trust().credentials();
  change(next);
  if (next != trust().credentials()) trust().replace(std::move(next));
  co_return Result<void>();
}

Task<Result<void>> ServerTrust::keep_secret(crypto::Key cluster_secret) {
  if (trust().credentials().cluster_secret == cluster_secret) co_return Result<void>();
  co_return co_await keep([&](ServerCredentials& own) { own.cluster_secret = cluster_secret; });
}

Task<Result<void>> ServerTrust::self_certify(trust::BootstrapSecrets foundation, Self self) {
  if (is_certified()) co_return Result<void>();
  const trust::State state =
      trust::bootstrap_state(foundation, trust::Mode::kRequire, env_.wall_now());
  std::vector<std::string> chain = foundation.chain;
  chain.insert(chain.begin(),
               trust::certify_server(foundation.seed, {.role = role_,
                                                       .key = trust().identity()->proof.key,
                                                       .node = self.node,
                                                       .name = self.name}));
  co_return co_await keep([&](ServerCredentials& own) {
    own.chain = chain;
    own.cluster_secret = foundation.secret;
    if (own.state.authorities.empty()) own.state = state;
  });
}

bool ServerTrust::is_to_join() const {
  return options_.token &&
         trust().credentials().token != trust::token_digest(options_.token->secret);
}

Task<Result<void>> ServerTrust::join(MetadataCalls& metadata, Self self) {
  for (RepeatedWarning complaint(env_); is_to_join(); co_await env_.sleep(kTrustRetryAfter)) {
    auto joined = co_await enrol(metadata, self);
    if (!joined && is_certified() && is_to_join())
      env_.log().warning("this server could not use its token: {}", joined.error().message);
    if (joined || is_certified()) break;  // run() tries again
    if (!is_transient(joined.error())) co_return joined;
    complaint.say("this server has no certificate yet: {}", joined.error().message);
  }
  co_return Result<void>();
}

Task<Result<void>> ServerTrust::seek_admission(MetadataCalls& metadata, Self self,
                                               Task<Result<void>> registration) {
  Result<void> admitted;
  co_await nursery(env_, [&](Nursery& children) {
    children.spawn(keep_showing_key(metadata, self));
    return keep_outcome_of_registration(std::move(registration), admitted);
  });
  if (!admitted && admitted.error().is(Code::kDenied)) co_await show_key(metadata, self);
  co_return admitted;
}

Task<> ServerTrust::keep_showing_key(MetadataCalls& metadata, Self self) {
  for (;;) {
    co_await env_.sleep(kReportEvery);
    co_await show_key(metadata, self);
  }
}

// An enrolment is the only request that the leader takes from a server with an invalid key.
Task<> ServerTrust::show_key(MetadataCalls& metadata, Self self) {
  if (!trust().speaks_tls() || env_.now() < next_showing_) co_return;
  proto::EnrolRequest request;
  request.set_node(self.node.value);
  request.set_store(self.store.value);
  request.set_name(self.name);
  request.set_only_shows_key(true);
  const auto shown =
      co_await metadata.ask(rpc::Method::kEnrol, rpc::serialize(request), kTrustCallLimit);
  if (shown || !is_transient(shown.error())) next_showing_ = env_.now() + kReportEvery;
}

// Asks for a certificate: with a token, as a member of a cluster in mode `allow`, or to renew the
// key. A certified server asks with a new key, and keeps the old key until the new key works.
Task<Result<void>> ServerTrust::enrol(MetadataCalls& metadata, Self self) {
  const auto is_refused = [](const Result<void>& done) {
    return !done && done.error().is(Code::kDenied);
  };
  const bool has_token = is_to_join();
  const bool offered_before =
      is_certified() ? trust().credentials().next_seed.has_value() : file_.exists();
  auto enrolled = co_await offer_key(metadata, self);
  // The key of an earlier attempt may have been pinned and then revoked, while the token is good.
  if (is_refused(enrolled) && has_token && offered_before) {
    const crypto::Key fresh = env_.secret_key();
    CO_TRY_VOID(co_await keep([&](ServerCredentials& own) {
      own.next_seed.reset();
      if (own.chain.empty()) own.seed = fresh;
    }));
    enrolled = co_await offer_key(metadata, self);
  }
  if (!is_refused(enrolled) || !is_certified()) co_return enrolled;
  if (has_token) {
    env_.log().warning("this server keeps its certificate: {}", enrolled.error().message);
    options_.token.reset();
  }
  CO_TRY_VOID(co_await keep([](ServerCredentials& own) { own.next_seed.reset(); }));
  co_return enrolled;
}

Task<Result<void>> ServerTrust::offer_key(MetadataCalls& metadata, Self self) {
  const bool replaces = is_certified();
  const crypto::Key fresh = env_.secret_key();
  CO_TRY_VOID(co_await keep([&](ServerCredentials& own) {
    if (replaces && !own.next_seed) own.next_seed = fresh;
  }));
  proto::EnrolRequest request;
  request.set_role(static_cast<uint32_t>(role_));
  request.set_node(self.node.value);
  request.set_store(self.store.value);
  request.set_name(self.name);
  if (const auto& token = options_.token; token && is_to_join())
    request.set_token(std::string(crypto::view(token->secret)));
  if (const auto next = trust().credentials().next_seed; next && replaces) {
    request.set_new_key(std::string(crypto::view(crypto::public_key(*next))));
    request.set_new_key_proof(crypto::sign(*next, crypto::view(trust().identity()->proof.key)));
  }
  trust().note_cluster_mode(trust::Mode::kAllow, false);
  co_return co_await ask_for_certificate(metadata, std::move(request));
}

Task<Result<void>> ServerTrust::ask_for_certificate(MetadataCalls& metadata,
                                                    proto::EnrolRequest request) {
  CO_TRY(answer,
         co_await metadata.ask(rpc::Method::kEnrol, rpc::serialize(request), kTrustCallLimit));
  proto::EnrolReply reply;
  CO_TRY_VOID(rpc::parse(answer.body, reply));
  CO_TRY(state, trust::State::decode(reply.state()));
  const auto token = crypto::key_from(request.token());
  std::vector<std::string> servers;
  for (const Address& server : metadata.servers()) servers.push_back(server.to_string());
  const crypto::Key seed = trust().credentials().next_seed.value_or(trust().credentials().seed);
  CO_TRY_VOID(co_await keep([&](ServerCredentials& own) {
    own.seed = seed;
    own.next_seed.reset();
    own.chain.assign(reply.chain().begin(), reply.chain().end());
    own.cluster_secret = crypto::key_from(reply.cluster_secret());
    own.capability_keys.resize(std::min<size_t>(own.capability_keys.size(), token ? 0 : 1));
    if (const auto key = crypto::key_from(reply.capability_key()))
      own.capability_keys.insert(own.capability_keys.begin(), *key);
    own.renewed_epoch = 0;
    if (token) {
      own.token = trust::token_digest(*token);
      own.token_servers = servers;
    }
    if (role_ == Role::kChunk || token || state.version > own.state.version) own.state = state;
  }));
  refuses_capability_ = false;
  env_.log().info("has a certificate for its key {}",
                  trust::fingerprint_text(trust::fingerprint_of(crypto::public_key(seed))));
  co_return Result<void>();
}

// Returns true if the server has news for the leader: a newer trust state, or another verdict on
// the test capability.
Task<Result<bool>> ServerTrust::fetch(MetadataCalls& metadata, Self self) {
  proto::FetchTrustRequest request;
  request.set_node(self.node.value);
  request.set_store(self.store.value);
  request.set_stamp(saved_stamp_);
  request.set_refuses_capability(refuses_capability_);
  CO_TRY(answer,
         co_await metadata.ask(rpc::Method::kFetchTrust, rpc::serialize(request), kTrustCallLimit));
  proto::FetchTrustReply reply;
  CO_TRY_VOID(rpc::parse(answer.body, reply));
  const uint64_t stamp = trust().stamp();
  if (reply.has_state()) {
    CO_TRY(state, trust::State::decode(reply.state()));
    if (state.stamp() != stamp) {
      trust().adopt(std::move(state));
      forget_old_capability_key();
    }
  }
  refuses_capability_ = !reply.test_capability().empty() &&
                        !capability::accepts_test_capability(trust(), reply.test_capability());
  co_return trust().stamp() != stamp || refuses_capability_ != request.refuses_capability();
}

// Drops the old capability key two epochs after a renewal, because a stolen disk may hold it.
void ServerTrust::forget_old_capability_key() {
  const trust::ServerKey* const pin = trust().server_key(trust().identity()->proof.key);
  if (trust().capability_keys().size() < 2 || pin == nullptr ||
      pin->standing != trust::KeyStatus::kConfirmed)
    return;
  ServerCredentials own = trust().credentials();
  if (own.renewed_epoch == 0) own.renewed_epoch = own.state.capability_epoch;
  if (own.state.capability_epoch >= own.renewed_epoch + kEpochsOfOldKey)
    own.capability_keys.resize(1);
  trust().replace(std::move(own));
}

Task<Result<void>> ServerTrust::step(MetadataCalls& metadata, Self self) {
  for (;;) {
    // Continue after a failed save, so that a server with a full disk still learns of revocations.
    Result<void> saved;
    if (saved_stamp_ != trust().stamp()) saved = co_await keep([](ServerCredentials&) {});
    if (!is_certified() || is_to_join()) CO_TRY_VOID(co_await enrol(metadata, self));
    CO_TRY(changed, co_await fetch(metadata, self));
    if (changed) continue;
    CO_TRY_VOID(saved);
    co_await copy_to_all_disks();
    const trust::ServerKey* const pin = trust().server_key(trust().identity()->proof.key);
    if (pin == nullptr || !trust::is_due(trust().state(), *pin)) co_return Result<void>();
    CO_TRY_VOID(co_await enrol(metadata, self));
  }
}

Task<> ServerTrust::catch_up(MetadataCalls& metadata, Self self, uint64_t stamp) {
  leader_stamp_ = stamp;
  const uint64_t before = trust().stamp();
  while (stamp != 0 && before != stamp && trust().stamp() == before) {
    const auto stepped = co_await step(metadata, self);
    if (stepped || !is_transient(stepped.error()) || !is_certified()) break;
    co_await env_.sleep(kTrustRetryAfter);
  }
}

Task<> ServerTrust::run(MetadataCalls& metadata, Self self) {
  std::optional<RepeatedWarning> complaint;
  for (;;) {
    if (!is_secure()) co_await state_changed_.wait();
    state_changed_.reset();
    if (!is_secure()) continue;
    if (!complaint && !is_certified() && !is_to_join() && trust().mode() == trust::Mode::kRequire)
      env_.log().error("this server has no certificate: {}", rejoin_advice(role_));
    const auto stepped = co_await step(metadata, self);
    if (stepped) {
      complaint.reset();
      co_await state_changed_.wait_for(kReportEvery);
      continue;
    }
    if (!complaint) complaint.emplace(env_);
    complaint->say("this server's certificate or trust is not up to date: {}",
                   stepped.error().message);
    if (is_certified()) co_await show_key(metadata, self);  // other servers have asked to enrol
    co_await env_.sleep(kTrustRetryAfter);
  }
}

void ServerTrust::heard(uint64_t stamp) {
  leader_stamp_ = stamp;
  if (stamp != trust().stamp()) state_changed_.set();
}

void ServerTrust::adopt(trust::State state) {
  trust().adopt(std::move(state));
  state_changed_.set();
}

}  // namespace dogfs::nodes
