#include "sim/run/workloads/trust/trust_load.h"

#include <iterator>
#include <string_view>
#include <utility>
#include <vector>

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
// A further intruder, the last, revokes rights.
constexpr Duration kRevokeEvery = 1s;

std::vector<Mutant> revocation_mutants() {
  constexpr std::pair<std::string_view, std::string_view> kBugs[] = {
      {"M5300", "a cached verdict outlives the settings of its bucket"},
      {"M5301", "a cached verdict serves every key of its bucket"},
      {"M5302", "a cached verdict outlives a condition on the time"},
      {"M5303", "a cached verdict outlives the object's ACL"},
      {"M5304", "a cached verdict outlives the object's tag"},
      {"M5305", "cached verdicts outlive the change of a policy"},
      {"M5306", "cached verdicts outlive the change of a group"},
      {"M5307", "a directory stays open after its mode was changed"},
  };
  std::vector<Mutant> all;
  for (const auto& [id, what] : kBugs)
    all.push_back({id, what, {Oracle::kRights}, "admitted.revocable_right"});
  return all;
}

}  // namespace

TrustLoad::TrustLoad(World& world, Cluster& cluster, Violations& violations,
                     const Guarding& guarding,
                     std::function<const metadata::StateMachine&()> metadata)
    : world_(world),
      cluster_(cluster),
      violations_(violations),
      guarding_(guarding),
      operator_(std::make_unique<SecurityOperator>(world, cluster)),
      scene_(std::make_unique<Scene>(world, cluster, *operator_, std::move(metadata))) {
  if (guarding.change_every > 0s)
    root_keys_ =
        std::make_unique<RootKeyLoad>(world, cluster, guarding.change_every, guarding.key_makers);
  if (!cluster.keyring().secure() || guarding.intrude_every == 0s) return;
  for (int i = 1; i <= kIntruders + 1; ++i) {
    Host& host = world.add_host(fmt::format("intruder-{}", i), {});
    host.set_main([this, &host](Env& env) { return intrude(env, host); });
    intruders_.push_back(&host);
  }
}

TrustLoad::TrustLoad(const RunContext& run)
    : TrustLoad(run.simulation->world, run.simulation->cluster, run.violations,
                run.scenario.guarding,
                [&run]() -> auto& { return run.simulation->census.state(); }) {}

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

void TrustLoad::faults_begin() {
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

void TrustLoad::faults_end() { operator_->heal(); }

std::optional<Violation> TrustLoad::unsettled() const {
  if (std::string text = operator_->unsettled(); !text.empty())
    return Violation{Oracle::kLockout, std::move(text)};
  return std::nullopt;
}

Task<> TrustLoad::intrude(Env& env, Host& host) {
  Intruder intruder(env, host, *scene_);
  if (&host == intruders_.back())
    co_await intruder.run(revocation_attempts(), kRevokeEvery, &stopping_);
  else
    co_await intruder.run(intrusions(), guarding_.intrude_every, &stopping_);
  --running_;
}

void TrustLoad::judge(const RunEvidence&) {
  if (root_keys_) root_keys_->judge(violations_);
  if (cluster_.keyring().secure()) check_trials(cluster_.keyring().history(), violations_);
}

void TrustLoad::count(Tally& tally) const {
  tally["secure_runs"] = cluster_.keyring().secure() ? 1 : 0;
  tally["runs_with_users"] = cluster_.shape().users ? 1 : 0;
  operator_->count(tally);
  if (root_keys_) root_keys_->count(tally);
  count_trials(cluster_.keyring().history(), tally);
}

constexpr Floor kTrustFloors[] = {
    {"admitted.user_at_work", 6'000},
    {"denied.user_without_right", 3'000},
    {"denied.ended_user", 180},
    {"denied.withdrawn_right", 200},
    {"denied.used_right", 200},
    {"denied.expired_right", 60},
    {"denied.overtaken_decision", 200},
    {"denied.foreign_session", 160},
    {"denied.chunk_server_as_client", 500},
    {"secure_runs", 100},
    {"runs_with_users", 30},
    {"moves_to_require", 30},
    {"tokens_handed", 770},
    {"renewals", 250},
    {"revocations", 90},
    {"servers_readmitted", 310},
    {"keys_ended", 2'500},
    {"root_keys_retired", 200},
    {"denied.retired_root_key", 150},
    {"authorities_replaced", 130},
    {"authorities_retired", 110},
    {"capability_epochs", 1'100},
    {"admitted.new_server", 290},
    {"admitted.lost_reply", 220},
    {"denied.no_key", 330},
    {"denied.unknown_key", 210},
    {"denied.other_cluster", 260},
    {"denied.altered_certificate", 220},
    {"denied.forged_certificate_field", 150},
    {"denied.altered_token", 100},
    {"denied.signed_by_server", 240},
    {"denied.stolen_chain", 210},
    {"denied.retired_authority", 100},
    {"denied.ended_key", 200},
    {"denied.revoked_server", 140},
    {"denied.removed_server", 60},
    {"denied.kept_connection", 200},
    {"denied.server_beyond_its_role", 180},
    {"denied.gateway_beyond_its_role", 240},
    {"denied.user_beyond_its_role", 180},
    {"denied.relayed_beyond_its_role", 50},
    {"denied.false_voucher", 200},
    {"admitted.relayed_admin", 120},
    {"denied.raft_of_chunk_server", 150},
    {"denied.raft_of_peer", 200},
    {"denied.report_for_another", 370},
    {"denied.chunk_server_poses", 190},
    {"denied.open_server_poses", 250},
    {"denied.other_cluster_poses", 230},
    {"denied.invented_token", 190},
    {"denied.used_token", 220},
    {"denied.late_token", 220},
    {"denied.revoked_token", 250},
    {"denied.token_of_other_role", 240},
    {"denied.capability_of_other_client", 50},
    {"denied.capability_of_other_block", 50},
    {"denied.capability_of_other_range", 50},
    {"denied.neighbour_in_pack", 50},
    {"denied.rebuild_of_other_range", 50},
    {"denied.shard_replaced", 50},
    {"denied.receipt_for_repetition", 50},
    {"denied.receipt_of_other_range", 50},
    {"denied.receipt_with_forged_length", 40},
    {"denied.capability_with_forged_kind", 40},
    {"denied.opening_with_forged_file", 40},
    {"denied.expired_capability", 20},
    {"admitted.late_read", 40},
    {"admitted.late_append", 40},
    {"admitted.late_upload", 40},
};

WorkloadKind trust_workload() {
  return {.name = "the users and intruders",
          .is_in = in_every_run,
          .make = make_workload<TrustLoad>,
          .floors = {std::begin(kTrustFloors), std::end(kTrustFloors)},
          .mutants = {revocation_mutants()}};
}

}  // namespace dogfs::sim
