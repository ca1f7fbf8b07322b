#include "sim/run/workloads/mounts/kernel_races.h"

#include <array>
#include <cerrno>
#include <chrono>
#include <string>
#include <string_view>
#include <utility>

namespace dogfs::sim::posix {
namespace {

class KernelRaces {
 public:
  KernelRaces(Env& env, nodes::Client& client, const mount::MountOptions& options,
              MountRecord& record, std::function<bool()> is_over)
      : env_(env),
        record_(record),
        is_over_(std::move(is_over)),
        random_(env.random().fork("kernel races")),
        hides_calls_(random_.chance(1, 4)),
        own_{.kernel{env, client, options, {.hides_calls = hides_calls_}}},
        rival_{.kernel{env, client, options}} {
    own_.kernel.set_user(kStranger, SimulatedAccounts::kUserId);
  }

  Task<> run() {
    return serve(&own_, [this] { return serve(&rival_, [this] { return run_races(); }); });
  }

 private:
  struct Side {
    Kernel kernel;
    Node top = nullptr;  // the directory of the present race
  };
  using Race = SystemCall<> (KernelRaces::*)();
  using Work = std::function<SystemCall<>(Descriptor)>;
  static constexpr uint32_t kProcess = 1;
  static constexpr uint32_t kStranger = 2;
  static constexpr OpenRequest kReads{kProcess, {.reads = true}};
  static constexpr OpenRequest kWrites{kProcess, {.reads = true, .writes = true}, true, 0600};
  static constexpr OpenRequest kAppends{kProcess, {.writes = true, .appends = true}, true};
  static constexpr metadata::FileLock kFlock{.whole = true, .type = metadata::LockType::kExclusive};
  // A thread that is paused for longer may outlast the mount's memory of its system call.
  static constexpr Duration kJudgedWithin = 2s;

  Task<> serve(Side* side, std::function<Task<>()> work) {
    while (!is_over_() && !co_await side->kernel.serve(work)) co_await env_.sleep(1s);
  }

  Task<> run_races() {
    constexpr std::array kRaces{
        &KernelRaces::claim_job,       &KernelRaces::replace_directory,
        &KernelRaces::publish_file,    &KernelRaces::lock_again,
        &KernelRaces::append_vector,   &KernelRaces::write_journal,
        &KernelRaces::lock_many_files, &KernelRaces::crash_under_bound_file};
    const size_t first = random_.below(kRaces.size());
    for (size_t count = 0; count < kRaces.size() && !is_over_(); ++count) {
      place_ = {std::string(kPlainBucket), fmt::format("race-{}", record_.next_number())};
      began_ = record_.now();
      const auto outcome = co_await run_race(kRaces.at((first + count) % kRaces.size()));
      expect(outcome || outcome.error() != ESTALE, "ESTALE has reached a program");
      record_.check_program_outcome("the race in " + place_.path(), began_, outcome);
      if (outcome) ++record_.tally["mount_kernel_races"];
      co_await env_.sleep(std::chrono::milliseconds(random_.below(2000)));
    }
  }

  SystemCall<> run_race(Race race) {
    const std::string path = place_.path().substr(1);
    CO_TRY_VOID(co_await rival_.kernel.make_directory(rival_.kernel.root(), path, kProcess));
    for (Side* side : std::array{&own_, &rival_}) {
      CO_TRY(top, co_await side->kernel.look_up(side->kernel.root(), path));
      side->top = top;
    }
    CO_TRY_VOID(co_await use(&rival_, "file", kWrites));
    co_return co_await (this->*race)();
  }

  void expect(bool holds, std::string_view fault) {
    if (!holds && record_.now() - began_ < kJudgedWithin)
      record_.violations.add(Oracle::kPosixModel, "in {}, {}", place_.path(), fault);
  }

  static SystemCall<> use(Side* side, std::string path, OpenRequest request, Work work = nullptr) {
    CO_TRY(file, co_await side->kernel.open(side->top, std::move(path), request));
    mount::ErrnoResult<> worked;
    if (work) worked = co_await work(file);
    const auto closed = co_await side->kernel.close(file);
    co_return worked ? closed : worked;
  }

  SystemCall<Node> find(std::string path) {
    return own_.kernel.look_up(own_.top, std::move(path), kProcess);
  }

  SystemCall<> expect_stored(Buffer bytes, const char* fault) {
    CO_TRY(file, co_await rival_.kernel.open(rival_.top, "file", kReads));
    const auto stored = co_await rival_.kernel.read(file, 0, 2 * bytes.size());
    CO_TRY_VOID(co_await rival_.kernel.close(file));
    CO_TRY_VOID(stored);
    expect(stored->contains(bytes.text()), fault);
    co_return mount::ErrnoResult<>();
  }

  SystemCall<> claim_job() {
    CO_TRY_VOID(co_await find("file"));
    CO_TRY_VOID(co_await rival_.kernel.rename_path(rival_.top, "file", "claimed", kProcess));
    if (random_.chance(1, 3)) CO_TRY_VOID(co_await own_.kernel.list(own_.top));
    if (random_.chance(1, 3)) CO_TRY_VOID(co_await find("claimed"));
    const auto moved = co_await own_.kernel.rename_path(own_.top, "file", "claimed", kProcess);
    expect(!moved, "two mounts have won one rename");
    co_return !moved && moved.error() == ENOENT ? mount::ErrnoResult<>() : moved;
  }

  SystemCall<> replace_directory() {
    CO_TRY_VOID(co_await own_.kernel.make_directory(own_.top, "out", kProcess));
    CO_TRY_VOID(co_await find("file"));
    CO_TRY_VOID(co_await rival_.kernel.remove(rival_.top, "out", true));
    CO_TRY_VOID(co_await rival_.kernel.make_directory(rival_.top, "out", kProcess));
    CO_TRY_VOID(co_await rival_.kernel.rename_path(rival_.top, "file", "out/file", kProcess));
    if (hides_calls_ || random_.chance(1, 2)) co_return co_await use(&own_, "out/file", kReads);
    co_return co_await own_.kernel.make_directory(own_.top, "out/new", kProcess);
  }

  SystemCall<> publish_file() {
    CO_TRY_VOID(co_await find("file"));
    CO_TRY(node, co_await rival_.kernel.look_up(rival_.top, "file"));
    CO_TRY_VOID(co_await rival_.kernel.set_stat(node, {.mode = 0644}));
    co_return co_await use(&own_, "file",
                           {.process = kStranger, .mode = {.reads = true}, .checks_mode = true});
  }

  SystemCall<> lock_again() {
    CO_TRY(first, co_await own_.kernel.open(own_.top, "file", kReads));
    const auto locked = co_await own_.kernel.lock(first, kFlock, 0s);
    CO_TRY_VOID(co_await own_.kernel.close(first, 200ms));
    CO_TRY_VOID(locked);
    co_return co_await use(&own_, "file", kWrites,
                           [this](Descriptor file) { return defend_lock(std::move(file)); });
  }

  SystemCall<> defend_lock(Descriptor file) {
    CO_TRY_VOID(co_await own_.kernel.lock(file, kFlock, 0s));
    co_await env_.sleep(300ms);
    const auto taken = co_await use(&rival_, "file", kReads, [this](Descriptor other) {
      return rival_.kernel.lock(std::move(other), kFlock, 0s);
    });
    if (!taken && taken.error() != EAGAIN) co_return taken;
    CO_TRY_VOID(co_await own_.kernel.sync(file));
    expect(!taken, "two mounts have held one exclusive flock");
    co_return mount::ErrnoResult<>();
  }

  // The close of another descriptor makes the mount commit, and then the rival appends.
  SystemCall<> disturb_append() {
    CO_TRY_VOID(co_await use(&own_, "file", kAppends));
    co_return co_await use(&rival_, "file", kAppends, [this](Descriptor file) {
      return rival_.kernel.write(std::move(file), 0, record_.new_bytes(place_, 8));
    });
  }

  SystemCall<> append_vector() {
    // A mount that cannot see system calls promises less.
    const uint64_t buffers =
        hides_calls_ ? mount::ThreadCall::kUncutBuffersMax : random_.between(300, 600);
    const Buffer bytes = record_.new_bytes(place_, buffers);
    CO_TRY_VOID(co_await use(&own_, "file", kAppends, [&](Descriptor file) {
      return own_.kernel.write(
          std::move(file), 0, bytes,
          {.buffer_bytes = 1, .between_requests = [this] { return disturb_append(); }});
    }));
    co_return co_await expect_stored(bytes, "a record that one writev has appended is split");
  }

  SystemCall<> write_and_check(Descriptor file) {
    const Buffer bytes = record_.new_bytes(place_, 512);
    CO_TRY_VOID(co_await own_.kernel.write(file, 0, bytes, {.is_direct_and_synchronous = true}));
    co_return co_await expect_stored(bytes, "a completed write with O_DSYNC is not stored");
  }

  SystemCall<> write_journal() {
    return use(&own_, "file", kWrites,
               [this](Descriptor file) { return write_and_check(std::move(file)); });
  }

  static SystemCall<> lock_once(Side* side, std::string name) {
    return use(side, std::move(name), kWrites, [side](Descriptor file) {
      return side->kernel.lock(std::move(file), {.type = metadata::LockType::kShared}, 0s);
    });
  }

  SystemCall<> lock_many_files() {
    CO_TRY_VOID(co_await find("file"));
    CO_TRY_VOID(co_await lock_once(&own_, "first"));
    CO_TRY_VOID(co_await rival_.kernel.remove(rival_.top, "file", false));
    CO_TRY_VOID(co_await lock_once(&rival_, "second"));
    CO_TRY_VOID(co_await lock_once(&own_, "second"));
    expect(!co_await find("file"),
           "a lock's holder sees a file that an earlier holder had removed");
    co_return mount::ErrnoResult<>();
  }

  SystemCall<> crash_under_bound_file() {
    CO_TRY(bound, co_await find("file"));
    own_.kernel.shrink();
    co_await own_.kernel.restart_worker();
    CO_TRY_VOID(co_await own_.kernel.file_system().stat(bound->number));
    co_return mount::ErrnoResult<>();
  }

  Env& env_;
  MountRecord& record_;
  const std::function<bool()> is_over_;
  Random random_;
  const bool hides_calls_;
  Side own_;
  Side rival_;
  TestPath place_;
  Instant began_;
};

}  // namespace

Task<> run_kernel_races(Env& env, nodes::Client& client, mount::MountOptions options,
                        MountRecord& record, std::function<bool()> is_over) {
  KernelRaces races(env, client, options, record, std::move(is_over));
  co_await races.run();
}

}  // namespace dogfs::sim::posix
