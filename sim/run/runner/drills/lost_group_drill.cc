// The drill in which one of four groups loses its quorum (drill.h).
#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/chunk/shard_file.h"
#include "core/env/nursery.h"
#include "core/namespace/api/slots.h"
#include "nodes/client/admin/group_steps.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/gateway/auth/access.h"
#include "nodes/transport/lost_group.h"
#include "nodes/transport/session.h"
#include "sim/run/cluster/image_disk.h"
#include "sim/run/cluster/users.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/runner/drills/unaffected_callers.h"

namespace dogfs::sim {
namespace {

constexpr uint32_t kDrillGroups = 4;
constexpr uint32_t kDrillServers = 5;  // three servers of the root group survive
constexpr uint32_t kFoldersMax = 200;
constexpr Duration kCallerLimit = 4s;
constexpr const char* kObjectPutWords = "a put of an object";
constexpr Duration kLateBy = 500ms;  // how far a call may overrun its time limit
constexpr Duration kHealthyFor = 1500ms;
constexpr Duration kMeasuredFor = 4500ms;
// Time for elections, and for the client to forget its failures and stop failing fast.
constexpr Duration kUntilSettled = 12s;
constexpr Duration kFreedWithin = 20s;
constexpr Duration kKeyCacheEnds = 1100ms;
constexpr Duration kGuestAsksEvery = 1s;
constexpr const char* kGuest = "guest";
constexpr const char* kGuestPolicy =
    R"({"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*"}]})";

ClusterShape generate_lost_group_shape(Random& random, bool secure) {
  ClusterShape shape = generate_drill_shape(random, secure);
  shape.policy = "rep-2";
  shape.chunk = 3;
  shape.metadata = kDrillServers;
  shape.inline_bytes = kFolderInlineBytes;
  shape.operation_limit = kCallerLimit;
  return shape;
}

struct IgnoredRows final : nodes::RowSink {
  Task<Result<void>> take(metadata::BeginImport, std::vector<metadata::ImportedRow>) override {
    co_return Result<void>();
  }
};

template <class T>
Task<Result<void>> outcome_only(Task<Result<T>> work) {
  CO_TRY_VOID(co_await std::move(work));
  co_return Result<void>();
}

class LostGroupDrill {
 public:
  LostGroupDrill(uint64_t seed, bool secure, const RunOptions& options)
      : random_(Random(seed).fork("lost group drill")),
        fixture_(seed, generate_lost_group_shape(random_, secure), options),
        servers_(fixture_.cluster().metadata()) {
    for (size_t i = servers_.size(); i > 1; --i)
      std::swap(servers_[i - 1], servers_[random_.below(i)]);
    if (secure) add_guest_host();
  }

  RunResult run() {
    if (fixture_.start(5s) && fixture_.perform("loses a group", [this](OperatorClients clients) {
          return run_operator(clients);
        }))
      ++fixture_.tally()["drill_groups_alone"];
    return fixture_.result();
  }

 private:
  // A gateway's object store and access checks without HTTP, on top of the operator's client.
  struct GatewayParts {
    explicit GatewayParts(OperatorClients at)
        : clients(at),
          objects(clients.env, clients.client),
          access(clients.env, clients.client, objects,
                 {{.id = Keyring::root().access_key, .secret = Keyring::root().secret}}, {}) {}
    const OperatorClients clients;
    nodes::ObjectStore objects;
    nodes::Access access;
  };

  Task<> run_operator(OperatorClients clients) {
    GatewayParts front(clients);
    if (const auto done = co_await take_steps(front); !done)
      fixture_.violations().add(Oracle::kLiveness, "metadata group {} was to fail alone: {}", lost_,
                                done.error());
  }

  Task<Result<void>> take_steps(GatewayParts& front) {
    const OperatorClients clients = front.clients;
    CO_TRY(view, co_await spread_groups(clients));
    CO_TRY_VOID(co_await make_folders(front, std::move(view)));
    CO_TRY_VOID(co_await admit_guest(front));
    const bool has_snapshot = random_.chance(1, 2);
    if (has_snapshot)
      CO_TRY_VOID(co_await nodes::create_tree_snapshot(clients.client, {"/", "before-the-loss"}));
    UnaffectedCallers callers(clients, front.objects, healthy_folders_);
    CO_TRY_VOID(co_await callers.warm_up());
    CO_TRY(healthy_rate, co_await callers.measure(kHealthyFor));

    co_await nursery(clients.env,
                     [&](Nursery& children) { return lose_quorum(children, clients); });
    CO_TRY_VOID(co_await callers.warm_up());
    Result<uint64_t> rate = 0;
    co_await nursery(clients.env, [&](Nursery& children) {
      return measure_beside_waiters(children, front, callers, rate);
    });
    if (!rate) co_return fail(rate.error().in("a request that does not need it failed"));
    if (*rate * 10 < healthy_rate * 9)
      co_return fail(Code::kDeadline, "the other groups do {} operations a second, and did {}",
                     *rate, healthy_rate);

    if (has_snapshot) CO_TRY_VOID(co_await expect_freeing(clients));
    CO_TRY_VOID(co_await end_guest(front));
    co_return co_await bring_back(front);
  }

  // --- The cluster ---

  // The lost group is on the last three servers, and all others but the root on the first three.
  Task<Result<nodes::GroupsView>> spread_groups(OperatorClients clients) {
    CO_TRY_VOID(co_await split_metadata(clients, kDrillGroups));
    CO_TRY(view, co_await nodes::change_groups_patiently(clients.env, clients.admin, {}));
    lost_ = view.groups.at(random_.between(1, kDrillGroups - 1)).id;
    for (size_t i = 1; i < view.groups.size(); ++i) {
      nodes::GroupsChange change;
      change.action = nodes::GroupsChange::Action::kMove;
      change.group = view.groups[i].id;
      const size_t first = change.group == lost_ ? 2 : 0;
      for (size_t at = first; at < first + 3; ++at) change.servers.push_back(servers_[at]->name());
      CO_TRY_VOID(co_await nodes::change_groups_patiently(clients.env, clients.admin, change));
      CO_TRY_VOID(co_await nodes::wait_for_groups(
          clients.env, clients.admin, 60s,
          [&](const auto& now) { return now.groups[i].has_settled_voters(change.servers); }));
    }
    co_return std::move(view);
  }

  // Creates folders until each metadata group owns one. A directory's id tells its group.
  Task<Result<void>> make_folders(GatewayParts& front, nodes::GroupsView view) {
    nodes::Client& client = front.clients.client;
    if (const auto made = co_await front.objects.create_bucket(kFolderBucket, {}); !made)
      co_return fail(nodes::from_s3(made.error()));
    std::map<GroupId, std::string> folders;
    for (const nodes::GroupSummary& group : view.groups) folders.try_emplace(group.id);
    const auto lacks_folder = [](const auto& group) { return group.second.empty(); };
    for (uint32_t i = 0; std::ranges::any_of(folders, lacks_folder); ++i) {
      if (i == kFoldersMax) co_return fail(Code::kPrecondition, "a group gets no folder");
      const std::string name = fmt::format("folder-{}", i);
      CO_TRY_VOID(co_await client.make_directory(folder_path(name), true, std::nullopt));
      CO_TRY(made, co_await client.attributes(folder_path(name)));
      metadata::group_owning_slot(folders, slot_of(made.id))->second = name;
    }
    for (const auto& [group, name] : folders)
      CO_TRY_VOID(
          co_await run_errand(front.clients, front.objects, CallerTask::kInlinePut, name, "kept"));
    lost_folder_ = folders.extract(lost_).mapped();
    for (const auto& [group, name] : folders) healthy_folders_.push_back(name);
    std::swap(healthy_folders_.front(), healthy_folders_[random_.below(healthy_folders_.size())]);
    co_return Result<void>();
  }

  // Stops two servers of one group, mostly during reads that span all groups. The reads vary, since
  // the bucket's id, or the listed prefix, decides which group coordinates each.
  Task<> lose_quorum(Nursery& children, OperatorClients clients) {
    const Instant end = clients.env.now() + std::chrono::milliseconds(random_.between(20, 200));
    fixture_.world().after(end - clients.env.now(), [this, crashes = random_.chance(1, 2)] {
      ++fixture_.tally()["drill_quorums_lost"];
      for (Host* server : {servers_[3], servers_[4]})
        crashes ? server->crash() : server->power_off();
    });
    for (uint32_t kind = 0; kind < 4; ++kind)
      if (random_.chance(2, 3)) children.spawn(keep_reading(clients, kind, end));
    co_await clients.env.sleep_until(end + kUntilSettled);
  }

  Task<> keep_reading(OperatorClients clients, uint32_t kind, Instant end) {
    const std::string bucket = fmt::format("/{}", kFolderBucket);
    nodes::ObjectStore objects(clients.env, clients.client);
    for (; clients.env.now() < end; co_await clients.env.sleep(1ms)) {
      IgnoredRows rows;
      nodes::ObjectRequest request{kFolderBucket};
      metadata::KeyRange range;
      range.prefix = lost_folder_;
      range.limit = 100;
      if (kind == 0) (void)co_await clients.client.list(bucket, "", 100);
      if (kind == 1) (void)co_await clients.client.use(bucket);
      if (kind == 2) (void)co_await clients.client.export_namespace(rows);
      if (kind == 3) (void)co_await objects.list(request, range, false);
    }
  }

  bool has_shard_files(BlockId block) {
    for (Host* host : fixture_.cluster().chunk())
      for (const std::string& path : ImageDisk(host->name(), host->disk_image()).files())
        if (const auto name = chunk::parse_file_name(path.substr(path.rfind('/') + 1));
            name && name->block == block)
          return true;
    return false;
  }

  // No snapshot can have a file that is newer than all of them, so its space needs no lost group.
  Task<Result<void>> expect_freeing(OperatorClients clients) {
    const std::string path = folder_path(healthy_folders_.front()) + "/short-lived";
    CO_TRY_VOID(co_await fixture_.put(clients, path, 100'000, {.pack = false}));
    metadata::LocateQuery query;
    query.path = path;
    CO_TRY(file,
           co_await clients.client.put_parts().session.query_for<metadata::FileLocation>(query));
    const BlockId block = file.value.blocks.at(0).block;
    if (!has_shard_files(block)) co_return fail(Code::kNotFound, "a new file has no shard");
    CO_TRY_VOID(co_await fixture_.remove(clients, path));
    for (const Instant end = clients.env.now() + kFreedWithin; has_shard_files(block);) {
      if (clients.env.now() > end)
        co_return fail(Code::kDeadline, "a removed file that no snapshot has still takes space");
      co_await clients.env.sleep(500ms);
    }
    ++fixture_.tally()["drill_freed_beside_lost_group"];
    co_return Result<void>();
  }

  Task<Result<void>> bring_back(GatewayParts& front) {
    const OperatorClients clients = front.clients;
    fixture_.world().after(0s, [this] {
      for (Host* server : {servers_[3], servers_[4]})
        if (!server->up()) server->boot();
    });
    co_await clients.env.sleep(1s);
    CO_TRY_VOID(co_await nodes::wait_for_groups(clients.env, clients.admin, 60s,
                                                nodes::groups_are_settled));
    co_await clients.env.sleep(kCallerLimit);
    lost_group_refuses_from_ = clients.env.now();
    co_await clients.env.sleep(2 * kGuestAsksEvery);
    co_await expect_guest(front, false);
    CO_TRY_VOID(
        co_await run_errand(clients, front.objects, CallerTask::kPackedPut, lost_folder_, "back"));
    guest_refused_from_.reset();
    CO_TRY_VOID(co_await create_user(clients.env, clients.client, kGuest, ""));
    CO_TRY_VOID(co_await set_disabled(front, false));
    co_await expect_guest(front, true);
    co_return Result<void>();
  }

  // --- Callers that need the lost group ---

  Task<> measure_beside_waiters(Nursery& children, GatewayParts& front, UnaffectedCallers& callers,
                                Result<uint64_t>& rate) {
    const OperatorClients clients = front.clients;
    const auto start = [&](std::string what, Task<Result<void>> work) {
      children.spawn(check_waiter(clients, std::move(what), std::move(work)));
    };
    const auto start_errand = [&](std::string what, CallerTask errand) {
      start(std::move(what), run_errand(clients, front.objects, errand, lost_folder_, "never"));
    };
    // Sometimes sends enough puts to fill the session's request limit in the lost group.
    const size_t puts = random_.chance(1, 2) ? limits::kClientRequestsMax + 2 : 1;
    for (size_t i = 0; i < puts; ++i) start_errand("a put", CallerTask::kInlinePut);
    start_errand(kObjectPutWords, CallerTask::kObjectPut);
    start_errand("a packed put", CallerTask::kPackedPut);
    start_errand("a listing of a folder", CallerTask::kListing);
    const std::string bucket = fmt::format("/{}", kFolderBucket);
    start("a listing of the bucket", outcome_only(clients.client.list(bucket, "", 1000)));
    start("a sum of the bucket", outcome_only(clients.client.use(bucket)));
    metadata::Rename rename;
    rename.from = folder_path(healthy_folders_.front()) + "/kept";
    rename.to = folder_path(lost_folder_) + "/moved";
    start("a rename", outcome_only(clients.client.rename(std::move(rename))));
    rate = co_await callers.measure(kMeasuredFor);
    co_await children.join();
  }

  Task<> check_waiter(OperatorClients clients, std::string what, Task<Result<void>> work) {
    const Instant begun = clients.env.now();
    const auto done = co_await std::move(work);
    const Duration waited = clients.env.now() - begun;
    ++fixture_.tally()["drill_waiters_judged"];
    if (!done && waited <= kCallerLimit + kLateBy) {
      const Error& error = done.error();
      // An S3 error has no reason code, so only its message names the group.
      const bool has_reason =
          what == kObjectPutWords || (nodes::lacks_group(error) && error.group == lost_.value);
      if (has_reason && error.message.contains(fmt::format("metadata group {}", lost_))) co_return;
    }
    fixture_.violations().add(Oracle::kLiveness,
                              "{} needs metadata group {}, and must fail within {} ms and name it; "
                              "after {} ms: {}",
                              what, lost_, to_ms(kCallerLimit), to_ms(waited),
                              done ? "it succeeded" : done.error().message);
  }

  // --- The user who is disabled meanwhile ---

  void add_guest_host() {
    guest_host_ = &fixture_.cluster().add_client();
    fixture_.cluster().keyring().assign(*guest_host_, Keyring::credentials_of(kGuest));
    guest_host_->set_main([this](Env& env) {
      return run_as_operator(env, fixture_.cluster().client_options(),
                             [this](OperatorClients clients) { return ask_as_guest(clients); });
    });
  }

  Task<> ask_as_guest(OperatorClients clients) {
    co_await nursery(clients.env, [&](Nursery& children) {
      children.spawn(keep_asking_as_guest(clients, lost_folder_));
      for (const std::string& folder : healthy_folders_)
        children.spawn(keep_asking_as_guest(clients, folder));
      return children.join();
    });
  }

  Task<> keep_asking_as_guest(OperatorClients clients, std::string folder) {
    for (;; co_await clients.env.sleep(kGuestAsksEvery)) {
      const Instant begun = clients.env.now();
      if (!co_await clients.client.attributes(folder_path(folder) + "/kept")) continue;
      ++fixture_.tally()["drill_guests_served"];
      const auto from = folder == lost_folder_ ? lost_group_refuses_from_ : guest_refused_from_;
      if (guest_refused_from_ && from && begun >= *from)
        fixture_.violations().add(Oracle::kRights, "a disabled user has looked into {}",
                                  folder_path(folder));
    }
  }

  Task<Result<void>> admit_guest(GatewayParts& front) {
    CO_TRY_VOID(
        co_await create_user(front.clients.env, front.clients.client, kGuest, kGuestPolicy));
    if (guest_host_ != nullptr) fixture_.world().after(1s, [this] { guest_host_->boot(); });
    co_await expect_guest(front, true);
    co_return Result<void>();
  }

  static Task<Result<void>> set_disabled(GatewayParts& front, bool disabled) {
    return outcome_only(front.access.users().change_user(
        kGuest, [disabled](nodes::User& user) { user.disabled = disabled; }));
  }

  Task<Result<void>> end_guest(GatewayParts& front) {
    auto ending = random_.chance(1, 2)
                      ? set_disabled(front, true)
                      : front.access.users().remove_key(Keyring::credentials_of(kGuest).access_key);
    if (const auto ended = co_await std::move(ending); !ended)
      co_return fail(ended.error().in("a user or key cannot be disabled"));
    guest_refused_from_ = front.clients.env.now();
    co_await expect_guest(front, false);
    co_await front.clients.env.sleep(kGuestAsksEvery);
    co_return Result<void>();
  }

  Task<> expect_guest(GatewayParts& front, bool served) {
    co_await front.clients.env.sleep(kKeyCacheEnds);
    const auto found =
        co_await front.access.find_key(Keyring::credentials_of(kGuest).access_key, "");
    if (found && !served)
      fixture_.violations().add(Oracle::kRights, "a gateway takes the key of a disabled user");
    if (!found && served)
      fixture_.violations().add(Oracle::kLockout, "a gateway refuses the key of an active user: {}",
                                found.error().message);
  }

  Random random_;
  DrillFixture fixture_;
  std::vector<Host*> servers_;  // the metadata servers; the drill stops the last two
  GroupId lost_;
  std::string lost_folder_;
  std::vector<std::string> healthy_folders_;
  Host* guest_host_ = nullptr;  // null unless the cluster is secure
  std::optional<Instant> guest_refused_from_;
  // The lost group's servers learn that the guest is disabled shortly after they restart.
  std::optional<Instant> lost_group_refuses_from_;
};

}  // namespace

RunResult run_lost_group_drill(uint64_t seed, bool secure, const RunOptions& options) {
  return LostGroupDrill(seed, secure, options).run();
}

}  // namespace dogfs::sim
