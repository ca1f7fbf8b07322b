#include "sim/run/workloads/trust/security_operator.h"

#include <algorithm>
#include <utility>

#include "core/crypto/signing.h"
#include "core/env/nursery.h"
#include "core/trust/certificate.h"
#include "sim/run/workloads/error_judge.h"
#include "sim/run/workloads/trust/extra_identity.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

constexpr Duration kReportEvery = 400ms;
constexpr Duration kLookAtServers = 50ms;
constexpr Duration kSecurityCallLimit = 4s;
// Longer than all jumps of a wall clock together.
constexpr Duration kJoinTokenLifetime = std::chrono::hours(24);
constexpr size_t kAuthoritiesMax = 3;

bool is_of_retired_authority(const SecurityOperator::StolenCredentials& loot,
                             const trust::State& state) {
  const auto is_in_chain = [&](const trust::Authority& authority) {
    return std::ranges::any_of(loot.credentials.chain, [&](const std::string& certificate) {
      return trust::certified_key(certificate) == authority.key;
    });
  };
  const auto newest =
      std::find_if(state.authorities.rbegin(), state.authorities.rend(), is_in_chain);
  return newest != state.authorities.rend() && newest->retired;
}

bool was_used_for_revoked_key(const trust::JoinToken& token, const trust::State& state) {
  const auto known = state.tokens.find(trust::token_digest(token.secret));
  if (known == state.tokens.end()) return false;
  const auto row = state.servers.find(known->second.used_by.value_or(crypto::Key{}));
  return row != state.servers.end() && row->second.standing == trust::KeyStatus::kRevoked;
}

// Until credentials are required, the operator may still use an anonymous connection.
ExpectedCodes security_refusals(const trust::State& state) {
  if (state.mode == trust::Mode::kRequire) return Code::kPrecondition;
  return {Code::kPrecondition, Code::kDenied};
}

Task<> beside(Env& env, nodes::SecurityAdmin& admin, Task<> work) {
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(admin.run());
    return std::move(work);
  });
}

}  // namespace

SecurityOperator::SecurityOperator(World& world, Cluster& cluster, ErrorJudge* errors)
    : world_(world), cluster_(cluster), keyring_(cluster.keyring()), errors_(errors) {
  if (!keyring_.secure()) return;
  secrets_by_authority_[crypto::public_key(keyring_.bootstrap_secrets().seed)] =
      keyring_.bootstrap_secrets();
  host_ = &world.add_host("security-operator", {});
  host_->set_main([this](Env& env) { return main(env); });
}

void SecurityOperator::start() {
  if (host_ != nullptr) host_->boot();
}

void SecurityOperator::begin_changes(Duration move_at, Duration every) {
  changes_ = true;
  move_at_ = Instant(move_at);
  every_ = every;
}

Task<> SecurityOperator::main(Env& env) {
  nodes::SecurityAdmin admin(env, {.servers = cluster_.metadata_addresses()},
                             cluster_.client_options().cluster, kSecurityCallLimit);
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(admin.run());
    children.spawn(hand_out_tokens(env, admin));
    children.spawn(make_changes(env, admin));
    return observe(env, admin);
  });
}

Task<> SecurityOperator::observe(Env& env, nodes::SecurityAdmin& admin) {
  for (;; co_await env.sleep(kReportEvery)) {
    const Duration asked = cluster_.age();
    auto report = co_await admin.report();
    if (!report) {
      env.log().info("no report of security: {}", report.error());
      continue;
    }
    report_asked_ = asked;
    take(std::move(*report));
  }
}

void SecurityOperator::take(nodes::SecurityReport report) {
  report_ = std::move(report);
  TrustHistory& history = keyring_.history();
  const uint64_t version = state().version;
  if (version > 0) keyring_.begin_tokens();
  if (first_epoch_ == 0) first_epoch_ = state().capability_epoch;
  if (state().mode == trust::Mode::kRequire && history.required_since == 0)
    history.required_since = version;
  history.confirmations.confirm("", version, world_.now());
  for (const nodes::SecurityReport::Server& server : report_.servers) {
    Host* host = cluster_.find(server.name);
    // The leader may still report the state of a disk that was lost a moment ago.
    if (!server.current || host == nullptr || certified_trust(*host) == nullptr) continue;
    history.confirmations.confirm(server.name, version, world_.now());
    const bool done = server.certified && !server.renewing && history.required_since > 0;
    if (healed_ && done) settled_.insert(server.name);
  }
  copy_server_credentials();
}

void SecurityOperator::copy_server_credentials() {
  for (const auto& [name, server] : keyring_.servers())
    if (trust::Trust* held = certified_trust(*server.host))
      if (const crypto::Key& key = held->identity()->proof.key; !loot_.contains(key))
        loot_[key] = {.server = name, .role = server.role, .credentials = held->credentials()};
  for (auto& [key, loot] : loot_) {
    const auto row = state().servers.find(key);
    const bool pinned = row != state().servers.end();
    loot.pinned |= pinned;
    loot.confirmed = pinned && row->second.standing == trust::KeyStatus::kConfirmed;
    // A retired authority's keys leave the trust state, perhaps before any report listed them.
    const bool left = !pinned && (loot.pinned || is_of_retired_authority(loot, state()));
    if (loot.ended_since > 0 || (pinned ? row->second.valid() : !left)) continue;
    loot.ended_since = state().version;
    ++counts_["keys_ended"];
  }
  for (const auto& [name, server] : keyring_.servers())
    if (trust::Trust* held = certified_trust(*server.host))
      if (loot_.at(held->identity()->proof.key).confirmed)
        spent_tokens_.insert(held->credentials().token);
}

Task<> SecurityOperator::hand_out_tokens(Env& env, nodes::SecurityAdmin& admin) {
  for (;; co_await env.sleep(kLookAtServers))
    for (auto& [name, server] : keyring_.servers()) {
      // Allows another join token later: a key certified without the disk is lost on remounting.
      if (server.unmounted)
        for (const auto& [key, loot] : loot_)
          if (loot.server == name) given_up_keys_.erase(key);
      const auto needs_token = [&] {
        return server.waits || lost_its_key(server) || lost_its_first_key(server) ||
               lost_its_token(server);
      };
      if (!needs_token()) continue;
      const Duration expires = cluster_.age() + kJoinTokenLifetime;
      auto token = co_await judged_by(errors_, "a join token",
                                      admin.create_token(server.role, kJoinTokenLifetime),
                                      security_refusals(state()));
      if (!token || !needs_token()) continue;
      world_.trace().act("security-operator", "hands {} a token", name);
      server.token = std::move(*token);
      server.token_expires = expires;
      ++counts_["tokens_handed"];
      if (std::exchange(server.waits, false)) continue;
      if (trust::Trust* held = certified_trust(*server.host))
        given_up_keys_.insert(held->identity()->proof.key);
      ++counts_["servers_readmitted"];
      restart(*server.host);
    }
}

// Whether a known cause invalidated the server's key. Other lockouts are left for the oracles.
bool SecurityOperator::lost_its_key(const Keyring::Server& server) const {
  trust::Trust* held = certified_trust(*server.host);
  if (held == nullptr || !server.exposed || server.unmounted) return false;
  const crypto::Key& key = held->identity()->proof.key;
  const auto loot = loot_.find(key);
  return loot != loot_.end() && loot->second.ended_since > 0 && !given_up_keys_.contains(key);
}

// Whether the server got its only token-free key while its disk was unmounted, and so lost it.
bool SecurityOperator::lost_its_first_key(const Keyring::Server& server) const {
  Host& host = *server.host;
  if (!server.remounted || server.unmounted || server.token || !host.up()) return false;
  trust::Trust* held = host.process()->env().trust();
  if (held == nullptr || certified_trust(host) != nullptr) return false;
  // `loot_` lacks a key whose certificate never arrived, or was held only between two reports.
  const auto is_its_other_key = [&](const auto& row) {
    return row.second.name == host.name() && row.first != held->identity()->proof.key;
  };
  return std::ranges::any_of(state().servers, is_its_other_key) ||
         std::ranges::any_of(loot_, [&](const auto& loot) {
           return loot.second.server == host.name() && loot.second.pinned;
         });
}

// Whether the server's join token is useless: it expired in skipped time, its authority was
// retired, which also ends newly certified keys, or its key was revoked or removed before the
// server saved the certificate.
bool SecurityOperator::lost_its_token(const Keyring::Server& server) const {
  if (!server.token || server.unmounted || !server.host->up() ||
      spent_tokens_.contains(trust::token_digest(server.token->secret)))
    return false;
  const bool retired = std::ranges::any_of(state().authorities, [&](const trust::Authority& old) {
    return old.retired && trust::fingerprint_of(old.key) == server.token->authority;
  });
  const bool revoked = server.exposed && was_used_for_revoked_key(*server.token, state());
  // An earlier report may lack a key that the token has admitted.
  const bool expired = server.token_expires <= report_asked_;
  trust::Trust* held = server.host->process()->env().trust();
  if ((!retired && !revoked && !expired) || held == nullptr) return false;
  const auto row = state().servers.find(held->identity()->proof.key);
  return row == state().servers.end() || !row->second.valid();
}

void SecurityOperator::restart(Host& host) {
  world_.after(0s, [this, &host] {
    if (!cluster_.is_excused(host)) cluster_.restart(host);
  });
}

Task<> SecurityOperator::make_changes(Env& env, nodes::SecurityAdmin& admin) {
  while (!changes_) co_await env.sleep(kReportEvery);
  if (cluster_.shape().security == Security::kMoved) {
    while (world_.now() < move_at_) co_await env.sleep(kLookAtServers);
    ExtraIdentity first(env, trust::Trust::for_first_contact(env.secret_key()));
    nodes::SecurityAdmin stranger(first.env(), {.servers = cluster_.metadata_addresses()},
                                  cluster_.client_options().cluster, kSecurityCallLimit);
    co_await beside(env, stranger, install(env, stranger));
    cluster_.note_step(OperatorStep::kNewAuthority);
    co_await require(env, admin);
    cluster_.note_step(OperatorStep::kSecurityMode);
    ++counts_["moves_to_require"];
  }
  while (every_ > 0s) {
    co_await env.sleep(every_ * env.random().below(201) / 100);
    if (healed_) co_return;
    co_await change_something(env, admin);
  }
}

// Repeats the installation, because a new leader may lack the cluster's secret.
Task<> SecurityOperator::install(Env& env, nodes::SecurityAdmin& stranger) {
  for (; !all_are_certified(); co_await env.sleep(1s)) {
    const auto installed = co_await stranger.install(keyring_.bootstrap_secrets());
    if (!installed) env.log().info("the authority is not installed: {}", installed.error());
  }
}

// Makes authentication required; by force, since clients were earlier seen without a key.
Task<> SecurityOperator::require(Env& env, nodes::SecurityAdmin& admin) {
  for (; state().mode != trust::Mode::kRequire; co_await env.sleep(kReportEvery)) {
    const auto set = co_await judged_by(errors_, "a new mode",
                                        admin.set_mode(trust::Mode::kRequire, {.force = true}),
                                        security_refusals(state()));
    if (!set) env.log().info("proofs are not required yet: {}", set.error());
  }
}

bool SecurityOperator::all_are_certified() const {
  return state().version > 0 && std::ranges::all_of(keyring_.servers(), [this](const auto& entry) {
           const auto& [name, server] = entry;
           if (!is_awaited(server) || !server.host->was_booted()) return true;
           const auto told =
               std::ranges::find(report_.servers, name, &nodes::SecurityReport::Server::name);
           return certified_trust(*server.host) != nullptr &&
                  (told == report_.servers.end() || told->certified);
         });
}

// A metadata server whose data counts as lost is not restarted when it exits.
bool SecurityOperator::is_awaited(const Keyring::Server& server) const {
  return !cluster_.is_excused(*server.host) &&
         !(server.role == trust::Role::kMetadata && cluster_.is_given_up(*server.host));
}

Task<> SecurityOperator::change_something(Env& env, nodes::SecurityAdmin& admin) {
  Random& random = env.random();
  const auto& chunk = cluster_.chunk();
  const auto& kin = random.chance(1, 2) ? chunk : cluster_.metadata();
  const uint64_t act = random.below(8);
  if (act < 4) {
    co_await replace_authority(admin);
  } else if (act < 7) {
    const std::string server = act == 4 ? "" : kin[random.below(kin.size())]->name();
    world_.trace().act("security-operator", "renews {}", server.empty() ? "all servers" : server);
    if (co_await judged_by(errors_, "a renewal", admin.renew(server),
                           {Code::kPrecondition, Code::kNotFound}))
      note_step(OperatorStep::kRenewal, "renewals");
  } else {
    const std::string server = chunk[random.below(chunk.size())]->name();
    world_.trace().act("security-operator", "revokes {}", server);
    keyring_.expose(server);
    if (co_await judged_by(errors_, "a revocation", admin.revoke(server, {.force = true}),
                           {Code::kPrecondition, Code::kNotFound}))
      note_step(OperatorStep::kRevocation, "revocations");
  }
}

void SecurityOperator::note_step(OperatorStep step, const std::string& figure) {
  ++counts_[figure];
  cluster_.note_step(step);
}

// Marks the joining servers as allowed to be refused and to exit: their tokens may become invalid.
void SecurityOperator::expose_joining() {
  for (auto& [name, server] : keyring_.servers())
    server.exposed |=
        server.waits ||
        (server.token && !spent_tokens_.contains(trust::token_digest(server.token->secret)));
}

// Retiring is never forced: the leader must know who would be locked out.
Task<> SecurityOperator::replace_authority(nodes::SecurityAdmin& admin) {
  if (state().fingerprints().size() > 1) {
    expose_joining();
    const auto retired = co_await judged_by(errors_, "a retirement", admin.retire_authorities(),
                                            Code::kPrecondition);
    expose_joining();
    world_.trace().act("security-operator", "retires the old authority: {}",
                       retired ? "done" : retired.error().message);
    if (retired) note_step(OperatorStep::kRetiredAuthority, "authorities_retired");
    co_return;
  }
  if (state().authorities.size() >= kAuthoritiesMax) co_return;
  const auto next = co_await admin.next_bootstrap_secrets();
  if (!next) co_return;
  secrets_by_authority_[crypto::public_key(next->seed)] = *next;
  world_.trace().act("security-operator", "installs a new authority");
  if (co_await judged_by(errors_, "a new authority", admin.install(*next), Code::kPrecondition))
    note_step(OperatorStep::kNewAuthority, "authorities_replaced");
}

std::string SecurityOperator::unsettled() const {
  if (!keyring_.secure()) return "";
  if (state().mode != trust::Mode::kRequire)
    return fmt::format("the mode is {}", trust::mode_name(state().mode));
  std::string servers;
  for (const auto& [name, server] : keyring_.servers())
    if (is_awaited(server) && !settled_.contains(name))
      servers += fmt::format("{}{}", servers.empty() ? "not certified and current: " : ", ", name);
  return servers;
}

void SecurityOperator::count(Tally& tally) const {
  if (!keyring_.secure()) return;
  for (const auto& [name, count] : counts_) tally[name] += count;
  tally["capability_epochs"] += state().capability_epoch - first_epoch_;
}

}  // namespace dogfs::sim
