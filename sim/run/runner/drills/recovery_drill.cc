// The drill of a forced recovery in a partitioned cluster (drill.h).
#include <algorithm>
#include <functional>
#include <set>
#include <span>
#include <utility>

#include "core/env/deadline.h"
#include "core/namespace/recovery/reconcile_names.h"
#include "nodes/client/admin/group_steps.h"
#include "nodes/client/memory_stream.h"
#include "sim/check/content.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/runner/drills/key_steps.h"
#include "sim/run/runner/drills/recovery_step.h"

namespace dogfs::sim {
namespace {

constexpr uint32_t kRecoveryServers = 4;  // any two servers cover every group of three
constexpr uint32_t kSettledFiles = 12;
constexpr Duration kUntilGarbageIsGone = 15s;
constexpr uint64_t kRecoveryEventsMax = 3000;

ClusterShape generate_recovery_shape(Random& random, bool secure) {
  ClusterShape shape = generate_drill_shape(random, secure);
  shape.metadata = kRecoveryServers;
  if (random.chance(1, 2)) {
    shape.snapshot_after_bytes = 2048;
    shape.log_tail = 2;
  }
  return shape;
}

class RecoveryDrill {
 public:
  RecoveryDrill(uint64_t seed, bool secure, const RunOptions& options)
      : random_(Random(seed).fork("recovery drill")),
        fixture_(seed, generate_recovery_shape(random_, secure), options),
        servers_(fixture_.cluster().metadata()) {
    for (size_t i = servers_.size(); i > 1; --i)
      std::swap(servers_[i - 1], servers_[random_.below(i)]);
  }

  RunResult run() {
    if (fixture_.start(5s) && step("splits the metadata", &RecoveryDrill::spread_groups) &&
        step("stores files", &RecoveryDrill::store_settled) && lose_majority() && recover() &&
        fixture_.await_whole() && step("looks for every file", &RecoveryDrill::check_found) &&
        step("removes the originals of copies", &RecoveryDrill::check_copies) &&
        fixture_.store(1, true) && fixture_.read_everything() &&
        fixture_.admits_after(OperatorStep::kRecovery))
      ++fixture_.tally()["drill_recoveries"];
    return fixture_.result();
  }

 private:
  using Tree = std::map<std::string, std::string>;  // bytes by path
  struct Settled {
    std::string bytes;
    std::set<std::string> paths;  // every path that the file had, or was about to get
    bool is_copied = false;
  };

  // The two surviving metadata servers: early() stops first, so late() has the newer logs.
  Host& early() { return *servers_[0]; }
  Host& late() { return *servers_[1]; }

  bool step(std::string_view what, Task<Result<void>> (RecoveryDrill::*work)(OperatorClients)) {
    return fixture_.require_success(Oracle::kDurability, what, std::bind_front(work, this));
  }

  // Splits the metadata, and moves every second group off late(), so it will lose its last entries.
  Task<Result<void>> spread_groups(OperatorClients clients) {
    CO_TRY_VOID(co_await split_metadata(clients, random_.between(2, 4)));
    CO_TRY(view, co_await nodes::change_groups_patiently(clients.env, clients.admin, {}));
    nodes::GroupsChange change;
    change.action = nodes::GroupsChange::Action::kMove;
    for (const Host* server : servers_)
      if (server != &late()) change.servers.push_back(server->name());
    for (size_t i = 1; i < view.groups.size(); i += 2) {
      change.group = view.groups[i].id;
      CO_TRY_VOID(co_await nodes::change_groups_patiently(clients.env, clients.admin, change));
      CO_TRY_VOID(co_await nodes::wait_for_groups(
          clients.env, clients.admin, 60s,
          [&](const auto& now) { return now.groups[i].has_settled_voters(change.servers); }));
    }
    co_return Result<void>();
  }

  Task<Result<void>> store_settled(OperatorClients clients) {
    CO_TRY_VOID(co_await clients.client.make_directory("/top", false, std::nullopt));
    for (uint32_t i = 0; i < kSettledFiles; ++i) {
      const std::string path = fmt::format("/top/file-{}", i);
      std::string bytes(make_bytes(random_.between(100, 9'000), random_.next()).text());
      nodes::MemorySource source(bytes);
      nodes::PutOptions options;
      options.pack = random_.chance(1, 3);
      options.size = bytes.size();
      CO_TRY_VOID(co_await clients.client.put(path, source, std::move(options)));
      settled_.push_back({.bytes = std::move(bytes), .paths = {path}});
    }
    co_await clients.env.sleep(2s);  // until every member has all entries
    co_return Result<void>();
  }

  // Each file is renamed, copied, moved into a new directory, or left alone.
  Task<Result<void>> change_names(OperatorClients clients) {
    for (uint32_t i = 0; i < kSettledFiles; ++i) {
      const uint64_t kind = random_.below(4);
      if (kind == 0) continue;
      const std::string from = fmt::format("/top/file-{}", i);
      std::string to = fmt::format("/top/other-{}", i);
      if (kind == 1) {
        (void)co_await clients.client.make_directory(to, false, std::nullopt);
        to += "/file";
      }
      settled_[i].paths.insert(to);
      settled_[i].is_copied = kind == 2;
      (void)co_await (kind == 2 ? clients.client.copy(from, to, false)
                                : clients.client.rename(from, to));
    }
    co_return Result<void>();
  }

  bool lose_majority() {
    lost_key_ = key_in_use(*servers_.back());
    early().power_off();
    // Sometimes the majority is lost in the middle of a transaction.
    if (random_.chance(1, 2))
      fixture_.world().after(std::chrono::milliseconds(random_.below(1500)),
                             [this] { lose_the_others(); });
    if (!step("renames and copies files", &RecoveryDrill::change_names_while_served)) return false;
    fixture_.world().run_for(2s);
    lose_the_others();
    return true;
  }
  Task<Result<void>> change_names_while_served(OperatorClients clients) {
    (void)co_await within(clients.env, 5s, change_names(clients));
    co_return Result<void>();
  }
  void lose_the_others() {
    if (std::exchange(lost_, true)) return;
    ++fixture_.tally()["drill_majorities_lost"];
    late().power_off();
    for (Host* server : std::span(servers_).subspan(2)) {
      server->lose_disk();
      fixture_.cluster().excuse(*server);
    }
  }

  bool recover() {
    if (!recover_by_force(fixture_, {&early(), &late()}, random_.below(kRecoveryEventsMax)))
      return false;
    for (Host* server : {&early(), &late()}) server->boot();
    if (!await_end_of_key(fixture_, lost_key_)) return false;
    for (Host* server : std::span(servers_).subspan(2)) server->boot();
    return true;
  }

  // Every file that is listed must be readable.
  Task<Result<void>> read_tree(OperatorClients clients, std::string directory, Tree& tree) {
    CO_TRY(listed, co_await clients.client.list(directory.empty() ? "/" : directory, "", 1000));
    for (const metadata::ListEntry& entry : listed.listing.entries) {
      const std::string path = fmt::format("{}/{}", directory, entry.name);
      if (entry.attributes.kind == metadata::EntryKind::kDirectory) {
        CO_TRY_VOID(co_await read_tree(clients, path, tree));
        continue;
      }
      nodes::MemorySink sink;
      if (const auto read = co_await clients.client.get(path, sink, {}); !read)
        co_return fail(read.error().in(path));
      tree[path] = std::move(sink.bytes);
    }
    co_return Result<void>();
  }

  // Checks that the recovery lost or duplicated no file. A rename may be undone or half done.
  Task<Result<void>> check_found(OperatorClients clients) {
    CO_TRY_VOID(co_await read_tree(clients, "", found_));
    const std::string lost_and_found = fmt::format("/{}", metadata::kLostAndFound);
    size_t known = 0;
    for (const Settled& file : settled_) {
      size_t names = 0;
      for (const auto& [path, bytes] : found_) {
        if (bytes != file.bytes) continue;
        const bool adrift = file.paths.size() > 1 && path.starts_with(lost_and_found);
        if (!file.paths.contains(path) && !adrift)
          co_return fail(Code::kCorrupt, "{} has the bytes of {}", path, *file.paths.begin());
        fixture_.tally()["drill_files_found"] += adrift ? 1 : 0;
        ++names;
      }
      if (names == 0 || names > (file.is_copied ? 2u : 1u))
        co_return fail(Code::kCorrupt, "{} has {} names", *file.paths.begin(), names);
      known += names;
    }
    if (known != found_.size()) co_return fail(Code::kCorrupt, "a file has bytes of no put");
    co_return Result<void>();
  }

  // Removes one name of each copied file, and checks that the shared blocks survive for the other.
  Task<Result<void>> check_copies(OperatorClients clients) {
    for (const Settled& file : settled_) {
      if (!file.is_copied) continue;
      CO_TRY_VOID(co_await clients.client.remove(*file.paths.begin(), false, true));
      found_.erase(*file.paths.begin());
    }
    co_await clients.env.sleep(kUntilGarbageIsGone);
    Tree tree;
    CO_TRY_VOID(co_await read_tree(clients, "", tree));
    if (tree != found_) co_return fail(Code::kCorrupt, "other files have changed, too");
    co_return Result<void>();
  }

  Random random_;
  DrillFixture fixture_;
  std::vector<Host*> servers_;  // the metadata servers, with the two survivors first
  std::vector<Settled> settled_;
  Tree found_;
  std::optional<crypto::Key> lost_key_;
  bool lost_ = false;
};

}  // namespace

RunResult run_recovery_drill(uint64_t seed, bool secure, const RunOptions& options) {
  return RecoveryDrill(seed, secure, options).run();
}

}  // namespace dogfs::sim
