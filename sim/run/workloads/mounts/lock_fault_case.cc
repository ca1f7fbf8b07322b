#include "sim/run/workloads/mounts/lock_fault_case.h"

#include <array>
#include <cerrno>
#include <tuple>
#include <utility>

#include "nodes/client/procedures/mounts.h"

namespace dogfs::sim::posix {
namespace {

constexpr uint32_t kHoldingProcess = 1;
constexpr uint32_t kChildOfHolder = 2;
constexpr uint32_t kBystander = 3;  // both a process id and its user id
constexpr std::string_view kJournalText = "begun";
constexpr Duration kLockFaultPollEvery = 500ms;
constexpr Duration kLockFreedWithin = 5s;  // the deadline for a lock's release after lease expiry
constexpr std::array<std::string_view, 4> kLockFaultFigures{
    "mount_holders_crashed", "mount_holders_evicted", "mount_holders_robbed",
    "mount_holders_spared"};

bool lets_claim_expire(LockFaultCase::Kind kind) {
  return kind >= LockFaultCase::Kind::kExpiryWithRival;
}

// To let the holder's lease expire, stops its renewals. The cluster cannot tell that from a pause.
mount::MountOptions holder_options(const LockFaultCase::Setting& setting, const std::string& name) {
  mount::MountOptions options = setting.mount;
  options.mount_point = name;
  if (lets_claim_expire(setting.kind)) options.renew_every = std::chrono::hours(1);
  return options;
}

metadata::FileLock as_unlock(metadata::FileLock lock) {
  lock.type = metadata::LockType::kUnlocked;
  return lock;
}

metadata::FileLock generate_fault_case_lock(Random& random) {
  if (random.chance(1, 2)) return {.whole = true, .type = metadata::LockType::kExclusive};
  return {.type = metadata::LockType::kExclusive, .first = 3, .last = 7};
}

}  // namespace

LockFaultCase::LockFaultCase(Env& env, nodes::Client& administrator, MountRecord& record,
                             const Setting& setting)
    : env_(env),
      administrator_(administrator),
      record_(record),
      setting_(setting),
      name_(fmt::format("mishap-{}", record.next_number())),
      lock_(generate_fault_case_lock(env.random())),
      holder_client_(env, setting.client),
      rival_client_(env, setting.client),
      holder_(env, holder_client_, holder_options(setting, name_)),
      rival_(env, rival_client_, setting.mount) {
  holder_.set_user(kBystander, kBystander);
}

Task<> LockFaultCase::run() {
  return nursery(env_, [this](Nursery& clients) {
    clients.spawn(holder_client_.run());
    clients.spawn(rival_client_.run());
    return mount_holder();
  });
}

Task<> LockFaultCase::mount_holder() {
  std::ignore = co_await holder_.serve([this] { return mount_rival(); });
}

Task<> LockFaultCase::mount_rival() {
  std::ignore = co_await rival_.serve([this] { return play(); });
}

Task<> LockFaultCase::play() {
  const std::string figure(kLockFaultFigures.at(std::to_underlying(setting_.kind)));
  const Instant began = record_.now();
  const auto outcome = co_await with_files();
  record_.check_program_outcome(fmt::format("{} ({})", name_, figure), began, outcome);
  if (outcome) ++record_.tally[figure];
  record_.tally["mount_locks_regained"] += holder_.file_system().counts().regained_locks;
}

SystemCall<Descriptor> LockFaultCase::open(Kernel* kernel, uint32_t process, std::string suffix) {
  CO_TRY(bucket, co_await kernel->look_up(kernel->root(), std::string(kPlainBucket)));
  co_return co_await kernel->open(bucket, name_ + suffix,
                                  {process, {.reads = true, .writes = true}, true});
}

SystemCall<> LockFaultCase::save_result(uint32_t process) {
  CO_TRY(file, co_await open(&holder_, process, fmt::format("-result-{}", process)));
  const auto written = co_await holder_.write(file, 0, Buffer::take(std::string("result")));
  const auto closed = co_await holder_.close(file);
  co_return written ? closed : written;
}

SystemCall<> LockFaultCase::try_any_change() {
  CO_TRY(bucket, co_await holder_.look_up(holder_.root(), std::string(kPlainBucket)));
  const std::string name = name_ + "-journal";
  switch (env_.random().below(8)) {
    case 0: co_return co_await holder_.remove(bucket, name, false);
    case 1: co_return co_await holder_.rename(bucket, name, bucket, name + "-new", false);
    case 2: co_return co_await holder_.link(journal_.node, bucket, name + "-new");
    case 3: co_return co_await holder_.set_stat(journal_.node, {.length = 0});
    case 4: co_return co_await holder_.set_stat(journal_.node, {.mode = 0600});
    case 5: co_return co_await holder_.punch_hole(journal_, {0, 1});
    default: co_return std::unexpected(ECANCELED);  // a write is the first to meet the fence
  }
}

void LockFaultCase::expect_refusal(const mount::ErrnoResult<>& outcome, std::string_view deed) {
  if (outcome) record_.violations.add(Oracle::kPosixModel, "{}: {}", name_, deed);
}

// The files are not closed here; unmounting releases them.
SystemCall<> LockFaultCase::with_files() {
  CO_TRY(held, co_await open(&holder_, kHoldingProcess, ""));
  CO_TRY(rival_file, co_await open(&rival_, kBystander, ""));
  CO_TRY_VOID(co_await check_handover(held, rival_file));
  // Sometimes creates the result file early, so that fencing is tested on a write, not a create.
  if (env_.random().chance(1, 2)) CO_TRY_VOID(co_await save_result(kChildOfHolder));
  CO_TRY_VOID(co_await inject_fault(rival_file));
  co_return co_await (setting_.kind == Kind::kExpiryAlone ? check_regained(held, rival_file)
                                                          : check_fenced(held, rival_file));
}

// The holder gets the lock from the rival, who has filled a journal that the holder's kernel had
// cached as empty.
SystemCall<> LockFaultCase::check_handover(Descriptor held, Descriptor rival_file) {
  CO_TRY_VOID(co_await rival_.lock(rival_file, lock_, 0s));
  CO_TRY(written, co_await open(&rival_, kBystander, "-journal"));
  CO_TRY(journal, co_await open(&holder_, kHoldingProcess, "-journal"));
  journal_ = journal;
  CO_TRY_VOID(co_await holder_.stat(journal.node));
  CO_TRY_VOID(co_await rival_.write(written, 0, Buffer::take(std::string(kJournalText))));
  CO_TRY_VOID(co_await rival_.close(written));
  CO_TRY_VOID(co_await rival_.lock(rival_file, as_unlock(lock_), 0s));
  CO_TRY_VOID(co_await holder_.lock(held, lock_, 0s));
  CO_TRY(stat, co_await holder_.stat(journal.node));
  if (stat.length != kJournalText.size()) expect_refusal({}, "the next holder saw a stale journal");
  co_return mount::ErrnoResult<>();
}

SystemCall<> LockFaultCase::check_mapping() {
  std::ignore = co_await holder_.close(journal_);
  CO_TRY(journal, co_await open(&rival_, kBystander, "-journal"));
  CO_TRY(text, co_await rival_.read(journal, 0, kJournalText.size()));
  if (text != kJournalText) expect_refusal({}, "a store into a mapping has outlasted the fence");
  co_return mount::ErrnoResult<>();
}

SystemCall<> LockFaultCase::evict() {
  if (const auto survey = co_await procedures::scan_leases(administrator_))
    for (const metadata::ListedMount& listed : survey->mounts)
      if (listed.description.mount_point == name_ &&
          co_await procedures::evict_mount(administrator_, listed.session))
        co_return mount::ErrnoResult<>();
  co_return std::unexpected(EIO);
}

// Injects the fault, and returns when the rival finds the lock free.
SystemCall<> LockFaultCase::inject_fault(Descriptor rival_file) {
  if (setting_.kind == Kind::kCrash) {
    if (setting_.mount.leases) record_.on_crash();
    co_await holder_.restart_worker();
  }
  if (setting_.kind == Kind::kEviction) CO_TRY_VOID(co_await evict());
  for (;;) {
    const uint64_t elections = setting_.elections();
    if (lets_claim_expire(setting_.kind)) co_await env_.sleep(setting_.claim_silence);
    for (const Instant deadline = env_.now() + kLockFreedWithin; env_.now() < deadline;
         co_await env_.sleep(kLockFaultPollEvery)) {
      CO_TRY(conflict, co_await rival_.file_system().test_lock(rival_file.opened.handle, lock_));
      if (!conflict) co_return mount::ErrnoResult<>();
    }
    // A new leader counts each claim's silence from its own election.
    if (!lets_claim_expire(setting_.kind) || elections == setting_.elections())
      co_return std::unexpected(EIO);
  }
}

// The lock may expire again, so it is a violation only if the rival locks and the holder unlocks.
SystemCall<> LockFaultCase::check_regained(Descriptor held, Descriptor rival_file) {
  CO_TRY_VOID(co_await save_result(kChildOfHolder));
  const auto taken = co_await rival_.lock(rival_file, lock_, 0s);
  CO_TRY_VOID(co_await holder_.lock(held, as_unlock(lock_), 0s));
  expect_refusal(taken, "a rival got a lock that its holder had regained");
  co_return mount::ErrnoResult<>();
}

SystemCall<> LockFaultCase::check_fenced(Descriptor held, Descriptor rival_file) {
  // Abandons the test if the rival cannot lock: under faults, the holder may have the lock again.
  if (!co_await rival_.lock(rival_file, lock_, 0s)) co_return std::unexpected(EIO);
  if (env_.random().chance(1, 2))
    CO_TRY_VOID(co_await rival_.lock(rival_file, as_unlock(lock_), 0s));
  expect_refusal(co_await try_any_change(), "a name or a file changed under a lock that was lost");
  // The rest of a range keeps the fence up.
  if (!lock_.whole && env_.random().chance(1, 2))
    std::ignore = co_await holder_.lock(held, {.last = lock_.first}, 0s);
  expect_refusal(co_await save_result(kChildOfHolder),
                 "a file was changed under a lock that was lost");
  if (setting_.kind == Kind::kEviction) {
    // Under faults the mount may have gone on in a session that the eviction did not reach.
    if (co_await save_result(kBystander)) co_return std::unexpected(EIO);
    co_return mount::ErrnoResult<>();
  }
  CO_TRY_VOID(co_await save_result(kBystander));
  // Writes to the mapping only if the mount knows of the lost lock, or the unlock cannot fence it.
  if (holder_.file_system().counts().lost_locks > 0)
    std::ignore = co_await holder_.write_mapped(journal_, 0, "stale");
  expect_refusal(co_await holder_.lock(held, as_unlock(lock_), 0s),
                 "a lost lock was released as if held");
  CO_TRY_VOID(co_await check_mapping());
  co_return co_await save_result(kHoldingProcess);
}

}  // namespace dogfs::sim::posix
