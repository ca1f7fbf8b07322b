#include "sim/run/workloads/trust/root_key_load.h"

#include "core/env/deadline.h"
#include "core/namespace/api/cluster_version.h"
#include "nodes/gateway/auth/root_key/root_key_change.h"
#include "nodes/gateway/auth/root_key/root_key_watch.h"
#include "nodes/gateway/auth/users.h"
#include "sim/run/workloads/error_judge.h"
#include "sim/run/workloads/trust/extra_identity.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

constexpr int kRootKeyRoundsMax = 2;
constexpr int kKeysOfMaker = 2;
constexpr Duration kRepeatStepAfter = 300ms;
constexpr const char* kKeyOwner = "rosa";

nodes::AccessKey root_key_named(const std::string& name) {
  const trust::ClientCredentials credentials = Keyring::credentials_of(name);
  return {credentials.access_key, credentials.secret};
}

}  // namespace

// A client that holds one root key, as an admin command or a gateway would.
struct RootKeyLoad::Holder {
  Holder(Env& process, Cluster& cluster, nodes::AccessKey root, trust::KeyUse use)
      : key(std::move(root)),
        persona(process, cluster.keyring().secure() ? Keyring::trust_of({key.id, key.secret, use})
                                                    : nullptr),
        client(env(), cluster.client_options()),
        connections(env(), {.cluster = cluster.client_options().cluster}),
        calls(env(), connections, {.servers = cluster.metadata_addresses()}, 3s),
        change(env(), client, calls),
        watch(env(), client, connections, cluster.metadata_addresses(), key, 1) {}

  Env& env() { return persona.env(); }

  nodes::AccessKey key;
  ExtraIdentity persona;
  nodes::Client client;
  rpc::Client connections;
  nodes::RootKeyCalls calls;
  nodes::RootKeyChange change;
  nodes::RootKeyWatch watch;
};

struct RootKeyLoad::Round {
  Env& env;
  Holder first;
  Holder next;
  Holder gateway;                      // a gateway that uses the next root key
  std::vector<nodes::AccessKey> made;  // acknowledged keys of users
  int makers = 0;
  bool played = false;
};

RootKeyLoad::RootKeyLoad(World& world, Cluster& cluster, Duration every, uint32_t key_makers,
                         ErrorJudge* errors)
    : world_(world),
      cluster_(cluster),
      every_(every),
      key_makers_(key_makers),
      errors_(errors),
      host_(world.add_host("root-key-operator", {})) {
  host_.set_main([this](Env& env) { return main(env); });
}

void RootKeyLoad::start() {
  running_ = true;
  host_.boot();
}

Task<> RootKeyLoad::main(Env& env) {
  const Keyring& keyring = cluster_.keyring();
  for (int rounds = 0; rounds < kRootKeyRoundsMax && !stopping_;) {
    const Instant begin = env.now() + every_ * env.random().between(50, 300) / 100;
    while (env.now() < begin && !stopping_) co_await env.sleep(kRepeatStepAfter);
    if (stopping_ || (keyring.secure() && keyring.history().required_since == 0)) continue;
    const nodes::AccessKey next = root_key_named(fmt::format("root-{}", rounds));
    Round round{.env = env,
                .first = {env, cluster_, root_key_named("root"), trust::KeyUse::kClient},
                .next = {env, cluster_, next, trust::KeyUse::kClient},
                .gateway = {env, cluster_, next, trust::KeyUse::kGateway}};
    co_await nursery(env, [&](Nursery& children) { return play(children, round); });
    if (round.played) ++rounds;
  }
  running_ = false;
}

// Retries `step`, and interrupts some attempts at random. Returns false if the run is ending.
Task<bool> RootKeyLoad::insist(Env& env, std::string what,
                               std::function<Task<Result<void>>()> step) {
  for (; !stopping_; co_await env.sleep(kRepeatStepAfter)) {
    const Duration limit =
        std::chrono::milliseconds(env.random().chance(1, 3) ? env.random().between(1, 60) : 20'000);
    const auto done =
        co_await within(env, limit, judged_by(errors_, what.c_str(), step(), Code::kPrecondition));
    world_.trace().act("root-key-operator", "{}: {}", what, done ? "done" : done.error().message);
    if (!done) continue;
    cluster_.note_step(OperatorStep::kRootKey);
    co_return true;
  }
  co_return false;
}

Task<> RootKeyLoad::play(Nursery& children, Round& round) {
  Env& env = round.env;
  Holder& first = round.first;
  Holder& next = round.next;
  for (Holder* holder : {&first, &next, &round.gateway}) {
    children.spawn(holder->client.run());
    children.spawn(holder->connections.run());
  }
  const auto report = co_await first.calls.report();
  if (!report || report->cluster_version < metadata::kKeyReplacementVersion) co_return;
  nodes::Users users(first.env(), first.client, "");
  const auto added = co_await users.add_user(kKeyOwner, "");
  if (!added && !added.error().is(Code::kExists)) co_return;
  round.played = true;
  const auto begin_keys = [&](Holder& maker) {
    ++round.makers;
    children.spawn(make_keys(round, maker));
  };
  for (uint32_t i = 0; i < key_makers_; ++i) begin_keys(first);
  if (!co_await insist(env, "replaces the root key",
                       [&] { return first.change.replace(first.key, next.key); }))
    co_return;
  ++counts_["root_keys_replaced"];
  while (round.makers > 0) co_await env.sleep(kRepeatStepAfter);
  co_await check_counts(round, round.gateway);
  begin_keys(round.gateway);
  if (!co_await insist(env, "returns to the first key",
                       [&] { return next.change.replace(next.key, first.key); }))
    co_return;
  begin_keys(first);
  if (!co_await insist(env, "retires the other key",
                       [&] { return first.change.retire(first.key); }))
    co_return;
  ++counts_["root_keys_retired"];
  while (round.makers > 0) co_await env.sleep(kRepeatStepAfter);
  co_await check_counts(round, first);
  co_await check_retired(round);
}

// Half of the key creators are admins who know only the public half of the root key.
Task<> RootKeyLoad::make_keys(Round& round, Holder& maker) {
  Random& random = round.env.random();
  const nodes::AccessKey root = random.chance(1, 2) ? maker.key : nodes::AccessKey();
  nodes::Users users(maker.env(), maker.client, root.secret, root.id);
  users.secrets().assume_root_keys({.current = nodes::root_identity(maker.key)});
  for (int i = 0; i < kKeysOfMaker && !stopping_; ++i) {
    co_await round.env.sleep(Duration(1ms) * random.below(20));
    if (const auto made = co_await users.add_key(kKeyOwner, std::nullopt))
      round.made.push_back(made->key);
  }
  --round.makers;
}

Task<> RootKeyLoad::check_counts(Round& round, Holder& holder) {
  nodes::Users users(holder.env(), holder.client, holder.key.secret, holder.key.id);
  for (const nodes::AccessKey& made : round.made) {
    const auto found = co_await users.find_key(made.id);
    if (!found) break;
    ++counts_["secrets_kept"];
    if (found->key.secret != made.secret)
      find(Oracle::kLockout,
           fmt::format("{} cannot read the secret of {}", holder.key.id, made.id));
  }
  if (const auto checked = co_await holder.watch.check(); !checked)
    find(Oracle::kLockout, "a gateway with a valid key ends: " + checked.error().message);
}

// Checks that a retired root key is useless, even with the metadata and with older connections.
Task<> RootKeyLoad::check_retired(Round& round) {
  const nodes::AccessKey& retired = round.next.key;
  nodes::Users thief(round.first.env(), round.first.client, retired.secret, retired.id);
  for (const nodes::AccessKey& made : round.made) {
    const auto found = co_await thief.find_key(made.id);
    if (!found) break;
    if (!found->key.secret.empty())
      find(Oracle::kRights,
           fmt::format("the retired {} reads the secret of {}", retired.id, made.id));
  }
  const auto checked = co_await round.gateway.watch.check();
  if (!checked) ++counts_["denied.retired_root_key"];
  if (checked.value_or(false))
    find(Oracle::kRights, fmt::format("a gateway goes on with the retired {}", retired.id));
  if (!cluster_.keyring().secure()) co_return;
  if (co_await round.next.calls.report())
    find(Oracle::kRights, fmt::format("the leader serves the retired {}", retired.id));
}

void RootKeyLoad::find(Oracle oracle, std::string text) {
  findings_.push_back({oracle, world_.now(), std::move(text)});
}

void RootKeyLoad::find_violations(Violations& violations) const {
  for (const Finding& finding : findings_)
    violations.add({.oracle = finding.oracle, .when = finding.when}, "root key: {}", finding.text);
}

void RootKeyLoad::count(Tally& tally) const {
  for (const auto& [name, count] : counts_) tally[name] += count;
}

}  // namespace dogfs::sim
