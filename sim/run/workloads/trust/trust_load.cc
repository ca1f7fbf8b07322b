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

// There are two intruders, since one may wait for seconds in a long attempt.
constexpr int kIntruders = 2;
// The pace of an additional intruder, which only tests the revocation of rights.
constexpr Duration kRevokeEvery = 1s;

}  // namespace

TrustLoad::TrustLoad(World& world, Cluster& cluster, Violations& violations,
                     const Guarding& guarding,
                     std::function<const metadata::StateMachine&()> metadata, ErrorJudge* errors)
    : world_(world),
      cluster_(cluster),
      violations_(violations),
      guarding_(guarding),
      operator_(std::make_unique<SecurityOperator>(world, cluster, errors)),
      scene_(std::make_unique<IntruderContext>(world, cluster, *operator_, std::move(metadata),
                                               errors)) {
  if (guarding.change_every > 0s)
    root_keys_ = std::make_unique<RootKeyLoad>(world, cluster, guarding.change_every,
                                               guarding.key_makers, errors);
  if (!cluster.keyring().secure() || guarding.intrude_every == 0s) return;
  for (int i = 1; i <= kIntruders + 1; ++i) {
    Host& host = world.add_host(fmt::format("intruder-{}", i), {});
    host.set_main([this, &host](Env& env) { return intrude(env, host); });
    intruders_.push_back(&host);
  }
}

TrustLoad::TrustLoad(const RunContext& run)
    : TrustLoad(
          run.simulation->world, run.simulation->cluster, run.violations, run.scenario.guarding,
          [&run]() -> auto& { return run.simulation->census.state(); }, &run.errors) {}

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
    return create_user_with_retries(env, root, Keyring::kWorker, policy);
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

void TrustLoad::find_violations(const RunEvidence&) {
  if (root_keys_) root_keys_->find_violations(violations_);
  if (cluster_.keyring().secure()) check_access_attempts(cluster_.keyring().history(), violations_);
}

void TrustLoad::count(Tally& tally) const {
  tally["secure_runs"] = cluster_.keyring().secure() ? 1 : 0;
  tally["runs_with_users"] = cluster_.shape().users ? 1 : 0;
  operator_->count(tally);
  if (root_keys_) root_keys_->count(tally);
  count_access_attempts(cluster_.keyring().history(), tally);
}

constexpr Floor kTrustFloors[] = {
    {"admitted.user_at_work", 96, 2},
    {"denied.user_without_right", 74},
    {"denied.ended_user", 57},
    {"denied.withdrawn_right", 50},
    {"denied.used_right", 89, 2},
    {"denied.expired_right", 71},
    {"denied.overtaken_decision", 46},
    {"denied.foreign_session", 53},
    {"denied.chunk_server_as_client", 50},
    {"secure_runs", 174},
    {"runs_with_users", 40},
    {"moves_to_require", 25},
    {"tokens_handed", 146},
    {"renewals", 57},
    {"revocations", 31},
    {"servers_readmitted", 50},
    {"keys_ended", 67, 4},
    {"root_keys_retired", 104},
    {"denied.retired_root_key", 104},
    {"authorities_replaced", 64},
    {"authorities_retired", 46},
    {"capability_epochs", 158, 2},
    {"admitted.new_server", 71},
    {"admitted.lost_reply", 71},
    {"denied.no_key", 64},
    {"denied.unknown_key", 37},
    {"denied.other_cluster", 34},
    {"denied.altered_certificate", 53},
    {"denied.forged_certificate_field", 34},
    {"denied.altered_token", 50},
    {"denied.signed_by_server", 53},
    {"denied.stolen_chain", 40},
    {"denied.retired_authority", 19},
    {"denied.ended_key", 25},
    {"denied.revoked_server", 37},
    {"denied.removed_server", 46},
    {"denied.kept_connection", 71},
    {"denied.server_beyond_its_role", 50},
    {"denied.gateway_beyond_its_role", 37},
    {"denied.every_forbidden_call", 71, 10},
    {"denied.change_of_security", 98, 3},
    {"denied.user_beyond_its_role", 67},
    {"denied.relayed_beyond_its_role", 22},
    {"denied.false_voucher", 57},
    {"admitted.relayed_admin", 46},
    {"denied.raft_of_chunk_server", 64},
    {"denied.raft_of_peer", 43},
    {"denied.report_for_another", 50},
    {"denied.chunk_server_poses", 43},
    {"denied.open_server_poses", 40},
    {"denied.other_cluster_poses", 50},
    {"denied.invented_token", 43},
    {"denied.used_token", 71},
    {"denied.late_token", 34},
    {"denied.revoked_token", 53},
    {"denied.token_of_other_role", 37},
    {"denied.capability_of_other_client", 27},
    {"denied.capability_of_other_block", 31},
    {"denied.capability_of_other_range", 46},
    {"denied.neighbour_in_pack", 13},
    {"denied.rebuild_of_other_range", 25},
    {"denied.shard_replaced", 19},
    {"denied.receipt_for_repetition", 43},
    {"denied.receipt_of_other_range", 34},
    {"denied.receipt_with_forged_length", 34},
    {"denied.capability_with_forged_kind", 40},
    {"denied.opening_with_forged_file", 53},
    {"denied.expired_capability", 50},
    {"admitted.late_read", 60},
    {"admitted.late_append", 60},
    {"admitted.late_upload", 34},
};

WorkloadKind trust_workload() {
  return {.name = "the users and intruders",
          .is_in = in_every_run,
          .make = make_workload<TrustLoad>,
          .floors = {std::begin(kTrustFloors), std::end(kTrustFloors)}};
}

}  // namespace dogfs::sim
