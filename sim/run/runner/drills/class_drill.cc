// The drill of device classes (README.md). The cluster has four fast and four slow chunk servers.
// class_watch.h judges every placement; this file demands where whole files end up.

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/env/nursery.h"
#include "core/namespace/api/objects/storage_class.h"
#include "core/namespace/store/tables.h"
#include "nodes/chunk/chunk_node.h"
#include "nodes/client/appender.h"
#include "nodes/client/events/event_feed.h"
#include "nodes/client/procedures/conversions.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/gateway/objects/lifecycle_sweeper.h"
#include "nodes/metadata/metadata_node.h"
#include "sim/check/storage/redundancy.h"
#include "sim/run/cluster/census_taker.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/world/disk_image.h"

namespace dogfs::sim {
namespace {

using placement::DeviceClass;
using ClassStep = Task<Result<void>>;

constexpr uint32_t kServersOfClass = 4;
constexpr size_t kClassSteps = 4;
constexpr Duration kClassLookEvery = 200ms;
constexpr Duration kClassServerDeadAfter = 5s;
constexpr Duration kSpaceKnownAfter = 4s;
constexpr Duration kClassSettledWithin = 90s;
constexpr const char* kMovingTree = "/moving";
constexpr const char* kTieredBucket = "tiers";

// The two classes: the cluster's own, and the slow one.
using ClassPair = std::array<DeviceClass, 2>;

ClassPair generate_classes(Random& random) {
  return {random.chance(3, 4) ? DeviceClass::kDefault : DeviceClass::kSsd,
          random.chance(3, 4) ? DeviceClass::kHdd : DeviceClass::kArchive};
}

placement::Policy policy_in(DeviceClass device_class, const char* shards) {
  return placement::Policy::parse(shards)->with_class(device_class);
}

ClusterShape generate_class_shape(Random& random, const ClassPair& classes) {
  ClusterShape shape;
  shape.metadata = random.chance(1, 5) ? 3 : 1;
  shape.chunk = 2 * kServersOfClass;
  for (uint32_t i = 0; i < shape.chunk; ++i)
    shape.classes.emplace_back(placement::class_name(classes.at(i / kServersOfClass)));
  shape.policy = policy_in(classes[0], "rs-2-1").text();
  shape.cell_bytes = 4096;
  shape.inline_bytes = 512;
  shape.pack = true;
  shape.append_idle = shape.deletion_grace = 2s;
  shape.rebuild_after = 1s;
  if (random.chance(1, 2)) shape.compact_after = 1s;
  if (random.chance(1, 3)) shape.zones = 2;
  if (random.chance(1, 4)) shape.groups = {.count = 2, .stripe_names = 3};
  return shape;
}

Cluster::Tuning class_tuning() {
  return {.metadata = [](auto& server) { server.liveness.dead_after = kClassServerDeadAfter; },
          .chunk = [](uint32_t, auto&, HostOptions& host) { host.disk_bytes = 32 * limits::kMiB; }};
}

class ClassDrill {
 public:
  ClassDrill(uint64_t seed, const RunOptions& options)
      : random_(Random(seed).fork("class drill")),
        classes_(generate_classes(random_)),
        fixture_(seed, generate_class_shape(random_, classes_), options, class_tuning()),
        census_(fixture_.cluster(), fixture_.watch(), fixture_.violations()) {}

  RunResult run() {
    follow_log();
    using Step = bool (ClassDrill::*)();
    std::vector<Step> steps{&ClassDrill::move_tree,    &ClassDrill::lose_servers,
                            &ClassDrill::lose_servers, &ClassDrill::lose_class,
                            &ClassDrill::fill_class,   &ClassDrill::weaken_beside_snapshot,
                            &ClassDrill::transition,   &ClassDrill::move_to_low_space};
    bool goes_on = fixture_.start(2s) && set_up();
    for (size_t i = 0; goes_on && i < kClassSteps; ++i) {
      const auto drawn = steps.begin() + static_cast<ptrdiff_t>(random_.below(steps.size()));
      const Step step = *drawn;
      steps.erase(drawn);
      goes_on = (this->*step)() && await_settled();
    }
    if (goes_on) fixture_.read_everything();
    return fixture_.result();
  }

 private:
  void follow_log() {
    census_.follow();
    fixture_.world().after(kClassLookEvery, [this] { follow_log(); });
  }

  bool act(std::string_view what, std::function<ClassStep(OperatorClients)> work) {
    return fixture_.require_success(Oracle::kDeviceClass, what, std::move(work));
  }
  std::string directory_of(size_t side) const {
    return fmt::format("/on-{}", placement::class_name(classes_.at(side)));
  }
  std::vector<Host*> servers_of(size_t side) {
    const auto first =
        fixture_.cluster().chunk().begin() + static_cast<ptrdiff_t>(side * kServersOfClass);
    return {first, first + kServersOfClass};
  }
  placement::Policy any_policy(size_t side) {
    return policy_in(classes_.at(side), random_.chance(1, 3) ? "rep-2" : "rs-2-1");
  }

  bool set_up() {
    return act("gives directories their classes",
               [this](auto clients) { return make_trees(clients); }) &&
           write_to(0) && write_to(1);
  }

  ClassStep make_trees(OperatorClients clients) {
    nodes::Client& client = clients.client;
    for (const size_t side : {0U, 1U}) {
      CO_TRY_VOID(co_await client.make_directory(directory_of(side), true,
                                                 policy_in(classes_.at(side), "rs-2-1")));
      const placement::Policy wide = policy_in(classes_.at(side), "rs-4-2");
      const auto made = co_await client.make_directory("/wide", true, wide);
      if (made || !made.error().is(Code::kPrecondition))
        co_return fail(Code::kInvalid, "{} is not refused as too wide", wide.text());
    }
    CO_TRY_VOID(co_await client.make_directory(kMovingTree, true, {}));
    for (int i = 0; i < 3; ++i) CO_TRY_VOID(co_await add_file(clients, kMovingTree, 0, false));
    if (fixture_.cluster().shape().groups.count > 1) co_return co_await split_metadata(clients, 2);
    co_return Result<void>();
  }

  ClassStep add_file(OperatorClients clients, std::string directory, size_t side, bool packed) {
    const std::string path = fmt::format("{}/f{}", directory, ++names_);
    const uint64_t size = packed ? random_.between(600, 6000) : random_.between(9000, 40'000);
    CO_TRY_VOID(co_await fixture_.put(clients, path, size, {.pack = packed, .size = size}));
    wanted_[path] = classes_.at(side);
    co_return Result<void>();
  }

  ClassStep add_files(OperatorClients clients, size_t side) {
    for (const bool packed : {false, false, true})
      CO_TRY_VOID(co_await add_file(clients, directory_of(side), side, packed));
    const std::string path = fmt::format("{}/log{}", directory_of(side), ++names_);
    CO_TRY(log, co_await clients.client.open_append(path, {}));
    CO_TRY_VOID(co_await log->append(Buffer::copy(path)));
    fixture_.files()[path] = path;
    wanted_[path] = classes_.at(side);
    co_return Result<void>();
  }

  bool write_to(size_t side) {
    return act("writes to " + directory_of(side),
               [this, side](auto clients) { return add_files(clients, side); });
  }

  // --- What must hold ---

  // The storage policies of the file's blocks.
  std::vector<placement::Policy> stored_as(const std::string& path) {
    const metadata::StateMachine& state = census_.state();
    const auto found = state.stat(path);
    const auto row = found ? state.tables().file({found->home, found->id}) : std::nullopt;
    std::vector<placement::Policy> policies;
    if (!row) return policies;
    for (const metadata::Extent& extent : row->extents)
      if (const auto block = state.tables().block(extent.block)) policies.push_back(block->policy);
    return policies;
  }

  std::string find_misplaced_file() {
    for (const auto& [path, device_class] : wanted_)
      for (const placement::Policy& policy : stored_as(path))
        if (policy.device_class() != device_class)
          return fmt::format("{} has a block of {}, and belongs to the class {}", path,
                             policy.text(), placement::class_name(device_class));
    return "";
  }

  // Lets the cluster work until `look` finds no flaw.
  bool await(Oracle oracle, const std::function<std::string()>& look) {
    const Instant end = fixture_.world().now() + kClassSettledWithin;
    std::string flaw = look();
    for (; !flaw.empty() && fixture_.violations().empty() && fixture_.world().now() < end;
         flaw = look())
      fixture_.world().run_for(500ms);
    if (!flaw.empty() && fixture_.violations().empty())
      fixture_.violations().add(oracle, "{}", flaw);
    return fixture_.violations().empty();
  }

  bool await_conversions() {
    return await(Oracle::kDeviceClass, [this]() -> std::string {
      const metadata::Counters left = census_.state().counters();
      if (left.conversions + left.stand_in_blocks == 0) return "";
      return fmt::format("{} conversions and {} stand-ins are left", left.conversions,
                         left.stand_in_blocks);
    });
  }
  bool await_repair() {
    return await(Oracle::kRedundancy,
                 [this] { return find_lack(census_.state(), kServersOfClass).first; });
  }
  bool await_settled() {
    const bool settled = await_conversions() && await_repair() &&
                         await(Oracle::kDeviceClass, [this] { return find_misplaced_file(); });
    census_.look(fixture_.world().now());
    return settled && fixture_.violations().empty();
  }

  // --- Outages ---

  bool switch_on(const std::vector<Host*>& servers) {
    for (Host* host : servers) host->boot();
    return await(Oracle::kLiveness, [this] {
      const uint32_t live =
          census_.cluster_map().count(placement::NodeKind::kChunk, placement::NodeState::kLive);
      return live == 2 * kServersOfClass ? "" : "chunk servers have not come back";
    });
  }

  // The first puts meet servers that count as live, and need spares. With two servers down they
  // need stand-ins, and with one server down its shards are rebuilt.
  bool lose_servers() {
    const size_t side = random_.chance(3, 4) ? 1 : 0;
    std::vector<Host*> lost = servers_of(side);
    for (const size_t count = random_.between(1, 2); lost.size() > count;)
      lost.erase(lost.begin() + static_cast<ptrdiff_t>(random_.below(lost.size())));
    for (Host* host : lost) host->power_off();
    ++fixture_.tally()["drill_class_outages"];
    if (!write_to(side)) return false;
    fixture_.world().run_for(kClassServerDeadAfter);
    return (lost.size() > 1 || await_repair()) && switch_on(lost);
  }

  bool lose_class() {
    const size_t side = random_.below(2);
    for (Host* host : servers_of(side)) host->power_off();
    ++fixture_.tally()["drill_class_outages"];
    if (!write_to(1 - side)) return false;
    fixture_.world().run_for(kClassServerDeadAfter + 2s);
    return write_to(1 - side) && switch_on(servers_of(side));
  }

  void leave_free(size_t side, uint64_t percent) {
    for (Host* host : servers_of(side)) {
      DiskImage& disk = host->disk_image();
      disk.add_foreign_bytes(disk.space().free_bytes - disk.capacity() / 100 * percent);
    }
    fixture_.world().run_for(kSpaceKnownAfter);
  }
  void free_disks() {
    for (Host* host : fixture_.cluster().chunk()) host->disk_image().remove_foreign_bytes();
    fixture_.world().run_for(kSpaceKnownAfter);
  }

  bool fill_class() {
    const size_t side = random_.below(2);
    leave_free(side, 0);
    fixture_.world().run_for(6s);  // the balancer has seen the full servers
    const bool written = write_to(1 - side);
    free_disks();
    return written;
  }

  // --- Moves ---

  static ClassStep convert(OperatorClients clients, std::string path, placement::Policy policy) {
    CO_TRY_VOID(co_await clients.client.set_layout(path, {.policy = policy}, false));
    co_return co_await procedures::convert_tree(clients.client, path);
  }

  ClassStep take_snapshot(OperatorClients clients, std::string path) {
    CO_TRY_VOID(
        co_await nodes::create_tree_snapshot(clients.client, {path, fmt::format("s{}", ++names_)}));
    co_return Result<void>();
  }
  bool snapshot(const std::string& path) {
    return act("takes a snapshot of " + path,
               [this, path](auto clients) { return take_snapshot(clients, path); });
  }

  void expect_class_below(const std::string& directory, size_t side) {
    for (auto& [path, device_class] : wanted_)
      if (path.starts_with(directory + '/')) device_class = classes_.at(side);
  }

  bool start_move() {
    tree_side_ = 1 - tree_side_;
    const placement::Policy policy = any_policy(tree_side_);
    ++fixture_.tally()["drill_class_moves"];
    return act("moves a tree to " + policy.text(),
               [policy](auto clients) { return convert(clients, kMovingTree, policy); });
  }

  bool move_tree() {
    if ((random_.chance(1, 2) && !snapshot(kMovingTree)) || !start_move()) return false;
    expect_class_below(kMovingTree, tree_side_);
    fixture_.world().run_for(std::chrono::milliseconds(random_.below(300)));
    Cluster& cluster = fixture_.cluster();
    Host* victim = random_.chance(1, 2) ? cluster.leader()
                                        : cluster.chunk().at(random_.below(cluster.chunk().size()));
    if (victim != nullptr) cluster.restart(*victim);
    fixture_.world().run_for(3s);
    return true;
  }

  static ClassStep check_refused(OperatorClients clients, placement::Policy policy) {
    auto fits = co_await procedures::check_conversion_fits(clients.client, kMovingTree, policy);
    if (fits) co_return fail(Code::kInvalid, "a move to a class at SPACE_LOW is accepted");
    co_return fits.error().is(Code::kNoSpace) ? Result<void>() : fits;
  }

  bool move_to_low_space() {
    leave_free(1 - tree_side_, 9);
    const placement::Policy policy = any_policy(1 - tree_side_);
    if (!act("plans a move", [policy](auto clients) { return check_refused(clients, policy); }) ||
        !start_move())
      return false;
    fixture_.world().run_for(4s);
    if (const std::string moved = find_misplaced_file(); !moved.empty())
      fixture_.violations().add(Oracle::kSpace, "a move has passed SPACE_LOW: {}", moved);
    expect_class_below(kMovingTree, tree_side_);
    free_disks();
    return fixture_.violations().empty();
  }

  ClassStep make_tree(OperatorClients clients, std::string directory, bool packed) {
    CO_TRY_VOID(co_await clients.client.make_directory(directory, true, {}));
    for (const bool is_packed : {false, packed})
      CO_TRY_VOID(co_await add_file(clients, directory, 0, is_packed));
    co_return Result<void>();
  }

  static ClassStep delete_snapshots(OperatorClients clients) {
    CO_TRY(all, co_await nodes::list_tree_snapshots(clients.client));
    for (const metadata::TreeSnapshot& one : all)
      CO_TRY_VOID(co_await nodes::delete_tree_snapshot(clients.client, one.number));
    co_return Result<void>();
  }

  // A move to less parity waits for the snapshot. The files go before any server fails again.
  bool weaken_beside_snapshot() {
    const std::string tree = "/weakened";
    const placement::Policy weak = policy_in(classes_[1], "rep-1");
    if (!act("stores files", [&](auto clients) { return make_tree(clients, tree, false); }) ||
        !snapshot(tree) ||
        !act("moves them to " + weak.text(),
             [&](auto clients) { return convert(clients, tree, weak); }) ||
        !await_conversions())
      return false;
    for (const auto& [path, device_class] : wanted_)
      if (path.starts_with(tree) && std::ranges::count(stored_as(path), weak) > 0)
        fixture_.violations().add(Oracle::kDurability, "{} is weakened under its snapshot", path);
    expect_class_below(tree, 1);
    return act("deletes the snapshots", delete_snapshots) && await_settled() &&
           act("removes the files", [&](auto clients) { return remove_below(clients, tree); });
  }

  ClassStep remove_below(OperatorClients clients, std::string directory) {
    for (const auto before = wanted_; const auto& [path, device_class] : before) {
      if (!path.starts_with(directory)) continue;
      wanted_.erase(path);
      CO_TRY_VOID(co_await fixture_.remove(clients, path));
    }
    co_return Result<void>();
  }

  // --- Transitions ---

  // One client stores them, so that old and hot objects share a pack.
  ClassStep add_objects(OperatorClients clients, std::string bucket) {
    for (const char* name : {"/old", "/hot", "/old", "/hot"})
      CO_TRY_VOID(co_await make_tree(clients, bucket + name, true));
    co_return Result<void>();
  }

  // An object of so many blocks that its transition takes several log entries.
  ClassStep add_long_object(OperatorClients clients, std::string path) {
    std::vector<std::string> parts;
    std::string bytes;
    for (size_t i = 0; i <= limits::kConversionStepMax; ++i) {
      parts.push_back(i == 0 ? path : fmt::format("{}-part{}", path, i));
      CO_TRY_VOID(co_await fixture_.put(clients, parts.back(), 700, {.pack = false}));
      bytes += fixture_.files().extract(parts.back()).mapped();
    }
    parts.erase(parts.begin());
    CO_TRY_VOID(co_await clients.client.concatenate(path, std::move(parts)));
    fixture_.files()[path] = std::move(bytes);
    co_return Result<void>();
  }

  // The hot copy must stay in its class, and so must the blocks of the old object.
  ClassStep share_old_object(OperatorClients clients, std::string bucket) {
    const std::string old = bucket + "/old/shared";
    const std::string hot = bucket + "/hot/shared";
    CO_TRY_VOID(co_await fixture_.put(clients, old, 20'000, {.pack = false}));
    CO_TRY_VOID(co_await clients.client.copy(old, hot, false));
    fixture_.files()[hot] = fixture_.files()[old];
    wanted_[hot] = classes_[0];
    co_return Result<void>();
  }

  // Sweeps until all objects below old/ show the storage class.
  static ClassStep sweep(OperatorClients clients, std::string storage_class) {
    const std::string rules = fmt::format(
        "<LifecycleConfiguration><Rule><ID>old</ID><Status>Enabled</Status><Filter><And><Prefix>"
        "old/</Prefix><ObjectSizeGreaterThan>0</ObjectSizeGreaterThan></And></Filter><Transition>"
        "<Days>1</Days><StorageClass>{}</StorageClass></Transition></Rule></"
        "LifecycleConfiguration>",
        storage_class);
    const metadata::ChangeBucket change{
        {kTieredBucket}, {{.name = std::string(metadata::kLifecycleLabel), .value = rules}}};
    CO_TRY_VOID(co_await clients.client.change_objects(change));
    nodes::ObjectStore objects(clients.env, clients.client);
    nodes::LifecycleSweeper sweeper(clients.env, clients.client, objects, 1);
    Result<void> outcome;
    co_await nursery(clients.env, [&](Nursery& beside) {
      beside.spawn(sweeper.run());
      return await_storage_class(clients, storage_class, outcome);
    });
    co_return outcome;
  }

  static Task<> await_storage_class(OperatorClients clients, std::string wanted,
                                    Result<void>& outcome) {
    const metadata::ObjectsQuery query{{kTieredBucket}, {.prefix = "old/"}};
    const auto has_arrived = [&](const metadata::ObjectVersion& object) {
      return object.length == 0 || metadata::storage_class_of(object.labels) == wanted;
    };
    for (const Instant end = clients.env.now() + kClassSettledWithin; clients.env.now() < end;) {
      co_await clients.env.sleep(kClassLookEvery);
      const auto page = co_await clients.client.ask_objects<metadata::KeyListing>(query);
      if (page && std::ranges::all_of(page->objects, has_arrived)) co_return;
    }
    outcome = fail(Code::kDeadline, "old objects do not get the storage class {}", wanted);
  }

  // An object shows its storage class only when its bytes are there, and no other file has moved.
  bool transition_to(const std::string& storage_class, size_t side) {
    if (!act("lets objects move to " + storage_class,
             [&](auto clients) { return sweep(clients, storage_class); }))
      return false;
    ++fixture_.tally()["drill_transitions"];
    expect_class_below(fmt::format("/{}/old", kTieredBucket), side);
    if (const std::string flaw = find_misplaced_file(); !flaw.empty())
      fixture_.violations().add(Oracle::kDeviceClass, "after a transition {}", flaw);
    return fixture_.violations().empty();
  }

  static ClassStep watch_tiered_bucket(OperatorClients clients) {
    co_return co_await nodes::change_feed(clients.client, {fmt::format("/{}", kTieredBucket)});
  }

  // Each object that has moved gives one event, however many log entries its transition took.
  static ClassStep check_transition_events(OperatorClients clients) {
    std::map<std::string, int> missing;
    const metadata::ObjectsQuery query{{kTieredBucket}, {.prefix = "old/"}};
    CO_TRY(page, co_await clients.client.ask_objects<metadata::KeyListing>(query));
    for (const metadata::ObjectVersion& object : page.objects)
      if (object.length > 0) ++missing[object.key];
    nodes::EventFeed feed(clients.client, kTieredBucket, "");
    CO_TRY_VOID(feed.seek(std::string(nodes::kStartCursor)));
    while (!feed.is_caught_up()) {
      CO_TRY(events, co_await feed.read(false));
      for (const nodes::FeedEvent& event : events)
        if (event_name(event.kind) == "s3:LifecycleTransition") --missing[event.key];
    }
    for (const auto& [key, count] : missing)
      if (count != 0)
        co_return fail(Code::kCorrupt, "{} has {} events of its transition too few", key, count);
    co_return Result<void>();
  }

  // A later conversion of the bucket leaves the old objects cold.
  bool transition() {
    const std::string bucket = fmt::format("/{}", kTieredBucket);
    if (!act("stores objects", [&](auto clients) { return add_objects(clients, bucket); }))
      return false;
    if (const std::string path = bucket + "/old/long"; random_.chance(1, 4)) {
      if (!act("stores a long object",
               [&](auto clients) { return add_long_object(clients, path); }))
        return false;
      wanted_[path] = classes_[0];
    }
    if (random_.chance(1, 2) && !act("copies an old object", [&](auto clients) {
          return share_old_object(clients, bucket);
        }))
      return false;
    const bool is_infrequent = classes_[1] == DeviceClass::kHdd && random_.chance(1, 2);
    const placement::Policy policy = any_policy(0);
    const bool is_watched = random_.chance(1, 2);
    if ((random_.chance(1, 2) && !snapshot(bucket)) ||
        (is_watched && !act("watches the bucket", watch_tiered_bucket)) ||
        !transition_to(is_infrequent ? "STANDARD_IA" : "GLACIER_IR", 1) ||
        (is_watched && !act("reads the events", check_transition_events)) ||
        !act("converts the bucket",
             [&](auto clients) { return convert(clients, bucket, policy); }) ||
        !await_settled())
      return false;
    return random_.chance(1, 2) || transition_to("STANDARD", 0);
  }

  Random random_;
  const ClassPair classes_;
  DrillFixture fixture_;
  CensusTaker census_;
  std::map<std::string, DeviceClass> wanted_;  // by path
  size_t tree_side_ = 0;                       // the class of kMovingTree, as an index of classes_
  uint64_t names_ = 0;
};

}  // namespace

RunResult run_class_drill(uint64_t seed, const RunOptions& options) {
  return ClassDrill(seed, options).run();
}

}  // namespace dogfs::sim
