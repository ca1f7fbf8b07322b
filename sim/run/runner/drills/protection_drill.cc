// Tests that nothing weakens the protection of acknowledged writes (drill.h). The drill counts
// bytes and dates by its own requests. The operator's machine has the mount.
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/procedures/snapshots/schedules.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/transport/appender.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/workloads/mounts/kernel.h"

namespace dogfs::sim {
namespace {

class ProtectionDrill {
 public:
  ProtectionDrill(uint64_t seed, const RunOptions& options)
      : random_(Random(seed).fork("protection drill")),
        fixture_(seed, generate_drill_shape(random_, false), options),
        days_(static_cast<int64_t>(random_.between(2, 400))),
        size_(random_.between(100, 9000)) {}

  RunResult run() {
    if (fixture_.start(3s) && step("reads another user's labels", &ProtectionDrill::read_labels) &&
        step("sets the rules", &ProtectionDrill::set_up) &&
        step("weakens a default retention", &ProtectionDrill::weaken_default) &&
        step("backdates a locked version", &ProtectionDrill::backdate) &&
        step("removes trees with hard links", &ProtectionDrill::remove_linked_trees) &&
        step("removes open files", &ProtectionDrill::remove_open_files) &&
        step("writes while all clocks are ahead", &ProtectionDrill::write_in_future,
             Oracle::kTrustedTime))
      ++fixture_.tally()["drill_protections"];
    return fixture_.result();
  }

 private:
  using Outcome = Task<Result<void>>;
  using Step = Outcome (ProtectionDrill::*)(OperatorClients, posix::Kernel&);

  bool step(std::string_view what, Step work, Oracle oracle = Oracle::kFileRules) {
    return fixture_.require_success(
        oracle, what, [work, this](OperatorClients clients) { return with_mount(clients, work); });
  }

  Outcome with_mount(OperatorClients clients, Step work) {
    mount::MountOptions options;
    options.trash = random_.chance(1, 2);
    posix::Kernel kernel(clients.env, clients.client, options);
    Result<void> done;
    CO_TRY_VOID(co_await kernel.serve([&] { return keep((this->*work)(clients, kernel), done); }));
    co_return done;
  }

  static Task<> keep(Outcome work, Result<void>& done) { done = co_await std::move(work); }

  template <class Value>
  static Result<Value> checked(mount::ErrnoResult<Value> done) {
    if (!done) return fail(Code::kIo, "a system call fails with errno {}", done.error());
    if constexpr (std::is_void_v<Value>)
      return {};
    else
      return *std::move(done);
  }

  static Task<Result<posix::Node>> find(posix::Kernel& kernel, std::string top, std::string name) {
    CO_TRY(directory, checked(co_await kernel.look_up(kernel.root(), std::move(top))));
    if (name.empty()) co_return directory;
    co_return checked(co_await kernel.look_up(directory, std::move(name)));
  }

  Outcome write(posix::Kernel& kernel, posix::Descriptor file, uint64_t offset) const {
    CO_TRY_VOID(
        checked(co_await kernel.write(file, offset, Buffer::take(std::string(size_, 'x')))));
    co_return checked(co_await kernel.sync(file));
  }

  Task<Result<posix::Descriptor>> create(posix::Kernel& kernel, posix::Node directory,
                                         std::string name) const {
    CO_TRY(file, checked(co_await kernel.open(
                     std::move(directory), std::move(name),
                     {.process = 1, .mode = {.writes = true}, .creates = true})));
    CO_TRY_VOID(co_await write(kernel, file, 0));
    co_return file;
  }

  Outcome put(OperatorClients clients, std::string path,
              metadata::InodeAttributes attributes = {}) const {
    nodes::MemorySource bytes{std::string(size_, 'p')};
    nodes::PutOptions options;
    options.attributes = std::move(attributes);
    CO_TRY_VOID(co_await clients.client.put(std::move(path), bytes, std::move(options)));
    co_return Result<void>();
  }

  // Zero days remove the default.
  static Outcome set_default(OperatorClients clients, std::string mode, int64_t days) {
    metadata::ChangeBucket change{{"vault"}, {}};
    change.labels = {
        {metadata::LabelKind::kXattr, std::string(metadata::kVersioningLabel), "Enabled"},
        {metadata::LabelKind::kXattr, std::string(metadata::kLockConfigurationLabel),
         fmt::format("<Mode>{}</Mode><Days>{}</Days>", mode, days)}};
    CO_TRY_VOID(co_await clients.client.change_objects(std::move(change)));
    co_return Result<void>();
  }

  static Task<Result<metadata::ObjectVersion>> version(OperatorClients clients, std::string key,
                                                       std::string id = "") {
    CO_TRY(found, co_await clients.client.ask_objects<metadata::ObjectFound>(
                      metadata::ObjectQuery{{{"vault"}, key, id}}));
    if (!found.object) co_return fail(Code::kNotFound, "the protected version of {} is gone", key);
    co_return *std::move(found.object);
  }

  Outcome check_retained(OperatorClients clients, std::string key, std::string id) const {
    constexpr int64_t kToleranceSeconds = 300;
    CO_TRY(found, co_await version(clients, key, std::move(id)));
    const auto retention =
        metadata::retention_of(found.labels).value_or(metadata::RetentionLabel());
    const int64_t left = retention.until - clients.env.wall_now().seconds();
    if (retention.mode == metadata::RetentionMode::kCompliance &&
        std::abs(left - days_ * 86'400) < kToleranceSeconds)
      co_return Result<void>();
    co_return fail(Code::kInvalid, "{} was promised {} days of compliance, and has {} s of {}", key,
                   days_, left, retention_mode_name(retention.mode));
  }

  // Checks that the quota, which has room for two files, counts this many.
  Outcome check_charged(OperatorClients clients, uint64_t files) const {
    co_await clients.env.sleep(2s);  // the leader looks for removed trees once a second
    CO_TRY(found, co_await clients.client.use("/home"));
    if (found.use.use.bytes == files * size_) co_return Result<void>();
    co_return fail(Code::kInvalid, "the quota counts {} bytes for {} files of {} bytes",
                   found.use.use.bytes, files, size_);
  }

  Outcome set_up(OperatorClients clients, posix::Kernel& /*kernel*/) {
    if (random_.chance(1, 2)) CO_TRY_VOID(co_await split_metadata(clients, random_.between(2, 4)));
    CO_TRY_VOID(co_await clients.client.set_trash(3600));
    for (const char* path : {"/vault", "/home/0", "/home/1", "/home/2", "/home/3"})
      CO_TRY_VOID(co_await clients.client.make_directory(path, true, std::nullopt));
    CO_TRY_VOID(
        co_await clients.client.set_quota("/home", {.bytes = 2 * size_ + random_.below(size_)}));
    co_return co_await set_default(clients, "COMPLIANCE", days_);
  }

  Outcome weaken_default(OperatorClients clients, posix::Kernel& kernel) {
    CO_TRY(vault, co_await find(kernel, "vault", ""));
    CO_TRY(file, co_await create(kernel, vault, "written"));
    CO_TRY(log, co_await clients.client.open_append("/vault/appended", {}));
    CO_TRY_VOID(co_await log->append(Buffer::copy("paid")));
    const auto days = static_cast<int64_t>(random_.below(2));
    CO_TRY_VOID(
        co_await set_default(clients, random_.chance(1, 2) ? "GOVERNANCE" : "COMPLIANCE", days));
    if (random_.chance(1, 2)) CO_TRY_VOID(co_await write(kernel, file, size_));
    if (co_await clients.client.remove("/vault", true, true))
      co_return fail(Code::kNotFound, "a bucket with protected versions was removed");
    for (const std::string key : {"written", "appended"}) {
      CO_TRY(open, co_await version(clients, key));
      (void)co_await clients.client.change_objects(metadata::DeleteObject{
          .name = {{"vault"}, key, open.version}, .bypass_governance = true});
      if (random_.chance(1, 2))
        CO_TRY_VOID(co_await put(clients, "/vault/" + key));
      else
        CO_TRY_VOID(co_await clients.client.remove("/vault/" + key, false));
      CO_TRY_VOID(co_await check_retained(clients, key, open.version));
    }
    CO_TRY_VOID(checked(co_await kernel.close(file)));
    co_return co_await set_default(clients, "COMPLIANCE", days_);
  }

  Outcome backdate(OperatorClients clients, posix::Kernel& kernel) {
    CO_TRY_VOID(co_await put(clients, "/vault/signed"));
    CO_TRY(file, co_await find(kernel, "vault", "signed"));
    for (const bool mounted : {true, false}) {
      CO_TRY(before, co_await version(clients, "signed"));
      const WallTime date{static_cast<int64_t>(random_.below(uint64_t{1} << 60))};
      if (mounted)
        CO_TRY_VOID(checked(co_await kernel.set_stat(file, {.modified = date})));
      else
        CO_TRY_VOID(
            co_await clients.client.set_attributes({.path = "/vault/signed", .modified = date}));
      CO_TRY(after, co_await version(clients, "signed", before.version));
      CO_TRY(current, co_await version(clients, "signed"));
      if (after.modified != before.modified || current.modified != date)
        co_return fail(Code::kInvalid, "the new date did not go into a new version");
      CO_TRY_VOID(co_await check_retained(clients, "signed", ""));
    }
    co_return Result<void>();
  }

  // The file has a name in each of four directories, and must count once until the last name goes.
  Outcome remove_linked_trees(OperatorClients clients, posix::Kernel& kernel) {
    CO_TRY(first, co_await find(kernel, "home", "0"));
    CO_TRY(file, co_await create(kernel, first, "film"));
    CO_TRY_VOID(checked(co_await kernel.close(file)));
    for (const char* name : {"1", "2", "3"}) {
      CO_TRY(directory, co_await find(kernel, "home", name));
      CO_TRY_VOID(checked(co_await kernel.link(file.node, directory, "film")));
    }
    for (const char* path : {"/home/3", "/home/0/film", "/home/2"}) {
      CO_TRY_VOID(co_await clients.client.remove(path, true, random_.chance(1, 5)));
      CO_TRY_VOID(co_await check_charged(clients, 1));
    }
    CO_TRY_VOID(co_await clients.client.remove("/home/1", true));
    CO_TRY_VOID(co_await check_charged(clients, 0));
    CO_TRY(trash, co_await clients.client.list("/.trash", "", 100));
    const metadata::ListEntry& tree =
        trash.listing.entries.at(random_.below(trash.listing.entries.size()));
    CO_TRY_VOID(
        co_await clients.client.rename("/.trash/" + tree.name, tree.attributes.removed->path));
    CO_TRY_VOID(co_await check_charged(clients, 1));
    CO_TRY_VOID(co_await clients.client.remove(tree.attributes.removed->path, true));
    co_return co_await check_charged(clients, 0);
  }

  Outcome remove_open_files(OperatorClients clients, posix::Kernel& kernel) {
    CO_TRY(home, co_await find(kernel, "home", ""));
    std::vector<posix::Descriptor> files;
    while (files.size() < 2) {
      const std::string name = fmt::format("scratch-{}", random_.next());
      CO_TRY(file, co_await create(kernel, home, name));
      files.push_back(file);
      CO_TRY_VOID(checked(co_await kernel.remove(home, name, false)));
      CO_TRY_VOID(co_await check_charged(clients, files.size()));
    }
    if (co_await put(clients, "/home/third") || co_await write(kernel, files[0], size_))
      co_return fail(Code::kInvalid, "the bytes of three files fit a quota for two");
    (void)co_await kernel.close(files[0]);  // may report the refused write again
    CO_TRY_VOID(co_await check_charged(clients, 1));
    CO_TRY_VOID(co_await write(kernel, files[1], size_));
    CO_TRY_VOID(co_await check_charged(clients, 2));
    if (co_await put(clients, "/home/third"))
      co_return fail(Code::kInvalid, "the growth of a removed file has used no quota");
    CO_TRY_VOID(checked(co_await kernel.close(files[1])));
    CO_TRY_VOID(co_await check_charged(clients, 0));
    co_return co_await put(clients, "/home/third");
  }

  Outcome read_labels(OperatorClients clients, posix::Kernel& /*kernel*/) {
    const metadata::Asker stranger{"bob", {}};
    for (const bool readable : {false, true}) {
      metadata::InodeAttributes attributes{.owner = "ada"};
      attributes.mode = static_cast<uint16_t>((random_.below(01000) & 0773) | (readable ? 4 : 0));
      attributes.labels = {{metadata::LabelKind::kXattr, "note", "private"}};
      const std::string path = fmt::format("/pay-{}", readable);
      CO_TRY_VOID(co_await put(clients, path, attributes));
      co_await clients.env.sleep(500ms);
      CO_TRY(found, fixture_.state().stat(path, &stranger));
      if (has_label(found.inode.labels, "note") != readable)
        co_return fail(Code::kInvalid, "stat {} the label of a file of mode {:o}",
                       readable ? "hides" : "shows", *attributes.mode);
    }
    co_return Result<void>();
  }

  void set_clocks(Duration error) {
    for (Host* host : fixture_.cluster().metadata()) host->set_wall_offset(error);
    for (Host* host : fixture_.cluster().chunk()) host->set_wall_offset(error);
  }

  Outcome write_in_future(OperatorClients clients, posix::Kernel& /*kernel*/) {
    const Duration error = std::chrono::hours(random_.between(1, 90'000));
    CO_TRY_VOID(co_await procedures::schedule_snapshots(clients.client, {"/vault", 2, "2"}));
    set_clocks(error);
    co_await clients.env.sleep(4s);
    const WallTime future{clients.env.wall_now().nanoseconds + error.count() / 2};
    CO_TRY_VOID(co_await put(clients, "/vault/ledger"));
    set_clocks(random_.chance(1, 2) ? -error : Duration());
    co_await clients.env.sleep(4s);
    set_clocks({});
    co_await clients.env.sleep(6s);
    for (const char* key : {"ledger", "signed"})
      CO_TRY_VOID(co_await check_retained(clients, key, ""));
    CO_TRY(snapshots, co_await nodes::list_tree_snapshots(clients.client));
    if (snapshots.size() < 2 ||
        std::ranges::any_of(snapshots, [&](const auto& one) { return one.created > future; }))
      co_return fail(Code::kExists, "the {} snapshots of a schedule are not its last two",
                     snapshots.size());
    co_return Result<void>();
  }

  Random random_;
  DrillFixture fixture_;
  const int64_t days_;   // of the default retention
  const uint64_t size_;  // of each file
};

}  // namespace

RunResult run_protection_drill(uint64_t seed, const RunOptions& options) {
  return ProtectionDrill(seed, options).run();
}

}  // namespace dogfs::sim
