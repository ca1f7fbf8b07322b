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
#include "sim/run/workloads/mounts/kernel_races.h"
#include "sim/run/workloads/mounts/lease_race.h"
#include "sim/run/workloads/mounts/lock_fault_case.h"
#include "sim/run/workloads/mounts/mount_mutants.h"
#include "sim/run/workloads/mounts/programs.h"
#include "sim/run/workloads/mounts/random_mounts.h"
#include "sim/run/workloads/mounts/sole_writer.h"
#include "sim/run/workloads/mounts/unmounted_client.h"
#include "sim/run/workloads/objects/object_calls.h"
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

}  // namespace

MountLoad::MountLoad(const RunContext& run)
    : run_(run),
      machines_(run.machines),
      scenario_(run.scenario),
      load_(scenario_.mounts),
      record_(std::make_unique<posix::MountRecord>(machines_, scenario_,
                                                   machines_.random("mounts", 0), run.violations)) {
  record_->operations = &run.operations;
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
  machines_.add_checker(kMountChecker, [this](Env& env) { return checker_main(env); });
}

MountLoad::~MountLoad() = default;

void MountLoad::start() { machines_.boot(kMountChecker); }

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
  posix::LockFaultCase injected_fault(env, client, *record_,
                                      {kind, client_of_mount(scenario_, machines_.client_options()),
                                       shared_mount(scenario_), scenario_.cluster.claim_silence});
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
  co_await with_client(env, std::move(options),
                       [&](nodes::Client& client) { return keep_mounted(env, client, number); });
  running_.erase(hosts_[number]);
}

Task<> MountLoad::keep_mounted(Env& env, nodes::Client& client, uint32_t number) {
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
  while (!is_over()) {
    posix::MeasuredKernel kernel(env, client, options,
                                 {.hides_threads = env.random().chance(1, 4)});
    kernel.report_to(run_.operations, machines_, hosts_[number]);
    const auto served = co_await kernel.serve([&] {
      return nursery(env, [&](Nursery& children) {
        children.spawn(run_processes(env, kernel, number));
        children.spawn(posix::run_lease_race(env, client, kernel, number, *record_,
                                             [this] { return is_over(); }));
        children.spawn(posix::run_sole_writer(env, client, options, &scenario_, *record_,
                                              [this] { return is_over(); }));
        if (number == 1)
          children.spawn(posix::run_kernel_races(env, client, options, *record_,
                                                 [this] { return is_over(); }));
        children.spawn(
            posix::run_cache_watcher(env, client, options, *record_, [this] { return is_over(); }));
        return children.join();
      });
    });
    if (served) co_return;
    env.log().info("not mounted: {}", served.error());
    co_await env.sleep(kMountPause);
  }
}

// Runs a mount's processes. Of the last two, one only keeps files open, and one only holds locks.
Task<> MountLoad::run_processes(Env& env, posix::MeasuredKernel& kernel, uint32_t number) {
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
      .host = hosts_[number]};
  env.log().info("this is mount {} of the histories", traits.mount);
  co_await nursery(env, [&](Nursery& processes) {
    for (traits.process = 1; traits.process <= load_.at_once + 2; ++traits.process)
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
                                                    : programs.run_locker());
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

Task<> MountLoad::think_time(Env& env) const {
  return env.sleep(load_.think * static_cast<int64_t>(env.random().between(1, 200)) / 100);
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
      return visitors.join();
    });
  });
  running_.erase(hosts_.front());
}

Task<> MountLoad::keep_visiting(Env& env, nodes::Client& client, uint32_t lane) {
  posix::UnmountedClient visitor(env, client, machines_.gateway_address(gateway_), *record_,
                                 scenario_.cluster, env.random().fork("visits", lane));
  for (co_await env.sleep(kMountPause); !is_over(); co_await think_time(env))
    co_await visitor.visit();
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
    {"runs_with_mounts", 160},
    {"mount_runs_with_upgrade", 14},
    {"clog_of_mount", 28},
    {"packet_loss_of_mount", 45},
    {"bandwidth_of_mount", 39},
    {"kill_of_mount", 157},
    {"pause_of_mount", 148},
    {"partition_of_mount", 160},
    {"faults_in_locked_writes", 115},
    {"mount_programs", 160, 80},
    {"mount_acls_read", 148},
    {"mount_acls_enforced", 94},
    {"mount_changes", 157, 80},
    {"mount_reads", 160, 10},
    {"mount_cached_pages_read", 160, 10},
    {"mount_invalidations", 160, 10},
    {"mount_writes_inline", 98, 30},
    {"mount_writes_packed", 157, 30},
    {"mount_writes_uploaded", 151},
    {"mount_seeks", 160, 2},
    {"mount_diaries", 157, 5},
    {"mount_diaries_followed", 160, 10},
    {"mount_writes_lost_in_crashes", 155},
    {"mount_mapped_writes", 153},
    {"mount_saves_counted", 142},
    {"mount_hard_programs", 23},
    {"mount_kernel_races", 120},
    {"mount_looks", 130, 40},
    {"mount_looks_cached", 130, 10},
    {"mount_looks_outdated", 130, 6},
    {"mount_looks_after_expiry", 130, 4},
    {"mount_looks_after_lock", 124},
    {"mount_opens_leased", 100, 10},
    {"mount_leases_recalled", 100, 2},
    {"mount_leased_changes", 100, 4},
    {"mount_holes", 157, 2},
    {"mount_truncations", 155},
    {"mount_merges", 155},
    {"mount_spans", 118},
    {"mount_range_copies", 153},
    {"mount_whole_copies", 160},
    {"mount_downloads", 160, 6},
    {"mount_s3_requests", 155, 6},
    {"mount_appends", 160, 8},
    {"mount_log_reads", 160, 10},
    {"mount_locks", 160, 10},
    {"mount_locks_refused", 155, 4},
    {"mount_locks_split", 160, 4},
    {"mount_lock_journals", 160, 9},
    {"mount_locks_regained", 102},
    {"mount_locks_lost", 34},
    {"mount_holders_crashed", 122},
    {"mount_holders_evicted", 131},
    {"mount_holders_robbed", 96},
    {"mount_holders_spared", 88},
    {"mount_claims_lost", 61},
    {"mount_commits_failed", 146},
    {"mount_names_changed", 157, 7},
    {"mount_links", 90},
    {"mount_replacements", 157, 2},
    {"mount_removed_files_read", 157, 2},
    {"mount_attributes_set", 157},
    {"mount_seeds_judged", 157, 20},
    {"mount_files_audited", 160, 10},
    {"denied.user_of_mount", 111},
    {"denied.shared_mount", 28},
};

WorkloadKind mount_workload() {
  return {.name = "the mounts",
          .is_in = [](const Scenario& scenario) { return scenario.mounts.clients > 0; },
          .make = make_workload<MountLoad>,
          .on_real_servers = true,
          .verifies = "the mounts ended, and their files were read",
          .redraw = generate_mounts,
          .floors = {std::begin(kMountFloors), std::end(kMountFloors)},
          .ceilings = {{"mount_rooms_undecided", 10}},
          .mutants = {mount_mutants(), claim_mutants()}};
}

}  // namespace dogfs::sim
