#include "sim/run/workloads/mounts/mount_load.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/state_machine.h"
#include "core/namespace/store/tables.h"
#include "nodes/client/memory_stream.h"
#include "nodes/gateway/gateway.h"
#include "nodes/transport/session.h"
#include "sim/check/encryption/secrecy.h"
#include "sim/check/posix/segment_seeds.h"
#include "sim/run/cluster/users.h"
#include "sim/run/workloads/mounts/cache_watcher.h"
#include "sim/run/workloads/mounts/fresh_view.h"
#include "sim/run/workloads/mounts/generated_programs.h"
#include "sim/run/workloads/mounts/lease_race.h"
#include "sim/run/workloads/mounts/lock_fault_case.h"
#include "sim/run/workloads/mounts/programs.h"
#include "sim/run/workloads/mounts/random_mounts.h"
#include "sim/run/workloads/mounts/unmounted_client.h"
#include "sim/run/workloads/objects/object_calls.h"
#include "sim/run/workloads/pause.h"
#include "sim/world/disk_image.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

constexpr const char* kMountChecker = "mount-checker";
constexpr const char* kMountUser = "mona";
constexpr const char* kSharingUser = "sharon";
constexpr uint32_t kMountUserId = 1000;
constexpr Duration kMountPause = 200ms;
constexpr Duration kLockFaultPause = 5s;
constexpr Duration kCrashPause = 4s;
constexpr int kRenewalsPerClaim = 6;
constexpr Duration kClaimsEndWithin = 20s;  // the deadline for cleanup after mounts' leases expire
constexpr uint64_t kMountTrashSeconds = 5;
constexpr uint32_t kVisitors = 2;

// Of every three mounts (counted from 1), the second is a user's own, and a user shares the third.
bool is_users_mount(uint32_t number) { return number % 3 == 2; }
bool is_shared_by_user(uint32_t number) { return number % 3 == 0; }

std::string mount_policy(bool may_share) {
  return fmt::format(
      R"({{"Version":"2012-10-17","Statement":[{}{{"Effect":"Allow","Action":"s3:*",)"
      R"("Resource":["arn:aws:s3:::{}*","arn:aws:s3:::{}*","arn:aws:s3:::{}*"]}},)"
      R"({{"Effect":"Allow","Action":["s3:Get*","s3:List*"],"Resource":"arn:aws:s3:::{}*"}}]}})",
      may_share ? R"({"Effect":"Allow","Action":"admin:SharedMount"},)" : "", posix::kPlainBucket,
      posix::kEncryptedBucket, posix::kVersionedBucket, posix::kReadOnlyBucket);
}

mount::MountOptions shared_mount(const Scenario& scenario) {
  return {.shared = true,
          .memory_bytes = 32 << 20,
          .renew_every = scenario.cluster.claim_silence / kRenewalsPerClaim,
          .timeout = scenario.mounts.timeout};
}

nodes::ClientOptions client_of_mount(const Scenario& scenario, nodes::ClientOptions options) {
  mount::tune_client(shared_mount(scenario), options);
  options.asker = {.root = true};
  return options;
}

Task<> with_client(Env& env, nodes::ClientOptions options,
                   std::function<Task<>(nodes::Client&)> work) {
  nodes::Client client(env, std::move(options));
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(client.run());
    return work(client);
  });
}

// Scans for removed files that are kept for mounts. Any missing from PosixIndex::lingering() leak.
std::set<metadata::FileHandle> lingering_rows(const metadata::Tables& tables) {
  std::set<metadata::FileHandle> files;
  for (auto at = tables.local().tree().seek(""); at.valid(); at.next())
    if (const auto key = metadata::key::parse(at.key());
        key->tag == metadata::Tag::kFile &&
        metadata::decode<metadata::FileRow>(at.value())->posix.lingers)
      files.insert({InodeId(key->id), metadata::key::file_of(key->tail)});
  return files;
}

Task<Result<void>> put_whole_file(nodes::Client& client, std::string path, Buffer bytes) {
  nodes::MemorySource source(std::move(bytes));
  CO_TRY_VOID(co_await client.put(std::move(path), source, {}));
  co_return Result<void>();
}

Task<> set_up_by_mount(posix::Programs& programs, mount::ErrnoResult<>& outcome) {
  outcome = co_await programs.set_up();
}

Task<> attach_shared(Env& env, nodes::Client& client, mount::MountOptions options,
                     posix::MountRecord& record) {
  posix::MeasuredKernel kernel(env, client, std::move(options));
  const auto attached = co_await kernel.file_system().attach();
  if (attached)
    record.violations.add(Oracle::kRights, "a user without admin:SharedMount has a shared mount");
  else if (attached.error().is(Code::kDenied))
    ++record.tally["denied.shared_mount"];
}

Task<> work_and_compare(Task<> work, posix::FreshViewParts fresh, posix::Kernel& kernel) {
  co_await std::move(work);
  std::vector<std::string> buckets;
  for (const auto name : {posix::kPlainBucket, posix::kEncryptedBucket, posix::kVersionedBucket})
    buckets.emplace_back(name);
  co_await posix::compare_with_fresh_mount(std::move(fresh), kernel, std::move(buckets));
}

}  // namespace

struct MountLoad::CrashingMount {
  nodes::ClientOptions client;  // for each worker
  mount::MountOptions mount;
  posix::ProcessTraits traits;  // of the machine's other mount
};

MountLoad::MountLoad(const RunContext& run)
    : run_(run),
      machines_(run.machines),
      scenario_(run.scenario),
      load_(scenario_.mounts),
      record_(std::make_unique<posix::MountRecord>(machines_, scenario_,
                                                   machines_.random("mounts", 0), run.violations)) {
  record_->operations = &run.operations;
  record_->errors = &run.errors;
  if (run.simulation != nullptr)
    record_->on_crash = [&watch = run.simulation->usability] { watch.note_crashing_worker(); };
  gateway_ =
      machines_.add(Machines::Part::kGateway, [this](Env& env) { return gateway_main(env); });
  hosts_.push_back(
      machines_.add(Machines::Part::kClient, [this](Env& env) { return visitor_main(env); }));
  record_->visitor = hosts_.front();
  for (uint32_t number = 1; number <= load_.clients; ++number) {
    hosts_.push_back(machines_.add(Machines::Part::kMount,
                                   [this, number](Env& env) { return mount_main(env, number); }));
    if (has_policies() && (is_users_mount(number) || is_shared_by_user(number)))
      run.simulation->cluster.keyring().assign(
          run.simulation->world.host(hosts_.back()),
          Keyring::credentials_of(is_users_mount(number) ? kMountUser : kSharingUser));
  }
  running_.insert(hosts_.begin(), hosts_.end());
  if (run.simulation != nullptr) {
    run.simulation->usability.set_patience(gateway_, load_.timeout);
    for (const std::string& host : hosts_)
      run.simulation->usability.set_patience(host, load_.timeout);
  }
  machines_.add_checker(kMountChecker, [this](Env& env) { return checker_main(env); });
  if (run.simulation != nullptr)  // it uses mounts, too
    run.simulation->usability.set_patience(
        kMountChecker, std::min(load_.timeout, scenario_.cluster.operation_limit));
}

MountLoad::~MountLoad() = default;

// Also plans stalls of the mounts' work on leases, which are too rare by chance alone.
void MountLoad::start() {
  machines_.boot(kMountChecker);
  if (run_.simulation == nullptr || !scenario_.cluster.buggify || scenario_.faults.empty()) return;
  World& world = run_.simulation->world;
  Random random = machines_.random("lease hold-ups", 0);
  for (Duration at = 1s; world.now() + at + 4s < Instant(scenario_.faults_until); at += 1s) {
    Host* host = &world.host(hosts_[random.between(1, load_.clients)]);
    // The answer to a grant would bring the news that a stalled renewal lacks.
    world.after(at, [host, renews = random.chance(1, 5), begins = world.now() + at] {
      if (renews) host->hold_up(mount::kRenewalHeldUp, begins + 1s);
      if (renews || !host->holds_up(mount::kGrantHeldUp))
        host->hold_up(mount::kGrantHeldUp, begins + (renews ? 4s : 1s));
    });
  }
}

// --- The checker ---

Task<> MountLoad::checker_main(Env& env) {
  return with_client(env, machines_.client_options(),
                     [this, &env](nodes::Client& client) { return check(env, client); });
}

Task<> MountLoad::check(Env& env, nodes::Client& client) {
  for (;; co_await env.sleep(kMountPause)) {
    auto made = co_await make_users(env, client);
    if (made) made = co_await make_buckets(client);
    if (made) made = co_await make_files(env, client);
    if (made) break;
    env.log().info("the files of the mounts are not made yet: {}", made.error());
  }
  set_up_ = true;
  machines_.boot_soon(gateway_);
  for (const std::string& host : hosts_) machines_.boot_soon(host);
  while (run_.simulation != nullptr && !is_over()) {
    co_await run_lock_fault_case(env, client);
    co_await env.sleep(kLockFaultPause);
  }
  while (!verifying_ || !running_.empty()) co_await env.sleep(kMountPause);
  if (run_.simulation != nullptr) co_await run_lock_fault_case(env, client);
  co_await with_client(env, client_of_mount(scenario_, machines_.client_options()),
                       [this, &env](nodes::Client& own) { return audit(env, own); });
  if (run_.simulation != nullptr) co_await await_no_claims(env);
  verified_ = true;
}

Task<> MountLoad::run_lock_fault_case(Env& env, nodes::Client& client) {
  using Kind = posix::LockFaultCase::Kind;
  const auto kind =
      static_cast<Kind>(env.random().between(0, std::to_underlying(Kind::kExpiryAlone)));
  const auto status = co_await client.put_parts().session.query_for<metadata::ClusterStatus>(
      metadata::StatusQuery{});
  if (!status || status->value.settings.cluster_version < metadata::kRegainedLocksVersion)
    co_return;
  const auto elections = [this] {
    uint64_t count = 0;
    for (const auto& [id, group] : run_.simulation->watch.groups())
      count += group.safety.elections();
    return count;
  };
  posix::LockFaultCase injected_fault(
      env, client, *record_,
      {kind, client_of_mount(scenario_, machines_.client_options()), shared_mount(scenario_),
       scenario_.cluster.claim_silence, elections});
  co_await injected_fault.run();
}

Task<Result<void>> MountLoad::make_users(Env& env, nodes::Client& client) {
  if (!has_policies()) co_return Result<void>();
  CO_TRY_VOID(co_await create_user(env, client, kMountUser, mount_policy(false)));
  co_return co_await create_user(env, client, kSharingUser, mount_policy(true));
}

Task<Result<void>> MountLoad::make_buckets(nodes::Client& client) {
  for (const std::string_view name : {posix::kPlainBucket, posix::kEncryptedBucket,
                                      posix::kVersionedBucket, posix::kReadOnlyBucket}) {
    metadata::CreateBucket bucket = versioned_bucket(std::string(name));
    if (name != posix::kVersionedBucket) bucket.labels.clear();
    const auto made = co_await change_object(client, std::move(bucket));
    if (!made && !made.error().is(Code::kExists)) co_return fail(made.error());
  }
  const std::string key(metadata::kDefaultKeyName);
  CO_TRY_VOID(co_await client.check_key(key));
  CO_TRY_VOID(co_await client.set_layout(fmt::format("/{}", posix::kEncryptedBucket),
                                         {.encryption_key = key}, false));
  if (scenario_.cluster.known_content) {
    using metadata::ContentMode;
    for (const auto& [name, mode] : {std::pair(posix::kPlainBucket, ContentMode::kDedup),
                                     std::pair(posix::kEncryptedBucket, ContentMode::kSha256)})
      CO_TRY_VOID(
          co_await client.set_layout(fmt::format("/{}", name), {.content_mode = mode}, false));
  }
  // No run reaches this quota, but each growing write has to know its room.
  if (machines_.random("mount quota", 0).chance(1, 3))
    CO_TRY_VOID(co_await client.set_quota(fmt::format("/{}", posix::kPlainBucket),
                                          {.bytes = uint64_t{1} << 60, .entries = {}}));
  if (load_.trash) CO_TRY_VOID(co_await client.set_trash(kMountTrashSeconds));
  co_return Result<void>();
}

// Creates the shared files. In-place files that are never truncated start at full size, in blocks.
Task<Result<void>> MountLoad::make_files(Env& env, nodes::Client& client) {
  for (posix::InPlaceFile& table : record_->tables) {
    const Buffer bytes = table.is_cut ? Buffer() : record_->new_bytes(table, table.size);
    posix::ChangeTimes& times = table.model.write({.began = record_->now()}, 0, bytes);
    CO_TRY_VOID(co_await put_whole_file(client, table.path(), bytes));
    times.confirmed = record_->now();
  }
  for (const posix::CounterFile& ledger : record_->ledgers)
    CO_TRY_VOID(co_await put_whole_file(client, ledger.path(), {}));
  CO_TRY_VOID(co_await put_whole_file(
      client, fmt::format("/{}/{}", posix::kReadOnlyBucket, posix::kPublishedName), {}));
  Result<void> made;
  co_await with_client(env, client_of_mount(scenario_, machines_.client_options()),
                       [&](nodes::Client& own) { return make_owned_files(env, own, made); });
  co_return made;
}

Task<> MountLoad::make_owned_files(Env& env, nodes::Client& client, Result<void>& made) {
  posix::MeasuredKernel kernel(env, client, shared_mount(scenario_));
  posix::Programs programs(env, kernel, *record_, {.mount = ++lives_, .process = 1});
  mount::ErrnoResult<> outcome;
  made = co_await kernel.serve([&] { return set_up_by_mount(programs, outcome); });
  if (!outcome) made = fail(Code::kUnavailable, "errno {}", outcome.error());
}

Task<> MountLoad::audit(Env& env, nodes::Client& client) {
  posix::MeasuredKernel kernel(env, client, shared_mount(scenario_));
  posix::Programs programs(env, kernel, *record_, {.mount = ++lives_, .process = 1});
  while (!co_await kernel.serve([&] { return programs.audit(scenario_.expect.durable); }))
    co_await env.sleep(kMountPause);
}

// Waits for all mounts' leases to end, after which removed files are ordinary garbage.
Task<> MountLoad::await_no_claims(Env& env) {
  const Duration limit = scenario_.cluster.claim_silence + kClaimsEndWithin;
  const std::set<metadata::FileHandle> lingering = lingering_rows(state().tables());
  const auto is_claim = [](const auto& upload) { return upload.epoch == metadata::kClaimEpoch; };
  for (const Instant deadline = env.now() + limit;; co_await env.sleep(1s)) {
    const auto claims = std::ranges::count_if(state().uploads({}, limits::kListPageMax), is_claim);
    const auto files =
        std::ranges::count_if(lingering_rows(state().tables()),
                              [&](const auto& file) { return lingering.contains(file); });
    if (claims + files == 0) co_return;
    if (env.now() < deadline) continue;
    record_->violations.add({.oracle = Oracle::kExpiry, .limit = limit_text(limit)},
                            "all mounts have ended, and {} claims and {} removed files stay",
                            claims, files);
    co_return;
  }
}

// --- The mounts ---

Task<> MountLoad::mount_main(Env& env, uint32_t number) {
  nodes::ClientOptions options = client_of_mount(scenario_, machines_.client_options());
  if (is_users_mount(number) && has_policies()) {
    co_await with_client(env, options, [&](nodes::Client& client) {
      return attach_shared(env, client, shared_mount(scenario_), *record_);
    });
    options.asker.reset();
  } else if (is_users_mount(number)) {
    options.asker = {.user = kMountUser};
  }
  if (load_.hard) options.operation_limit = mount::kEndlessWait;
  co_await with_client(env, options, [&](nodes::Client& client) {
    return keep_mounted(env, client, options, number);
  });
  running_.erase(hosts_[number]);
}

Task<> MountLoad::keep_mounted(Env& env, nodes::Client& client, nodes::ClientOptions of_client,
                               uint32_t number) {
  mount::MountOptions options = shared_mount(scenario_);
  options.shared = !is_users_mount(number);
  options.uid = options.gid = options.shared ? 0 : kMountUserId;
  options.hard = load_.hard;
  options.leases = env.random().chance(5, 6);
  options.on_lease_use = [this](uint64_t token, InodeId directory, Duration age) {
    record_->leases.note_use(token, directory, age, machines_.now());
  };
  options.trash = env.random().chance(2, 3);
  // Some mounts get so little memory that they flush early, and never upload blocks of their own.
  if (env.random().chance(1, 4)) options.memory_bytes = 256 << 10;
  if (env.random().chance(1, 3)) options.nodes_max = env.random().between(1, 12);
  while (!is_over()) {
    posix::MeasuredKernel kernel(
        env, client, options,
        {.hides_threads = env.random().chance(1, 4), .prunes = env.random().chance(2, 3)});
    kernel.report_to(run_.operations, machines_, hosts_[number]);
    posix::GeneratedPrograms generated(
        env, client, *record_, {of_client, options, &scenario_, [this] { return is_over(); }});
    const auto work = [&] {
      return nursery(env, [&](Nursery& children) {
        const posix::ProcessTraits traits = traits_of_new_mount(env, number);
        children.spawn(run_processes(env, kernel, traits));
        children.spawn(posix::run_lease_race(env, client, kernel, number, *record_,
                                             [this] { return is_over(); }));
        if (options.leases)
          children.spawn(posix::run_resting_reader(env, client, options, number, *record_,
                                                   [this] { return is_over(); }));
        children.spawn(generated.run());
        children.spawn(run_crashing_mount(env, client, kernel, {of_client, options, traits}));
        children.spawn(
            posix::run_cache_watcher(env, client, options, *record_, [this] { return is_over(); }));
        return children.join();
      });
    };
    const posix::FreshViewParts fresh{env, client, options, record_->violations, record_->tally};
    const auto served =
        co_await kernel.serve([&] { return work_and_compare(work(), fresh, kernel); });
    if (served) co_return;
    env.log().info("not mounted: {}", served.error());
    co_await env.sleep(kMountPause);
  }
}

posix::ProcessTraits MountLoad::traits_of_new_mount(Env& env, uint32_t number) {
  const auto fills_disk = [](const Fault& fault) { return fault.kind == FaultKind::kDiskFull; };
  // With a full disk the cluster refuses leases on open files, but still answers queries.
  const bool may_claim = std::ranges::none_of(scenario_.faults, fills_disk);
  posix::ProcessTraits traits{
      .mount = ++lives_,
      .is_users = is_users_mount(number),
      .has_policy = has_policies(),
      .claimed_within = may_claim ? scenario_.cluster.claim_silence / 4 : Duration(),
      .writing_mounts = run_.simulation != nullptr ? &run_.simulation->cluster.writing_mounts()
                                                   : &writing_mounts_,
      .host = hosts_[number],
      .has_short_sessions = scenario_.cluster.session_silence < ClusterShape().session_silence};
  env.log().info("this is mount {} of the histories", traits.mount);
  return traits;
}

// Runs a mount's processes. The last three only keep documents open, hold locks, and keep logs
// open.
Task<> MountLoad::run_processes(Env& env, posix::MeasuredKernel& kernel,
                                posix::ProcessTraits traits) {
  co_await nursery(env, [&](Nursery& processes) {
    for (traits.process = 1; traits.process <= load_.at_once + 3; ++traits.process)
      processes.spawn(run_process(env, kernel, traits));
    return processes.join();
  });
}

Task<> MountLoad::run_process(Env& env, posix::MeasuredKernel& kernel,
                              posix::ProcessTraits traits) {
  posix::Programs programs(env, kernel, *record_, traits);
  for (; !is_over(); co_await think_time(env)) {
    const Duration hold =
        std::min(2 * scenario_.cluster.claim_silence, Instant(load_.until) - machines_.now());
    co_await (traits.process <= load_.at_once       ? programs.run_any()
              : traits.process == load_.at_once + 1 ? programs.run_holder(hold)
              : traits.process == load_.at_once + 2 ? programs.run_locker()
                                                    : programs.run_log_holder(hold));
    const mount::MountCounts counts = kernel.file_system().counts();
    counts_[traits.mount] = {{"mount_commits", counts.commits},
                             {"mount_commits_failed", counts.failed_commits},
                             {"mount_merges", counts.merges},
                             {"mount_leases_recalled", counts.recalled_leases},
                             {"mount_claims_lost", counts.lost_claims},
                             {"mount_locks_regained", counts.regained_locks},
                             {"mount_locks_lost", counts.lost_locks},
                             {"mount_invalidations", counts.invalidations},
                             {"mount_cached_pages_read", kernel.cached_reads()}};
  }
}

// A further mount, whose worker crashes. It takes no leases, for which the others would then wait.
Task<> MountLoad::run_crashing_mount(Env& env, nodes::Client& client, posix::MeasuredKernel& other,
                                     CrashingMount setting) {
  setting.mount.leases = false;
  setting.traits.process = load_.at_once + 4;
  posix::Programs rival(env, other, *record_, setting.traits);
  setting.traits.mount = ++lives_;
  ++setting.traits.process;
  posix::MeasuredKernel kernel(env, client, setting.mount, {.own_client = setting.client});
  posix::Programs programs(env, kernel, *record_, setting.traits);
  std::ignore = co_await kernel.serve([&] { return keep_crashing(env, programs, rival); });
}

Task<> MountLoad::keep_crashing(Env& env, posix::Programs& programs, posix::Programs& rival) {
  while (!is_over()) {
    co_await programs.run_crashing(&rival);
    co_await pause_unless(env, kCrashPause, [this] { return is_over(); });
  }
}

Task<> MountLoad::think_time(Env& env) const {
  const Duration pause = load_.think * static_cast<int64_t>(env.random().between(1, 200)) / 100;
  return pause_unless(env, pause, [this] { return is_over(); });
}

// --- The unmounted client ---

Task<> MountLoad::gateway_main(Env& env) {
  nodes::GatewayOptions options;
  options.listen = machines_.gateway_address(gateway_);
  options.client = machines_.client_options();
  options.client.operation_limit = load_.timeout;
  options.s3.keys = {posix::visitor_key()};
  nodes::Gateway gateway(env, std::move(options));
  std::ignore = co_await gateway.run();
}

// This client reads little ahead, so that a slow download fetches the rest after its pause.
Task<> MountLoad::visitor_main(Env& env) {
  nodes::ClientOptions options = machines_.client_options();
  options.operation_limit = load_.timeout;
  options.read_ahead = 16 << 10;
  co_await with_client(env, std::move(options), [&](nodes::Client& client) {
    return nursery(env, [&](Nursery& visitors) {
      for (uint32_t lane = 0; lane < kVisitors; ++lane)
        visitors.spawn(keep_visiting(env, client, lane));
      if (record_->keeps_open_logs) visitors.spawn(keep_visiting(env, client, kVisitors));
      return visitors.join();
    });
  });
  running_.erase(hosts_.front());
}

Task<> MountLoad::keep_visiting(Env& env, nodes::Client& client, uint32_t lane) {
  posix::UnmountedClient visitor(env, client, machines_.gateway_address(gateway_), *record_,
                                 scenario_.cluster, env.random().fork("visits", lane));
  for (co_await env.sleep(kMountPause); !is_over(); co_await think_time(env))
    co_await (lane < kVisitors ? visitor.visit() : visitor.run_native_log());
}

// --- The final checks ---

void MountLoad::find_violations(const RunEvidence& evidence) {
  record_->find_violations();
  if (run_.simulation == nullptr) return;
  const std::vector<CommittedCommand>& commands = *evidence.commands;
  Tally& tally = record_->tally;
  tally["mount_leased_changes"] = record_->leases.find_violations(commands, record_->violations);
  tally["mount_seeds_judged"] = posix::check_segment_seeds(commands, record_->violations);
  for (const auto* hosts :
       {&run_.simulation->cluster.metadata(), &run_.simulation->cluster.chunk()})
    for (Host* host : *hosts)
      for (const std::string& path : host->disk_image().files())
        check_secrecy(host->name() + ':' + path, *host->disk_image().durable_bytes(path), {},
                      record_->violations);
  for (const CommittedCommand& committed : commands) {
    const auto* write = std::get_if<metadata::WriteInode>(&committed.command.operation);
    const auto* done = answer_as<metadata::InodeChanged>(committed);
    if (write == nullptr || !write->bytes || done == nullptr) continue;
    if (done->obstacle == metadata::Obstacle::kClaimLost) ++tally["mount_writes_fenced"];
    if (done->obstacle != metadata::Obstacle::kNone) continue;
    tally["mount_writes_inline"] += write->bytes->content.empty() ? 0 : 1;
    tally["mount_writes_packed"] += write->bytes->packed ? 1 : 0;
    tally["mount_writes_uploaded"] += write->bytes->upload ? 1 : 0;
  }
  for (auto at = state().tables().local().tree().seek(""); at.valid(); at.next())
    if (metadata::key::tag_of(at.key()) == metadata::Tag::kFile &&
        metadata::decode<metadata::FileRow>(at.value())->state == metadata::FileState::kSpan)
      ++tally["mount_spans"];
}

void MountLoad::count(Tally& tally) const {
  tally["runs_with_mounts"] = 1;
  tally["mount_runs_with_upgrade"] = scenario_.cluster.older_build ? 1 : 0;
  for (const auto& [name, count] : record_->tally) tally[name] += count;
  for (const auto& [mount, counts] : counts_)
    for (const auto& [name, count] : counts) tally[name] += count;
}

constexpr Floor kMountFloors[] = {
    {"runs_with_mounts", 123},
    {"mount_runs_with_upgrade", 19},
    {"clog_of_mount", 1},
    {"packet_loss_of_mount", 13},
    {"bandwidth_of_mount", 16},
    {"kill_of_mount", 57},
    {"pause_of_mount", 37},
    {"partition_of_mount", 67},
    {"faults_in_locked_writes", 40},
    {"mount_programs", 123, 60},
    {"mount_acls_read", 100},
    {"mount_acls_enforced", 40},
    {"mount_changes", 123, 40},
    {"mount_reads", 123, 8},
    {"mount_cached_pages_read", 119, 10},
    {"mount_invalidations", 119, 10},
    {"mount_writes_inline", 81, 30},
    {"mount_writes_packed", 115, 10},
    {"mount_writes_uploaded", 123},
    {"mount_seeks", 123},
    {"mount_generated_calls", 123, 100},
    {"mount_diaries", 123, 4},
    {"mount_crashes_in_calls", 96},
    {"mount_crashes_between_calls", 119},
    {"mount_writes_lost_in_crashes", 22},
    {"mount_contended_crashes", 96},
    {"mount_removed_logs_read", 40},
    {"mount_mapped_writes", 100},
    {"mount_saves_counted", 78},
    {"mount_hard_programs", 27},
    {"mount_looks", 123, 20},
    {"mount_looks_cached", 123, 6},
    {"mount_looks_outdated", 123, 4},
    {"mount_looks_after_expiry", 123, 2},
    {"mount_looks_after_lock", 119},
    {"mount_opens_leased", 57, 3},
    {"mount_leases_recalled", 104, 2},
    {"mount_leased_changes", 104, 10},
    {"mount_holes", 111},
    {"mount_truncations", 100},
    {"mount_merges", 107},
    {"mount_spans", 37},
    {"mount_range_copies", 104},
    {"mount_whole_copies", 115},
    {"mount_downloads", 123, 2},
    {"mount_s3_requests", 123, 2},
    {"mount_appends", 123, 3},
    {"mount_log_reads", 115, 8},
    {"mount_locks", 123, 9},
    {"mount_locks_refused", 123},
    {"mount_locks_split", 123, 2},
    {"mount_lock_journals", 123, 5},
    {"mount_locks_regained", 43},
    {"mount_locks_lost", 4},
    {"mount_holders_crashed", 64},
    {"mount_holders_evicted", 74},
    {"mount_holders_robbed", 64},
    {"mount_holders_spared", 40},
    {"mount_claims_lost", 9},
    {"mount_commits_failed", 74},
    {"mount_names_changed", 123, 3},
    {"mount_links", 40},
    {"mount_replacements", 123},
    {"mount_removed_files_read", 119},
    {"mount_attributes_set", 115},
    {"mount_seeds_judged", 123, 10},
    {"fresh_views_agreed", 152, 30},
    {"mount_files_audited", 123, 9},
    {"denied.user_of_mount", 46},
    {"denied.shared_mount", 16},
};

WorkloadKind mount_workload() {
  return {.name = "the mounts",
          .is_in = [](const Scenario& scenario) { return scenario.mounts.clients > 0; },
          .make = make_workload<MountLoad>,
          .on_real_servers = true,
          .verifies = "the mounts ended, and their files were read",
          .draw = generate_mounts,
          .weight = 6,
          .floors = {std::begin(kMountFloors), std::end(kMountFloors)},
          .ceilings = {{"mount_rooms_undecided", 10}}};
}

}  // namespace dogfs::sim
