// The drill of a standby (../drill.h). A second cluster follows a bucket across a long link, while
// leaders, the gateway and the followers are killed, and the link is cut.
#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/ranges.h>

#include "core/env/await_both.h"
#include "nodes/client/events/event_feed.h"
#include "nodes/client/events/followed_buckets.h"
#include "nodes/gateway/gateway.h"
#include "nodes/gateway/import/follow/final_check.h"
#include "nodes/gateway/import/follow/follower.h"
#include "nodes/gateway/import/follow/standby_role.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/runner/drills/follow/followed_site.h"
#include "sim/run/workloads/objects/object_client.h"
#include "sim/world/fabric.h"

namespace dogfs::sim {
namespace {

constexpr Duration kFollowFaultsFor = 14s;
constexpr Duration kFollowCatchUpWithin = 60s;
constexpr Duration kStandbyViewedEvery = 250ms;
// The oracle leaves these keys alone.
constexpr const char* kTwinKey = "own-twin";
constexpr const char* kLateKey = "own-late";
constexpr const char* kLastRecordKey = "own-record";
static_assert(std::string_view(kTwinKey).starts_with(kStandbysOwnPrefix));

using SiteChanges = FollowedSite::Changes;

ClusterShape generate_follow_shape(Random& random) {
  ClusterShape shape;
  shape.policy = "rep-2";
  shape.chunk = 3;
  shape.metadata = random.chance(1, 3) ? 3 : 1;
  shape.append_idle = 2s;
  return shape;
}

class FollowDrill {
 public:
  FollowDrill(uint64_t seed, const RunOptions& options)
      : random_(Random(seed).fork("follow drill")),
        fixture_(random_.next(), generate_follow_shape(random_), options),
        standby_watch_(world(), fixture_.violations()),
        standby_(world(), generate_follow_shape(random_), standby_watch_, {}, "standby-") {}

  // Coroutine frames refer to the second cluster, which is destroyed before the fixture.
  ~FollowDrill() {
    for (const auto& host : world().hosts()) host->destroy();
  }

  RunResult run() {
    Host& gateway = add_gateway(fixture_.cluster());
    Host& standby_gateway = add_gateway(standby_);
    for (int i = random_.chance(1, 3) ? 2 : 1; i > 0; --i)
      followers_.push_back(&add_follower(standby_, gateway));
    returner_ = &add_follower(fixture_.cluster(), standby_gateway);
    standby_.start();
    if (fixture_.start(2s)) {
      gateway.boot();
      standby_gateway.boot();
      fixture_.require_success(Oracle::kReplication, "keeps a standby",
                               std::bind_front(&FollowDrill::operate, this));
    }
    return fixture_.result();
  }

 private:
  World& world() { return fixture_.world(); }
  void count(const char* figure) { ++fixture_.tally()[figure]; }

  // --- Gateways and followers ---

  static Task<> serve_objects(Env& env, Cluster& cluster, std::string host) {
    nodes::GatewayOptions options;
    options.listen = cluster.gateway_address(host);
    options.client = cluster.client_options();
    options.s3.keys = {access_key_of(model::Requester::kRoot)};
    nodes::Gateway gateway(env, std::move(options));
    std::ignore = co_await gateway.run();
  }

  Host& add_gateway(Cluster& cluster) {
    Host& host = cluster.add_gateway();
    host.set_main([&cluster, &host](Env& env) { return serve_objects(env, cluster, host.name()); });
    return host;
  }

  nodes::S3Endpoint endpoint_of(const Host& gateway) {
    return {standby_.gateway_address(gateway.name()), access_key_of(model::Requester::kRoot)};
  }

  Task<> follow(Env& env, Cluster& cluster, nodes::S3Endpoint source) {
    nodes::Client client(env, cluster.client_options());
    nodes::Client counted(client, [this](ClientId, RequestId) { ++follower_changes_; });
    nodes::FollowRequest request{{.from = {source, kFollowedBucket},
                                  .to = kFollowedBucket,
                                  .removes = promises_.removes,
                                  .copies_markers = promises_.copies_markers},
                                 times_};
    request.import.report = [this, &env](const std::string& line) {
      env.log().info("{}", line);
      if (line.starts_with("comparing all keys")) ++whole_comparisons_;
    };
    const auto ended = co_await with_background(
        env, client.run(), nodes::follow_bucket(env, counted, std::move(request)));
    follower_ends_.push_back(ended ? Error{Code::kNotFound, "the bucket is gone"} : ended.error());
  }

  Host& add_follower(Cluster& cluster, const Host& source) {
    Host& host = cluster.add_client();
    host.set_main(
        [this, &cluster, &source](Env& env) { return follow(env, cluster, endpoint_of(source)); });
    world().fabric().set_distance(host, source, distance_);
    world().fabric().set_distance(source, host, distance_);
    return host;
  }

  void start_soon(Host& host) {
    world().after(0s, [&host] {
      if (host.up()) host.crash();
      host.boot();
    });
  }

  // --- Faults ---

  Duration random_pause(uint64_t from_ms, uint64_t to_ms) {
    return std::chrono::milliseconds(random_.between(from_ms, to_ms));
  }

  void kill(Host* host, const char* figure, Duration down) {
    if (host == nullptr || !host->up()) return;
    world().trace().act("operator", "kills {}", host->name());
    count(figure);
    host->crash();
    world().after(down, [host] {
      if (!host->up()) host->boot();
    });
  }

  void kill_followers(Duration down) {
    for (Host* follower : followers_)
      if (followers_.size() == 1 || random_.chance(2, 3))
        kill(follower, "drill_follower_kills", down);
  }

  // A follower that dies during a cut has stored a cursor beside unfinished work.
  void cut(Duration length) {
    world().trace().act("operator", "cuts the link for {} ms", to_ms(length));
    count("drill_follow_cuts");
    Fabric& fabric = world().fabric();
    const Host& gateway = *fixture_.cluster().gateways().front();
    for (const Host* follower : followers_) {
      fabric.block(*follower, gateway);
      fabric.block(gateway, *follower);
      if (random_.chance(1, 3)) fabric.reset_between(gateway, *follower);
      world().after(length, [&fabric, &gateway, follower] {
        fabric.unblock(*follower, gateway);
        fabric.unblock(gateway, *follower);
      });
    }
    if (random_.chance(1, 3)) world().after(400ms, [this] { kill_followers(100ms); });
  }

  void inject_faults(Instant until) {
    if (world().now() >= until) return;
    const Duration down = random_pause(900, 1800);
    switch (random_.below(8)) {
      case 0: kill(fixture_.cluster().leader(), "drill_follow_leader_kills", down); break;
      case 1: kill(standby_.leader(), "drill_follow_leader_kills", down); break;
      case 2: kill_followers(down / 2); break;
      case 3:
      case 4: cut(random_pause(500, 3500)); break;
      default: kill(fixture_.cluster().gateways().front(), "drill_follow_gateway_kills", down);
    }
    world().after(random_pause(2000, 4500), [this, until] { inject_faults(until); });
  }

  // --- The operator ---

  // The time before which the status claims every change.
  Task<std::optional<Instant>> claimed_by(FollowedSite& site) {
    const Instant asked = world().now();
    const auto buckets = co_await nodes::survey_followed_buckets(site.client(), 2s);
    if (!buckets || buckets->empty()) co_return std::nullopt;
    last_status_ = fmt::format("{}, {} waiting; {}", follow_state_name(buckets->front().state),
                               buckets->front().waiting, buckets->front().failure);
    co_return buckets->front().lag.transform([&](Duration lag) { return asked - lag; });
  }

  Task<Result<void>> await_lag(Env& env, FollowedSite& site) {
    for (const Instant begun = world().now(); world().now() < begun + kFollowCatchUpWithin;) {
      if (co_await claimed_by(site) >= begun) co_return Result<void>();
      if (!follower_ends_.empty()) co_return fail(follower_ends_.front().in("a follower ended"));
      co_await env.sleep(kStandbyViewedEvery);
    }
    co_return fail(Code::kDeadline, "the standby does not catch up: {}", last_status_);
  }

  Task<> watch_standby(Env& env, FollowedSite& site) {
    for (uint32_t own = 0;; co_await env.sleep(kStandbyViewedEvery)) {
      if (random_.chance(1, 12)) {
        const std::string name = fmt::format("{}-{}", kStandbysOwnPrefix, ++own);
        const std::string key = shares_keys_ ? site.any_key() : name;
        if (co_await site.put(key, shares_keys_ ? name : ""))
          own_.emplace_back(key, shares_keys_ ? name : "");
      }
      const auto claimed = co_await claimed_by(site);
      BucketView view = co_await site.view();
      oracle_.add_standby(std::move(view), claimed.value_or(Instant()), world().now());
      if (claimed) count("drill_follow_lags_judged");
    }
  }

  Task<> change_once(FollowedSite& site, SiteChanges allowed) {
    if (switches_versioning_ && allowed == SiteChanges::kAll) {
      if (random_.chance(1, 25)) co_await site.set_versioning(random_.chance(1, 2));
      // Without removals, a renamed null version cannot return to its place below newer versions.
      if (!promises_.removes) allowed = SiteChanges::kWithoutNames;
    }
    co_await site.change(&oracle_.primary(), allowed);
    BucketView view = co_await site.view();
    oracle_.add_primary(std::move(view), world().now());
  }

  Task<Result<void>> change_under_faults(Env& env, FollowedSite& primary, FollowedSite& standby) {
    const Instant until = world().now() + kFollowFaultsFor;
    world().after(random_pause(300, 1500), [this, until] { inject_faults(until); });
    // A short rest lets the lag pass the changes before later changes repair their keys.
    for (; world().now() < until;
         co_await env.sleep(random_pause(0, random_.chance(1, 15) ? 1200 : 160)))
      co_await change_once(primary, SiteChanges::kAll);
    co_await env.sleep(2s);
    co_return co_await await_lag(env, standby);
  }

  // Appended files are outside the lag, so they get some more time.
  Task<Result<void>> await_equal(Env& env, FollowedSite& primary, FollowedSite& standby) {
    CO_TRY_VOID(co_await await_lag(env, standby));
    for (const Instant end = world().now() + 20s;; co_await env.sleep(1s)) {
      BucketView original = co_await primary.view();
      oracle_.add_primary(std::move(original), world().now());
      const BucketView view = co_await standby.view();
      const std::string flaw = oracle_.judge_end(view);
      if (!flaw.empty() && (!flaw.starts_with(kAppendedKeyPrefix) || world().now() >= end))
        co_return fail(Code::kCorrupt, "{}", flaw);
      for (const auto& [key, id] : own_)
        if (id.empty() ? !view.contains(key) : find_viewed(view, key, id) == nullptr)
          co_return fail(Code::kCorrupt, "the standby has lost its own version of {}", key);
      if (flaw.empty()) co_return Result<void>();
    }
  }

  Task<Result<void>> compare_bytes(Env& env, FollowedSite& standby) {
    nodes::S3Client original(env, endpoint_of(*fixture_.cluster().gateways()[0]), 20s,
                             limits::kMiB);
    nodes::S3Client copy(env, endpoint_of(*standby_.gateways()[0]), 20s, limits::kMiB);
    const BucketView copies = co_await standby.view();
    for (const auto& [key, versions] : oracle_.primary()) {
      for (const ViewedVersion& version : versions) {
        if (version.is_marker) continue;
        nodes::S3Request get{.path = fmt::format("/{}/{}", kFollowedBucket, key),
                             .query = {{"versionId", version.id}}};
        CO_TRY(there, co_await original.ask(get));
        get.query = {{"versionId", oracle_.id_of_copy(copies, key, version.id)}};
        CO_TRY(here, co_await copy.ask(get));
        if (!here.good() || here.body != there.body ||
            here.headers.get("x-amz-replication-status") != "REPLICA")
          co_return fail(Code::kCorrupt, "the version {} of {} is no replica", version.id, key);
      }
    }
    co_return Result<void>();
  }

  // Settings give no event, so the follower is idle only after it has found the last change.
  Task<Result<void>> check_idle(Env& env, FollowedSite& primary, FollowedSite& standby) {
    const auto versioning = co_await primary.versioning();
    for (const Instant end = world().now() + 20s; co_await standby.versioning() != versioning;) {
      if (world().now() > end) co_return fail(Code::kDeadline, "the versioning does not follow");
      co_await env.sleep(kStandbyViewedEvery);
    }
    co_await env.sleep(1500ms);
    const uint64_t before = follower_changes_;
    co_await env.sleep(times_.settings + 1s);
    if (before > 0 && follower_changes_ == before) co_return Result<void>();
    co_return fail(Code::kCorrupt, "an idle follower made {} changes", follower_changes_ - before);
  }

  Task<Result<void>> await_refusals(Env& env, size_t count, std::string words) {
    for (const Instant end = world().now() + 20s; follower_ends_.size() < count;) {
      if (world().now() > end) co_return fail(Code::kDeadline, "no follower says {:?}", words);
      co_await env.sleep(kStandbyViewedEvery);
    }
    for (const Error& error : std::exchange(follower_ends_, {}))
      if (!error.message.contains(words)) co_return fail(error.in("a follower ended"));
    co_return Result<void>();
  }

  // After a failover both clusters have a file of their own at one key, with equal ids and ETags.
  // Returns the bytes that the old primary's versions of that key must have after the way back.
  Task<Result<std::vector<std::string>>> make_twins(FollowedSite& old_primary,
                                                    FollowedSite& standby) {
    const std::string promoted = "written after the failover";
    const bool appends = random_.chance(1, 2);
    CO_TRY(file, co_await standby.write_file(kTwinKey, promoted, appends));
    const bool has_id = file.version != metadata::kNullVersion;
    const bool is_copy = random_.chance(1, 3);
    std::string old = is_copy ? promoted : std::string(promoted.size(), 'x');
    if (appends && has_id && random_.chance(1, 2)) old += " and longer";
    CO_TRY_VOID(co_await old_primary.put_twin(std::move(file), old));
    count("drill_follow_twins");
    if (is_copy) co_return std::vector{old};
    co_return has_id ? std::vector{promoted, old} : std::vector{promoted};
  }

  // A planned switch: after the final check the standby also has the files that are unfinished.
  Task<Result<void>> check_finally(Env& env, FollowedSite& primary, FollowedSite& standby) {
    CO_TRY_VOID(co_await primary.write_file(kLateKey, "reached the standby", false));
    CO_TRY_VOID(co_await primary.write_file(kLastRecordKey, "the last record", true));
    nodes::FinalCheck check(standby.client());
    for (const Instant end = world().now() + kFollowCatchUpWithin;; co_await env.sleep(50ms)) {
      std::vector<std::string> buckets{kFollowedBucket};
      CO_TRY(answers, co_await check.poll(std::move(buckets), nodes::CheckScope::kBucket));
      if (!answers.empty() && answers.begin()->second.count == 0) break;
      if (!answers.empty()) co_return fail(Code::kCorrupt, "{}", answers.begin()->second.text);
      if (world().now() > end) co_return fail(Code::kDeadline, "the final check does not end");
    }
    CO_TRY(copies, co_await standby.read_versions(kLastRecordKey));
    if (copies.empty()) co_return fail(Code::kCorrupt, "the final check has missed a record");
    co_return Result<void>();
  }

  Task<Result<void>> fail_over(Env& env, FollowedSite& old_primary, FollowedSite& standby) {
    start_soon(*returner_);
    CO_TRY_VOID(co_await await_refusals(env, 1, "one direction"));
    CO_TRY_VOID(co_await check_finally(env, old_primary, standby));
    CO_TRY_VOID(co_await nodes::promote_bucket(env, standby.client(), kFollowedBucket));
    CO_TRY_VOID(co_await await_refusals(env, followers_.size(), "was promoted"));
    for (int i = 0; i < 8; ++i) co_await change_once(standby, SiteChanges::kWithoutDeletions);
    CO_TRY_VOID(co_await old_primary.put_dated_back(kLateKey, "never reached it"));
    CO_TRY(twins, co_await make_twins(old_primary, standby));
    start_soon(*returner_);
    CO_TRY_VOID(co_await await_lag(env, old_primary));
    CO_TRY(late, co_await old_primary.read_versions(kLateKey));
    if (late.empty() || late.front() != "never reached it")
      co_return fail(Code::kCorrupt, "the way back has undone the primary's last write");
    CO_TRY(kept, co_await old_primary.read_versions(kTwinKey));
    if (kept != twins)
      co_return fail(Code::kCorrupt, "two files had one ETag; the way back made {} of them, not {}",
                     kept, twins);
    for (int i = 0; i < 8; ++i) co_await change_once(standby, SiteChanges::kWithoutNames);
    count("drill_failovers");
    co_return co_await await_equal(env, standby, old_primary);
  }

  Task<Result<void>> keep_standby(OperatorClients clients, nodes::Client& standby_client) {
    Env& env = clients.env;
    FollowedSite primary(env, clients.client, random_.fork("primary"), fixture_.tally());
    FollowedSite standby(env, standby_client, random_.fork("standby"), fixture_.tally());
    if (random_.chance(1, 4)) CO_TRY_VOID(co_await split_metadata(clients, 2));
    CO_TRY_VOID(co_await primary.create_bucket(has_versions_, has_lock_));
    const bool drops_events = random_.chance(1, 2);
    const metadata::WatchBucket feed{fmt::format("/{}", kFollowedBucket), false, 6};
    if (drops_events) CO_TRY_VOID(co_await nodes::change_feed(clients.client, feed));
    for (int i = 0; i < 10; ++i) co_await change_once(primary, SiteChanges::kAll);
    for (Host* follower : followers_) start_soon(*follower);
    CO_TRY_VOID(co_await await_lag(env, standby));
    co_await env.sleep(2 * times_.store_progress);
    const uint64_t first_comparisons = whole_comparisons_;
    const auto caught_up = co_await with_background(env, watch_standby(env, standby),
                                                    change_under_faults(env, primary, standby));
    const auto is_equal = caught_up ? co_await await_equal(env, primary, standby) : caught_up;
    if (const std::string flaw = oracle_.judge_views(); !flaw.empty())
      co_return fail(Code::kCorrupt, "{}", flaw);
    CO_TRY_VOID(is_equal);
    if (whole_comparisons_ > first_comparisons && !drops_events)
      co_return fail(Code::kCorrupt, "no event was lost, but the follower listed the bucket");
    if (whole_comparisons_ > first_comparisons) count("drill_follow_gaps");
    CO_TRY_VOID(co_await compare_bytes(env, standby));
    CO_TRY_VOID(co_await check_idle(env, primary, standby));
    if (!promises_.removes || shares_keys_) co_return Result<void>();
    co_return co_await fail_over(env, primary, standby);
  }

  Task<Result<void>> operate(OperatorClients clients) {
    nodes::Client standby_client(clients.env, standby_.client_options());
    co_return co_await with_background(clients.env, standby_client.run(),
                                       keep_standby(clients, standby_client));
  }

  ReplicaOracle::Promises generate_promises() {
    const bool removes = random_.chance(3, 5);
    const bool copies_markers = removes || random_.chance(1, 2);
    return {removes, copies_markers, removes || (copies_markers && has_versions_)};
  }

  Random random_;
  const bool has_versions_ = random_.chance(3, 4);
  const ReplicaOracle::Promises promises_ = generate_promises();
  const bool has_lock_ = has_versions_ && random_.chance(1, 3);
  const bool switches_versioning_ = !has_lock_ && random_.chance(1, 2);
  // The standby's own versions go to the keys that it copies.
  const bool shares_keys_ = has_versions_ && !switches_versioning_ && random_.chance(1, 2);
  // As in the product, unfinished files may follow much later than a final check.
  const nodes::FollowTimes times_{
      .store_progress = 150ms, .unfinished_files = random_.chance(1, 2) ? 1s : 6s, .settings = 4s};
  const Duration distance_ = random_pause(10, 60);
  DrillFixture fixture_;
  RaftWatch standby_watch_;
  Cluster standby_;
  ReplicaOracle oracle_{promises_};
  std::vector<Host*> followers_;
  Host* returner_ = nullptr;  // the follower of the way back
  std::vector<Error> follower_ends_;
  std::vector<std::pair<std::string, std::string>> own_;  // keys and version ids
  uint64_t follower_changes_ = 0;
  uint64_t whole_comparisons_ = 0;
  std::string last_status_;
};

}  // namespace

RunResult run_follow_drill(uint64_t seed, const RunOptions& options) {
  return FollowDrill(seed, options).run();
}

}  // namespace dogfs::sim
