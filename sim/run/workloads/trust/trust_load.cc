#include "sim/run/workloads/trust/trust_load.h"

#include <utility>

#include "sim/check/s3/object_paths.h"
#include "sim/run/cluster/users.h"
#include "sim/run/workloads/appends/append_load.h"
#include "sim/run/workloads/trust/intruder.h"
#include "sim/run/workloads/trust/root_key_load.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

// One may wait for seconds in a long attempt.
constexpr int kIntruders = 2;
// An election, and a client's attempt at a silent server.
constexpr Duration kServedAfterHealing = 8s;

}  // namespace

TrustLoad::TrustLoad(World& world, Cluster& cluster, const Guarding& guarding,
                     std::function<const metadata::StateMachine&()> metadata)
    : world_(world),
      cluster_(cluster),
      guarding_(guarding),
      operator_(std::make_unique<SecurityOperator>(world, cluster)),
      scene_(std::make_unique<Scene>(world, cluster, *operator_, std::move(metadata))) {
  if (guarding.change_every > 0s)
    root_keys_ =
        std::make_unique<RootKeyLoad>(world, cluster, guarding.change_every, guarding.key_makers);
  if (!cluster.keyring().secure() || guarding.intrude_every == 0s) return;
  for (int i = 1; i <= kIntruders; ++i) {
    Host& host = world.add_host(fmt::format("intruder-{}", i), {});
    host.set_main([this, &host](Env& env) { return intrude(env, host); });
    intruders_.push_back(&host);
  }
}

TrustLoad::~TrustLoad() = default;

void TrustLoad::set_up() {
  operator_->start();
  set_up_ = !cluster_.shape().users;
  if (set_up_) return;
  Host& host = world_.add_host("user-admin", {});
  host.set_main([this](Env& env) { return create_worker(env); });
  host.boot();
}

Task<> TrustLoad::create_worker(Env& env) {
  const std::string policy = fmt::format(
      R"({{"Version":"2012-10-17","Statement":[{{"Effect":"Allow","Action":"s3:*",)"
      R"("Resource":["arn:aws:s3:::{}*","arn:aws:s3:::{}*"]}}]}})",
      model::kOpenedDirectory.substr(1), std::string_view(AppendLoad::kDirectory).substr(1));
  nodes::Client root(env, cluster_.client_options());
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(root.run());
    return insist_on_user(env, root, Keyring::kWorker, policy);
  });
  set_up_ = true;
}

void TrustLoad::start() {
  operator_->begin_changes(guarding_.move_at, guarding_.change_every);
  running_ = intruders_.size();
  for (Host* host : intruders_) host->boot();
  if (root_keys_) root_keys_->start();
}

void TrustLoad::stop() {
  stopping_ = true;
  if (root_keys_) root_keys_->stop();
}

bool TrustLoad::ended() const { return running_ == 0 && (!root_keys_ || root_keys_->ended()); }

void TrustLoad::heal() {
  operator_->heal();
  healed_ = world_.now() + kServedAfterHealing;
}

std::string TrustLoad::unsettled() const { return operator_->unsettled(); }

Task<> TrustLoad::intrude(Env& env, Host& host) {
  Intruder intruder(env, host, *scene_);
  co_await intruder.run(guarding_.intrude_every, &stopping_);
  --running_;
}

void TrustLoad::judge(const History& history, Violations& violations) const {
  if (root_keys_) root_keys_->judge(violations);
  if (!cluster_.keyring().secure()) return;
  check_trials(cluster_.keyring().history(), violations);
  check_clients_served(history, healed_, violations);
}

void TrustLoad::count(Tally& tally) const {
  tally["secure_runs"] = cluster_.keyring().secure() ? 1 : 0;
  tally["runs_with_users"] = cluster_.shape().users ? 1 : 0;
  operator_->count(tally);
  if (root_keys_) root_keys_->count(tally);
  count_trials(cluster_.keyring().history(), tally);
}

}  // namespace dogfs::sim
