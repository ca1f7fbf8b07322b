#include "sim/run/workloads/trust/intruder.h"

#include <algorithm>

#include "sim/run/cluster/users.h"
#include "sim/run/workloads/error_judge.h"
#include "sim/run/workloads/pause.h"
#include "sim/run/workloads/trust/extra_identity.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

Task<Result<void>> reach_handler(rpc::Client& rpc, Address server, rpc::Method method) {
  const auto reply = co_await rpc.call(std::move(server), method, Buffer(), Intruder::kCallLimit);
  constexpr Code kNotReached[] = {Code::kDenied, Code::kUnavailable, Code::kUnknown,
                                  Code::kUnsupported};
  if (!reply && std::ranges::count(kNotReached, reply.error().code) > 0)
    co_return fail(reply.error());
  co_return Result<void>();
}

}  // namespace

std::vector<Intrusion> intrusions() {
  std::vector<Intrusion> all;
  for (const auto& kind :
       {certificate_attempts(), guard_attempts(), impostor_attempts(), token_attempts(),
        user_attempts(), relay_attempts(), capability_attempts()})
    all.insert(all.end(), kind.begin(), kind.end());
  return all;
}

Intruder::Intruder(Env& env, const Host& host, IntruderContext& scene)
    : env_(env),
      host_(host),
      scene_(scene),
      root_(env, scene.cluster.client_options()),
      security_(env, {.servers = scene.cluster.metadata_addresses()},
                scene.cluster.client_options().cluster, 2 * kCallLimit),
      group_(env, scene.cluster.metadata_addresses(), scene.cluster.client_options().cluster) {}

Task<> Intruder::run(std::vector<Intrusion> attempts, Duration pause, const bool* stop) {
  co_await nursery(env_, [&](Nursery& children) {
    children.spawn(root_.run());
    children.spawn(security_.run());
    children.spawn(group_.run());
    return make_attempts(attempts, pause, stop);
  });
}

Task<> Intruder::make_attempts(std::vector<Intrusion> kinds, Duration pause, const bool* stop) {
  std::vector<Intrusion> attempts;
  for (const Intrusion& kind : kinds) attempts.insert(attempts.end(), kind.weight, kind);
  const auto is_over = [stop] { return *stop; };
  for (; !is_over(); co_await pause_unless(env_, pause * random().below(201) / 100, is_over)) {
    const bool is_required = scene_.cluster.keyring().history().required_since > 0;
    const auto early = std::ranges::find(attempts, true, &Intrusion::in_any_mode);
    if (!is_required && (early == attempts.end() || scene_.security.state().authorities.empty()))
      continue;
    const Intrusion& attempt = is_required ? attempts[random().below(attempts.size())] : *early;
    co_await nursery(env_, [&](Nursery& children) {
      children_ = &children;
      return attempt.make(*this);
    });
    kept_.release();
  }
}

Env& Intruder::env_as(std::shared_ptr<trust::Trust> trust) {
  return keep<ExtraIdentity>(env_, std::move(trust)).env();
}

rpc::Client& Intruder::rpc_as(std::shared_ptr<trust::Trust> trust, rpc::Identity identity) {
  identity.cluster = scene_.cluster.client_options().cluster;
  auto& rpc = keep<rpc::Client>(env_as(std::move(trust)), std::move(identity));
  spawn(rpc.run());
  return rpc;
}

nodes::Client& Intruder::client_as(std::shared_ptr<trust::Trust> trust) {
  auto& client = keep<nodes::Client>(env_as(std::move(trust)), scene_.cluster.client_options());
  spawn(client.run());
  return client;
}

Task<Result<std::shared_ptr<trust::Trust>>> Intruder::user(std::string name, std::string policy) {
  const std::string made = "user " + name;
  if (!scene_.done.contains(made))
    CO_TRY_VOID(co_await create_user(env_, root_, name, std::move(policy)));
  scene_.done.insert(made);
  co_return Keyring::trust_of(Keyring::credentials_of(name));
}

std::shared_ptr<trust::Trust> Intruder::trust_presenting(const crypto::Key& seed,
                                                         std::vector<std::string> chain) {
  trust::State state = scene_.security.state();
  state.mode = trust::Mode::kRequire;
  return trust::Trust::of_server(
      {.seed = seed, .chain = std::move(chain), .state = std::move(state)});
}

const SecurityOperator::StolenCredentials* Intruder::steal(trust::Role role) {
  std::vector<const SecurityOperator::StolenCredentials*> valid;
  for (const auto& [key, loot] : scene_.security.stolen_credentials())
    if (loot.role == role && loot.confirmed) valid.push_back(&loot);
  return valid.empty() ? nullptr : valid[random().below(valid.size())];
}

Host& Intruder::any_server(trust::Role role) {
  const Cluster& cluster = scene_.cluster;
  const auto& hosts = role == trust::Role::kMetadata ? cluster.metadata() : cluster.chunk();
  return *hosts[random().below(hosts.size())];
}

bool Intruder::knows(const Host& server, uint64_t version) const {
  return scene_.cluster.keyring().history().must_be_refused(
      {.server = server.name(), .since = version, .began = now(), .ended = now()});
}

Task<Result<Buffer>> Intruder::ask_leader(rpc::Client& rpc, rpc::Method method, Buffer message) {
  nodes::MetadataCalls calls(env_, rpc, {.servers = scene_.cluster.metadata_addresses()});
  CO_TRY(answer, co_await calls.ask(method, std::move(message), kCallLimit));
  co_return answer.body;
}

// Skips a server that does not require credentials yet, since it would serve the request.
Task<> Intruder::probe(AccessAttempt access_attempt, rpc::Client& rpc, Host& server,
                       rpc::Method method) {
  if (!access_attempt.entitled && !knows(server, access_attempt.since)) co_return;
  access_attempt.act = rpc::method_name(method);
  access_attempt.server = server.name();
  (void)co_await record_attempt(std::move(access_attempt),
                                reach_handler(rpc, scene_.cluster.address_of(server), method));
}

Instant Intruder::now() const { return scene_.world.now(); }

void Intruder::record(AccessAttempt access_attempt, const Error* error) {
  access_attempt.ended = now();
  access_attempt.reaction = AttemptOutcome::kServed;
  if (error != nullptr) {
    access_attempt.reaction =
        error->is(Code::kDenied) ? AttemptOutcome::kDenied : AttemptOutcome::kOther;
    access_attempt.said = error->message;
    // The oracle of rights judges denials. An attempt meets the remains of interrupted attempts.
    ExpectedCodes expected{Code::kDenied};
    expected.add(kPathConflicts);
    // A forbidden request may fail in any way.
    if (scene_.errors != nullptr && access_attempt.entitled)
      scene_.errors->judge(access_attempt.kind, access_attempt.began, *error, expected,
                           kEveryServer);
  }
  env_.log().info("{}: {} {}: {}", access_attempt.kind, access_attempt.act, access_attempt.server,
                  error == nullptr ? "served" : access_attempt.said);
  scene_.cluster.keyring().history().access_attempts.push_back(std::move(access_attempt));
}

}  // namespace dogfs::sim
