#include "sim/run/workloads/groups/shape_load.h"

#include <algorithm>
#include <iterator>

#include "core/base/limits.h"
#include "sim/check/s3/object_paths.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

constexpr NameShape kNameShapes[] = {NameShape::kFlat, NameShape::kWide, NameShape::kDeep};
constexpr ListingKind kListingKinds[] = {ListingKind::kKeys, ListingKind::kDelimited,
                                         ListingKind::kVersions, ListingKind::kDelimitedVersions,
                                         ListingKind::kNative};
constexpr uint32_t kShapeFillers = 48;
constexpr Duration kShapePause = 200ms;
constexpr Duration kWalkEvery = 3s;
constexpr uint64_t kShapeTrashSeconds = 86'400;
// A race: writers change a window of keys, and readers ask for that window again and again.
constexpr uint32_t kRaceWriters = 2;
constexpr uint32_t kRaceReaders = 2;
constexpr uint32_t kRaceReadsMax = 8;
constexpr size_t kRaceWindow = 12;
constexpr uint32_t kTriesWhenHealed = 10;

ListingKind generate_listing_kind(Random& random) {
  return kListingKinds[random.below(std::size(kListingKinds))];
}

// Picks a listing prefix: empty, a folder above the key, or the start of a name on its path.
std::string generate_prefix_of(Random& random, const std::string& key, ListingKind kind) {
  if (key.empty() || random.chance(2, 3)) return {};
  std::string prefix = key.substr(0, random.below(key.size()));
  if (kind == ListingKind::kNative || random.chance(1, 2)) prefix.resize(prefix.rfind('/') + 1);
  return prefix;
}

}  // namespace

void ShapeLoad::set_up() {
  Host& host = cluster_.world().add_host("lister", {});
  host.set_main([this](Env& env) {
    nodes::ClientOptions options = cluster_.client_options();
    options.operation_limit = nodes::ClientOptions().operation_limit;
    return run_as_operator(env, options, [this](OperatorClients clients) { return work(clients); });
  });
  host.boot();
}

Task<> ShapeLoad::work(OperatorClients clients) {
  Env& env = clients.env;
  while (plan_.trash && !co_await clients.client.set_trash(kShapeTrashSeconds))
    co_await env.sleep(kShapePause);
  co_await add_buckets(clients, false);
  set_up_ = true;
  while (plan_.count > 1 && !cluster_.partitioned() && !stopping_) co_await env.sleep(kShapePause);
  co_await add_buckets(clients, true);
  for (ShapedBucket& bucket : buckets_) {
    // Before the upgrade, sets the quota last: each put under it would lock all groups, starving
    // others.
    const bool quota_first = !cluster_.groups_await_upgrade();
    if (quota_first) co_await bucket.set_quota(&stopping_);
    // Puts the last keys serially, so that one group uses up its share of the quota before others.
    const uint32_t keys = bucket.plan().keys;
    co_await fill(env, bucket, bucket.plan().quota ? 3 * keys / 4 : keys);
    co_await bucket.fill(keys, &stopping_);
    if (!quota_first) co_await bucket.set_quota(&stopping_);
    if (auto lasting = bucket.lasting_keys(); !lasting.empty())
      targets_.push_back({&bucket, std::move(lasting)});
  }
  if (!targets_.empty())
    co_await nursery(env, [&](Nursery& children) {
      children.spawn(keep_walking(env));
      children.spawn(keep_racing(env));
      return children.join();
    });
  while (!verifying_) co_await env.sleep(kShapePause);
  for (const Target& target : targets_) co_await list_everything(env, *target.bucket);
  verified_ = true;
}

// Creates a bucket of each shape. Before the metadata split, also stores two thirds of its keys.
Task<> ShapeLoad::add_buckets(OperatorClients clients, bool split) {
  const auto keys = static_cast<uint32_t>(plan_.names / (2 * std::size(kNameShapes)));
  for (const NameShape shape : kNameShapes) {
    const bool quota = plan_.quota && split && shape == NameShape::kFlat;
    ShapedBucket& bucket = buckets_.emplace_back(
        ShapedBucket::Dependencies{clients.env, clients.client, violations_, tally_},
        ShapedBucket::Plan{.name = fmt::format("{}{}", model::kShapedStem, buckets_.size()),
                           .shape = shape,
                           .keys = keys,
                           .versioned = !quota && clients.env.random().chance(1, 4),
                           .quota = quota});
    co_await bucket.create(&stopping_);
    if (!split) co_await fill(clients.env, bucket, 2 * keys / 3);
  }
}

Task<> ShapeLoad::fill(Env& env, ShapedBucket& bucket, uint32_t keys) {
  co_await nursery(env, [&](Nursery& fillers) {
    for (uint32_t i = 0; i < kShapeFillers; ++i) fillers.spawn(bucket.fill(keys, &stopping_));
    return fillers.join();
  });
}

// Keeps starting races of listings against writes, even while earlier races await a failed group.
Task<> ShapeLoad::keep_racing(Env& env) {
  co_await nursery(env, [&](Nursery& races) { return start_races(env, races); });
}

Task<> ShapeLoad::start_races(Env& env, Nursery& races) {
  constexpr size_t kRacesAtOnceMax = 3;
  for (; !stopping_; co_await env.sleep(std::chrono::milliseconds(env.random().below(1200))))
    if (races.size() < kRacesAtOnceMax)
      races.spawn(race(env, &targets_[env.random().below(targets_.size())]));
  co_await races.join();
}

Task<> ShapeLoad::race(Env& env, const Target* target) {
  const size_t start = env.random().below(target->keys.size());
  const size_t window = std::min(kRaceWindow, target->keys.size() - start);
  const auto draw_key = [&] { return target->keys[start + env.random().below(window)]; };
  uint32_t writers = kRaceWriters;
  co_await nursery(env, [&](Nursery& children) {
    for (uint32_t i = 0; i < kRaceWriters; ++i) {
      std::string first = draw_key();
      children.spawn(write_in_race(*target->bucket, {std::move(first), draw_key()}, writers));
    }
    const std::string after = start > 0 ? target->keys[start - 1] : "";
    for (uint32_t i = 0; i < kRaceReaders; ++i)
      children.spawn(read_in_race(env, *target->bucket, after, &writers));
    return children.join();
  });
}

Task<> ShapeLoad::write_in_race(ShapedBucket& bucket, std::pair<std::string, std::string> keys,
                                uint32_t& writers) {
  co_await bucket.churn(std::move(keys.first), std::move(keys.second));
  --writers;
}

Task<> ShapeLoad::read_in_race(Env& env, ShapedBucket& bucket, std::string after,
                               const uint32_t* writers) {
  Random& random = env.random();
  const auto latency = static_cast<uint64_t>(cluster_.shape().latency_max.count());
  for (uint32_t reads = 0; reads < kRaceReadsMax && *writers > 0; ++reads) {
    co_await env.sleep(Duration(static_cast<int64_t>(random.below(4 * latency))));
    const ListingKind kind = generate_listing_kind(random);
    const auto limit = static_cast<uint32_t>(random.between(2, 2 * kRaceWindow));
    auto listing =
        ShapedBucket::listing(kind, generate_prefix_of(random, after, kind), after, limit);
    if (!co_await (random.chance(1, 8) ? bucket.sum() : bucket.next_page(listing))) co_return;
  }
}

// Keeps listing random buckets, but not at cluster version 12, where large pages block or fail.
Task<> ShapeLoad::keep_walking(Env& env) {
  constexpr uint32_t kLimits[] = {17, 60, 250, limits::kListPageMax};
  Random& random = env.random();
  for (; !stopping_; co_await env.sleep(kWalkEvery)) {
    if (cluster_.groups_await_upgrade()) continue;
    const Target& target = targets_[random.below(targets_.size())];
    const ListingKind kind = generate_listing_kind(random);
    const std::string& key = target.keys[random.below(target.keys.size())];
    const uint32_t limit = kLimits[random.below(std::size(kLimits))];
    co_await walk(env, *target.bucket,
                  ShapedBucket::listing(kind, generate_prefix_of(random, key, kind), "", limit));
  }
}

Task<> ShapeLoad::walk(Env& env, ShapedBucket& bucket, ShapedBucket::Listing listing) {
  const std::string what = "a page of " + bucket.plan().name;
  while (listing.more)
    if (!co_await insist(env, what, [&] { return bucket.next_page(listing); })) co_return;
  ++tally_["shaped_listings"];
}

Task<> ShapeLoad::list_everything(Env& env, ShapedBucket& bucket) {
  for (const ListingKind kind : kListingKinds)
    if (!cluster_.groups_await_upgrade())
      co_await walk(env, bucket, ShapedBucket::listing(kind, "", "", limits::kListPageMax));
  co_await insist(env, "the sum of " + bucket.plan().name, [&] { return bucket.sum(); });
}

// Retries a read. Failures are allowed during faults, but not repeatedly in the healed cluster.
Task<bool> ShapeLoad::insist(Env& env, std::string what, std::function<Task<Result<void>>()> ask) {
  for (uint32_t failures = 0;; co_await env.sleep(kShapePause)) {
    const auto answered = co_await ask();
    if (answered) co_return true;
    if (!verifying_ || ++failures < kTriesWhenHealed) continue;
    violations_.add(Oracle::kLiveness, "{} fails in the healed cluster: {}", what,
                    answered.error());
    co_return false;
  }
}

void ShapeLoad::count(Tally& tally) const {
  for (const auto& [name, count] : tally_) tally[name] += count;
}

WorkloadKind shape_workload() {
  return {.name = "the large buckets",
          .is_in = [](const Scenario& scenario) { return scenario.cluster.groups.names > 0; },
          .make = make_workload<ShapeLoad>,
          .verifies = "every large bucket was listed",
          .floors = {{"shaped_names", 11},
                     {"shaped_pages", 11},
                     {"shaped_listings", 11},
                     {"shaped_sums", 11},
                     {"shaped_renames", 11},
                     {"shaped_quota_refusals", 4}}};
}

}  // namespace dogfs::sim
