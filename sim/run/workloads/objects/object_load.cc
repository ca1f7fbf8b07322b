#include "sim/run/workloads/objects/object_load.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "core/env/nursery.h"
#include "nodes/client/group_admin.h"
#include "nodes/gateway/gateway.h"
#include "sim/check/s3/bucket_oracle.h"
#include "sim/record/recording.h"
#include "sim/run/cluster/cluster.h"
#include "sim/run/faults/random_faults.h"
#include "sim/run/workloads/objects/object_client.h"
#include "sim/run/workloads/objects/random_settings.h"
#include "sim/run/workloads/objects/settings_trials.h"
#include "sim/run/workloads/objects/sign_on_load.h"
#include "sim/run/workloads/objects/sweeper_test_case.h"
#include "sim/run/workloads/pause.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

constexpr const char* kObjectChecker = "object-checker";
constexpr Duration kLoadPause = 100ms;
constexpr uint32_t kClientsPerBucket = 3;
constexpr size_t kRequestsPerBucket = 120;
constexpr size_t kWindUpAfter = 90;  // after so many requests, one bucket in three is deleted
constexpr int64_t kOpenChangesPerBucket = 4;
constexpr size_t kBucketsMax = 1000;  // bucket names have three digits
// The deadline for lifecycles: time for an election, and for an object, its noncurrent version and
// its delete marker to expire in turn. Each takes up to three lifecycle days of two seconds.
constexpr Duration kExpiredWithin = 26s;
constexpr Duration kOldClusterFor = 3s;

bool is_used_up(const model::BucketHistory& history) {
  const auto open_changes = std::ranges::count_if(history, [](const model::Exchange& exchange) {
    return exchange.open() && !is_read(exchange.request.verb);
  });
  // Allows one more unanswered change per other client, whose request may simply be in flight.
  return history.size() >= kRequestsPerBucket ||
         open_changes >= kOpenChangesPerBucket + kClientsPerBucket - 1;
}

Task<> upgrade_cluster(Env& env, nodes::GroupAdmin& admin) {
  while (!co_await admin.upgrade(false)) co_await env.sleep(kLoadPause);
}

// A lifecycle counts from a version's date, which is early while the leader's clock is behind.
model::AccountFacts site_of(Random random, const Scenario& scenario) {
  model::AccountFacts site = generate_site(random);
  for (const Fault& fault : scenario.faults)
    if (fault.kind == FaultKind::kWallClock && fault.backwards)
      site.clocks_behind +=
          std::chrono::milliseconds(fault.amount * times_of(fault, scenario.faults_until).size());
  return site;
}

// Whether the request names a stranded object, or lists its length.
bool needs_stranded_object(const StrandedFiles& stranded, const std::string& bucket,
                           const model::Request& request, Instant since) {
  using enum model::Verb;
  const std::string root = fmt::format("/{}/", bucket);
  if (request.verb == kList || request.verb == kListVersions)
    return stranded.has_prefix(root + request.prefix, since);
  if (request.verb == kMoveTree) return stranded.has_prefix(root + request.source, since);
  return stranded.has(root + request.key, since) || stranded.has(root + request.source, since);
}

void generate_object_load(Random random, Scenario& scenario) {
  Objects& load = scenario.objects;
  load.clients = static_cast<uint32_t>(random.between(2, 5));
  load.gateways = static_cast<uint32_t>(random.between(1, 3));
  load.keys = static_cast<uint32_t>(random.between(2, 7));
  load.size_max = uint64_t{1} << random.between(8, 18);
  load.parts = random.chance(1, 6);
  load.think = std::chrono::milliseconds(uint64_t{25} * load.clients + random.below(50));
  load.until = kFaultsUntil + 2s;
  load.expiring_key = random.chance(3, 4);
  // Even an open cluster has a root key to replace: that of its gateways.
  if (random.chance(1, 3)) scenario.guarding.change_every = generate_duration(random, 1500ms, 6s);
  for (uint64_t i = random.below(12); i > 0; --i)
    scenario.faults.push_back({.at = generate_duration(random, kFaultsFrom, kFaultsUntil - 1s),
                               .kind = FaultKind::kKill,
                               .victim = "gateway:any",
                               .peer = {},
                               .duration = generate_duration(random, 50ms, 1s)});
}

}  // namespace

ObjectLoad::ObjectLoad(const RunContext& run)
    : run_(run),
      machines_(run.machines),
      load_(run.scenario.objects),
      site_(site_of(machines_.random("site", 0), run.scenario)),
      faults_until_(run.scenario.faults_until),
      clocks_jump_(machines_.simulated() == nullptr ||
                   std::ranges::count(run.scenario.faults, FaultKind::kWallClock, &Fault::kind) >
                       0),
      upgrades_(run.scenario.cluster.version.has_value()),
      over_(load_.clients) {
  std::vector<Address> addresses;
  for (uint32_t i = 0; i < load_.gateways; ++i) {
    gateways_.push_back(machines_.add(Machines::Part::kGateway,
                                      [this, i](Env& env) { return gateway_main(env, i); }));
    addresses.push_back(machines_.gateway_address(gateways_.back()));
  }
  for (uint32_t i = 1; i <= load_.clients; ++i)
    clients_.push_back(machines_.add(Machines::Part::kClient,
                                     [this, i](Env& env) { return client_main(env, i); }));
  machines_.add_checker(kObjectChecker, [this](Env& env) { return client_main(env, 0); });
  if (!clocks_jump_)
    sign_ons_ = std::make_unique<SignOnLoad>(machines_.simulated()->world(), std::move(addresses),
                                             load_.expiring_key);
}

ObjectLoad::~ObjectLoad() = default;

void ObjectLoad::start() {
  running_ = load_.clients;
  machines_.boot(kObjectChecker);
}

void ObjectLoad::verify() { verifying_ = true; }

std::vector<std::string> ObjectLoad::bucket_paths() const {
  std::vector<std::string> paths;
  paths.reserve(buckets_.size());
  for (const auto& bucket : buckets_) paths.push_back('/' + bucket->name);
  return paths;
}

BucketRun& ObjectLoad::add_bucket() {
  const size_t number = buckets_.size();
  const SourceOptions options{.keys = load_.keys,
                              .size_max = std::max<uint64_t>(load_.size_max, 1),
                              .large_parts = load_.parts && number % 8 == 0 ? 1U : 0U,
                              .trash = site_.trash,
                              .short_retentions = !clocks_jump_,
                              .encryption = encrypts_,
                              .old_cluster = upgrades_ && !set_up_};
  return *buckets_.emplace_back(
      std::make_unique<BucketRun>(number, machines_.random("bucket", number), options));
}

// Before the upgrade a request is several log entries, so each client has a bucket to itself.
BucketRun& ObjectLoad::bucket_for(uint32_t client) {
  if (upgrades_ && !set_up_) return *in_use_[client - 1];
  const auto turn = static_cast<size_t>(machines_.now().time_since_epoch() / 4s);
  BucketRun*& bucket = in_use_[((client - 1) / kClientsPerBucket + turn) % in_use_.size()];
  if (is_used_up(bucket->history) && buckets_.size() < kBucketsMax) bucket = &add_bucket();
  if (bucket->history.size() == kWindUpAfter && buckets_.size() % 3 == 0)
    bucket->source.begin_teardown();
  return *bucket;
}

Task<> ObjectLoad::gateway_main(Env& env, uint32_t number) {
  nodes::GatewayOptions options;
  options.listen = machines_.gateway_address(gateways_[number]);
  options.client = machines_.client_options();
  options.s3.keys = {access_key_of(model::Requester::kRoot)};
  options.lifecycle_day_seconds = to_ms(site_.day) / 1000;
  if (sign_ons_) options.sso = SignOnLoad::gateway_options();
  // A pass-through that counts as TLS, which SSE-C requires.
  options.secure = [](Stream stream) { return stream; };
  nodes::Gateway gateway(env, std::move(options));
  (void)co_await gateway.run();
}

Task<> ObjectLoad::client_main(Env& env, uint32_t number) {
  nodes::Client client(env, machines_.client_options());
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(client.run());
    return number == 0 ? run_checker(env, client) : run_client(env, client, number);
  });
}

Task<> ObjectLoad::run_client(Env& env, nodes::Client& client, uint32_t number) {
  Random random = env.random().fork("objects", number);
  ObjectClient objects(machines_, env, client,
                       machines_.gateway_address(gateways_[number % gateways_.size()]), number,
                       &run_.errors);
  for (const auto& bucket : buckets_)
    if (bucket->alone == number) bucket->alone = 0;  // this client was killed
  // After a request without an answer the client only reads, until the cluster answers again.
  const RequestStep probe{.requests = {{.verb = model::Verb::kListVersions}}};
  for (bool answered = true; !stopping_ && machines_.now() < Instant(load_.until);) {
    BucketRun& bucket = bucket_for(number);
    if (bucket.alone != 0) {
      co_await env.sleep(kLoadPause);
      continue;
    }
    if (upgrades_ && !set_up_) bucket.alone = number;
    RequestStep step =
        answered ? bucket.source.next(Random(random.next()), machines_.now()) : probe;
    if (!set_up_ || load_.steady) step.pause = {};
    if (Cluster* cluster = machines_.simulated();
        cluster != nullptr && cluster->groups_await_upgrade())
      groups_upgraded_ = machines_.now() + 1us;
    const Instant began = machines_.now();
    answered = co_await objects.perform(bucket, step);
    if (std::ranges::any_of(step.requests, [&](const model::Request& request) {
          return needs_stranded_object(stranded_, bucket.name, request, began);
        })) {
      std::erase_if(bucket.samples, [&](const auto& sample) {
        return sample.first == number && sample.second.began >= began;
      });
      answered = true;  // the probe would need the same block
    }
    if (bucket.alone == number) bucket.alone = 0;
    if (bucket.source.has_lifecycle()) lifecycles_used_ = machines_.now();
    // Clients wake together, so that their requests overlap.
    const Duration beat = 2 * std::max<Duration>(set_up_ ? load_.think : kLoadPause / 4, 1us);
    if (!answered) co_await env.sleep(kLoadPause);
    if (random.chance(1, 2))
      co_await pause_unless(env, beat - machines_.now().time_since_epoch() % beat,
                            [this] { return stopping_; });
  }
  if (!over_[number - 1]) --running_;
  over_[number - 1] = true;
}

Task<> ObjectLoad::run_checker(Env& env, nodes::Client& client) {
  co_await set_up_site(env, client, site_);
  if (!upgrades_) encrypts_ = co_await create_kms_key(env, client);
  const uint32_t shared = (load_.clients + kClientsPerBucket - 1) / kClientsPerBucket;
  while (in_use_.size() < (upgrades_ ? load_.clients : shared)) in_use_.push_back(&add_bucket());
  if (sign_ons_) co_await sign_ons_->start(env, client);
  for (const auto* hosts : {&gateways_, &clients_})
    for (const std::string& host : *hosts) machines_.boot_soon(host);
  if (upgrades_) {
    co_await upgrade(env);
    encrypts_ = co_await create_kms_key(env, client);
  }
  set_up_ = true;
  co_await stall_sweeper(env, client);
  while (!verifying_) co_await env.sleep(kLoadPause);
  if (sign_ons_) sign_ons_->stop();
  // Demands completed expirations only without clock jumps, which distort the ages of objects.
  const bool overdue = !clocks_jump_ && lifecycles_used_ != Instant();
  ObjectClient objects(machines_, env, client, machines_.gateway_address(gateways_.front()), 0,
                       &run_.errors);
  while (overdue && machines_.now() < std::max(lifecycles_used_, faults_until_) + kExpiredWithin)
    co_await env.sleep(kLoadPause);
  if (run_.scenario.expect.durable)
    for (const auto& bucket : buckets_) co_await objects.audit(*bucket, overdue);
  while (sign_ons_ && !sign_ons_->ended()) co_await env.sleep(kLoadPause);
  verified_ = true;
}

// Stalls the sweeper in half of the simulated runs, at the start, when no other object is due.
Task<> ObjectLoad::stall_sweeper(Env& env, nodes::Client& client) {
  Random random = machines_.random("sweeper trial", 0);
  Cluster* cluster = machines_.simulated();
  if (cluster == nullptr || machines_.now() + kSweeperTestDuration > faults_until_ ||
      !random.chance(1, 2))
    co_return;
  ObjectClient objects(machines_, env, client, machines_.gateway_address(gateways_.front()), 0,
                       &run_.errors);
  co_await try_held_up_sweeper(env, *cluster, objects, add_bucket(), random);
  if (machines_.now() > faults_until_) lifecycles_used_ = machines_.now();
}

bool ObjectLoad::started() const {
  return set_up_ &&
         std::ranges::none_of(buckets_, [](const auto& bucket) { return bucket->alone != 0; });
}

Task<> ObjectLoad::upgrade(Env& env) {
  co_await env.sleep(kOldClusterFor);
  const nodes::ClientOptions options = machines_.client_options();
  nodes::GroupAdmin admin(env, options.metadata, options.cluster);
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(admin.run());
    return upgrade_cluster(env, admin);
  });
  for (const auto& bucket : buckets_) bucket->source.upgraded();
  ++judged_["object_upgrades"];
}

void ObjectLoad::find_violations(const RunEvidence&) {
  if (!run_.scenario.expect.durable && !run_.scenario.expect.linearizable) return;
  Violations& violations = run_.violations;
  if (sign_ons_) sign_ons_->find_violations(violations);
  try_access_settings(machines_.random("access trials", 0), violations, judged_);
  try_lifecycle_settings(machines_.random("lifecycle trials", 0), violations, judged_);
  for (const auto& bucket : buckets_) {
    const model::BucketVerdict found =
        check_bucket_history(site_, bucket->history, model::kBucketStepsMax, groups_upgraded_);
    judged_["object_buckets"] += 1;
    judged_["object_search_steps"] += found.steps;
    judged_["objects_expired"] += found.expirations;
    judged_["objects_undecided"] += found.verdict == Verdict::kUndecided ? 1 : 0;
    if (found.verdict == Verdict::kLinearizable) continue;
    const model::Exchange& stuck = bucket->history[found.stuck];
    if (found.verdict == Verdict::kUndecided) {
      if (Cluster* cluster = machines_.simulated())
        cluster->world().trace().act("oracle", "{} is undecided at {}; the model has: {}",
                                     bucket->name, describe(stuck), found.expected);
      continue;
    }
    violations.add({.oracle = Oracle::kS3Model, .when = stuck.ended},
                   "no order of the {} requests to {} explains {}; the model has: {}",
                   bucket->history.size(), bucket->name, describe(stuck), found.expected);
  }
}

// A request of unknown outcome has no end, so it is shown until its client's next request.
void ObjectLoad::record(Recording& recording) const {
  std::set<std::pair<uint32_t, Instant>> beginnings;
  for (const auto& bucket : buckets_)
    for (const model::Exchange& exchange : bucket->history)
      beginnings.emplace(exchange.client, exchange.began);
  for (const auto& bucket : buckets_)
    for (const model::Exchange& exchange : bucket->history) {
      const bool done = exchange.answer.status == model::Status::kDone;
      const Outcome answered = done ? Outcome::kDone : Outcome::kRefused;
      const auto next = beginnings.upper_bound({exchange.client, exchange.began});
      const bool follows = next != beginnings.end() && next->first == exchange.client;
      recording.add_operation(
          exchange.client == 0 ? kObjectChecker : clients_[exchange.client - 1],
          {exchange.began, std::min(exchange.ended, follows ? next->second : kNever)},
          exchange.open() ? Outcome::kUnknown : answered,
          bucket->name + ": " + describe(exchange.request), describe(exchange.answer),
          exchange.answer.status != model::Status::kOther);
    }
}

void ObjectLoad::sample(std::vector<Sample>& samples) const {
  for (const auto& bucket : buckets_)
    for (const auto& [client, sample] : bucket->samples)
      if (client != 0) samples.emplace_back(sample).client = clients_[client - 1];
}

void ObjectLoad::count(Tally& tally) const {
  tally["objects"] = tally["objects_undecided"] = 0;
  if (!run_.scenario.expect.service.empty()) tally["service_runs_with_objects"] = 1;
  if (sign_ons_) sign_ons_->count(tally);
  for (const auto& [name, count] : judged_) tally[name] = count;
  for (const auto& bucket : buckets_)
    for (const auto& [request, answer, began, ended, client] : bucket->history) {
      if (answer.status != model::Status::kUnknown) ++tally["objects"];
      if (answer.sses.any() && answer.sses != sse_set_of(model::Sse::kNone))
        ++tally["objects_encrypted"];
      if (answer.status == model::Status::kDone && request.via == model::Interface::kRest) {
        tally["objects.rest_restores"] += request.verb == model::Verb::kRestore ? 1 : 0;
        tally["objects.rest_version_restores"] += request.source_id.empty() ? 0 : 1;
      }
      if (answer.status == model::Status::kDone)
        ++tally[fmt::format("objects.{}", name_of(request.verb))];
      else if (answer.status != model::Status::kUnknown || !is_read(request.verb))
        ++tally[fmt::format("objects.{}", name_of(answer.status))];
    }
}

constexpr Floor kObjectFloors[] = {
    {"objects", 170, 100},
    {"objects.complete", 127},
    {"objects.condition_failed", 166, 2},
    {"objects.denied", 146, 10},
    {"objects.quota_exceeded", 67},
    {"objects.restore", 81},
    {"objects.rest_restores", 34},
    {"objects.rest_version_restores", 78},
    {"objects.set_retention", 50},
    {"objects.unknown", 81},
    {"objects_encrypted", 115, 4},
    {"objects_expired", 85},
    {"settings.allowed", 169, 100},
    {"settings.denied", 169, 200},
    {"settings.expirations", 169, 100},
    {"sign_on.admitted", 96, 10},
    {"sign_on.refused", 96, 10},
    {"object_upgrades", 3},
};

WorkloadKind object_workload() {
  return {.name = "the S3 clients",
          .is_in = [](const Scenario& scenario) { return scenario.objects.clients > 0; },
          .make = make_workload<ObjectLoad>,
          .on_real_servers = true,
          .verifies = "every object was read",
          .draw = generate_object_load,
          .weight = 7,
          .figures = {"objects", "objects_undecided", "service_runs_with_objects"},
          .floors = {std::begin(kObjectFloors), std::end(kObjectFloors)},
          .ceilings = {{"objects_undecided", 10}}};
}

}  // namespace dogfs::sim
