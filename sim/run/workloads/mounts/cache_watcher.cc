#include "sim/run/workloads/mounts/cache_watcher.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace dogfs::sim::posix {
namespace {

class CacheWatcher {
 public:
  CacheWatcher(Env& env, nodes::Client& client, const mount::MountOptions& options,
               MountRecord& record, std::function<bool()> is_over)
      : env_(env),
        record_(record),
        is_over_(std::move(is_over)),
        random_(env.random().fork("cache watcher")),
        options_(with_cache(options)),
        plain_{.kernel{env, client, options}},
        cached_{.kernel{env, client, options_, {.hides_threads = random_.chance(1, 6)}}} {}

  Task<> run() {
    return serve(&plain_, [this] { return serve(&cached_, [this] { return watch(); }); });
  }

 private:
  enum class Look : uint8_t { kOpen, kLookUp, kList, kListAfterGlance };
  struct Side {
    Kernel kernel;
    size_t first_allowed = 0;  // the index of the oldest state that may still be seen
  };
  struct State {
    std::string bytes;  // the file's content; empty if the file does not exist
    Instant ended = kNever;
  };
  static constexpr const char* kName = "watched";
  static constexpr uint64_t kBytes = 64;
  static constexpr uint32_t kProcess = 1;

  mount::MountOptions with_cache(mount::MountOptions options) {
    options.keep_for = std::chrono::seconds(random_.between(1, 4));
    options.leases = options.leases && random_.chance(1, 3);  // a lease hides the age of answers
    return options;
  }

  Task<> serve(Side* side, std::function<Task<>()> work) {
    while (!is_over_() && !co_await side->kernel.serve(work)) co_await env_.sleep(1s);
  }

  // Runs the test loop. Takes a new directory after a failed call, which may still take effect.
  Task<> watch() {
    for (bool has_directory = false; !is_over_(); co_await env_.sleep(500ms)) {
      const Instant began = record_.now();
      const auto outcome = co_await (has_directory ? run_round() : make_directory());
      record_.check_program_outcome("watching " + place_.path(), began, outcome);
      has_directory = outcome.has_value();
    }
  }

  SystemCall<> make_directory() {
    place_ = {std::string(random_.chance(1, 2) ? kPlainBucket : kEncryptedBucket),
              fmt::format("watched-{}", record_.next_number())};
    states_ = {State()};
    plain_.first_allowed = cached_.first_allowed = 0;
    CO_TRY(bucket, co_await plain_.kernel.look_up(plain_.kernel.root(), place_.bucket));
    CO_TRY_VOID(
        co_await plain_.kernel.make(bucket, place_.name, {.is_directory = true, .mode = 0777}));
    co_return mount::ErrnoResult<>();
  }

  SystemCall<Node> enter(Side* side) {
    CO_TRY(bucket, co_await side->kernel.look_up(side->kernel.root(), place_.bucket));
    co_return co_await side->kernel.look_up(bucket, place_.name);
  }

  SystemCall<> run_round() {
    Side* reader = random_.chance(2, 3) ? &cached_ : &plain_;
    Side* other = reader == &cached_ ? &plain_ : &cached_;
    Side* writer = random_.chance(2, 3) ? other : reader;
    const Look how = random_.chance(1, 2) ? Look::kOpen : static_cast<Look>(random_.between(1, 3));
    CO_TRY_VOID(
        co_await (how == Look::kListAfterGlance ? observe_cache(reader) : look(reader, how)));
    CO_TRY_VOID(co_await change(writer));
    if (random_.chance(1, 8)) reader->kernel.shrink();
    CO_TRY_VOID(co_await look(reader, how));
    if (reader == writer || reader == &plain_) co_return mount::ErrnoResult<>();
    const uint64_t sequel = random_.below(4);
    if (sequel == 0) co_return mount::ErrnoResult<>();
    CO_TRY_VOID(co_await (sequel == 1 ? hand_lock_over() : await_expiry(how)));
    co_return co_await look(reader, how);
  }

  // A lookup just before the cache entry expires must not extend its lifetime.
  SystemCall<> await_expiry(Look how) {
    const bool existed = !states_[states_.size() - 2].bytes.empty();
    co_await env_.sleep(lateness_allowed(&cached_, how, existed) - 300ms);
    if (random_.chance(1, 2)) CO_TRY_VOID(co_await look(&cached_, how));
    co_await env_.sleep(400ms);
    ++record_.tally["mount_looks_after_expiry"];
    co_return mount::ErrnoResult<>();
  }

  SystemCall<> hand_lock_over() {
    for (Side* side : std::array{&plain_, &cached_}) {
      CO_TRY(directory, co_await enter(side));
      CO_TRY(file,
             co_await side->kernel.open(directory, "lock", {kProcess, {.reads = true}, true}));
      const auto locked =
          co_await side->kernel.lock(file, {.type = metadata::LockType::kShared}, 0s);
      CO_TRY_VOID(co_await side->kernel.close(file));
      CO_TRY_VOID(locked);
    }
    cached_.first_allowed = states_.size() - 1;
    ++record_.tally["mount_looks_after_lock"];
    co_return mount::ErrnoResult<>();
  }

  SystemCall<> write(Side* side, Node directory, std::string name, Buffer bytes) {
    const mount::OpenMode mode{.writes = true, .exclusive = name != kName};
    CO_TRY(file, co_await side->kernel.open(directory, std::move(name), {kProcess, mode, true}));
    const auto written = co_await side->kernel.write(file, 0, std::move(bytes));
    CO_TRY_VOID(co_await side->kernel.close(file));
    co_return written;
  }

  // Removes the file, writes it in place, or replaces it.
  SystemCall<> change(Side* side) {
    CO_TRY(directory, co_await enter(side));
    const bool removes = !states_.back().bytes.empty() && random_.chance(1, 2);
    const Buffer bytes = removes ? Buffer() : record_.new_bytes(place_, kBytes);
    if (removes) {
      CO_TRY_VOID(co_await side->kernel.remove(directory, kName, false));
    } else if (random_.chance(1, 2)) {
      CO_TRY_VOID(co_await write(side, directory, kName, bytes));
    } else {
      const std::string draft = fmt::format("draft-{}", record_.next_number());
      CO_TRY_VOID(co_await exists(side, directory, draft));
      CO_TRY_VOID(co_await write(side, directory, draft, bytes));
      CO_TRY_VOID(co_await side->kernel.rename(directory, draft, directory, kName, false));
    }
    states_.back().ended = record_.now();
    side->first_allowed = states_.size();
    states_.push_back({std::string(bytes.text())});
    co_return mount::ErrnoResult<>();
  }

  SystemCall<> observe_cache(Side* side) {
    CO_TRY(directory, co_await enter(side));
    CO_TRY_VOID(co_await side->kernel.list(directory, 1));
    co_return mount::ErrnoResult<>();
  }

  static SystemCall<bool> exists(Side* side, Node directory, std::string name) {
    const auto found = co_await side->kernel.look_up(directory, std::move(name), kProcess);
    if (!found && found.error() != ENOENT) co_return std::unexpected(found.error());
    co_return found.has_value();
  }

  static SystemCall<std::optional<std::string>> read(Side* side, Node directory) {
    const auto file = co_await side->kernel.open(directory, kName, {kProcess, {.reads = true}});
    if (!file && file.error() == ENOENT) co_return std::nullopt;
    CO_TRY_VOID(file);
    const auto bytes = co_await side->kernel.read(*file, 0, kBytes);
    CO_TRY_VOID(co_await side->kernel.close(*file));
    CO_TRY_VOID(bytes);
    co_return *bytes;
  }

  SystemCall<> look(Side* side, Look how) {
    CO_TRY(directory, co_await enter(side));
    const Instant began = record_.now();
    const uint64_t queries = side->kernel.file_system().counts().queries;
    if (how == Look::kOpen) {
      CO_TRY(bytes, co_await read(side, directory));
      check_staleness(side, how, began, bytes.has_value(), bytes);
    } else if (how == Look::kLookUp) {
      CO_TRY(found, co_await exists(side, directory, kName));
      check_staleness(side, how, began, found, {});
    } else {
      CO_TRY(listed, co_await side->kernel.list(directory));
      check_staleness(side, how, began, listed.contains(kName), {});
    }
    ++record_.tally["mount_looks"];
    if (side == &cached_ && queries == side->kernel.file_system().counts().queries)
      ++record_.tally["mount_looks_cached"];
    co_return mount::ErrnoResult<>();
  }

  // Returns how stale the manual allows an answer to be, with a margin for a slow clock.
  Duration lateness_allowed(const Side* side, Look how, bool found) const {
    Duration limit = options_.keep_for;
    if (how == Look::kOpen && found) limit = std::min(limit, 2 * options_.renew_every);
    if (side == &plain_) {
      const bool may_be_late = how == Look::kListAfterGlance || (how == Look::kLookUp && found);
      limit = may_be_late ? options_.cache_for : Duration();
    }
    return limit + limit / 50;
  }

  void check_staleness(const Side* side, Look how, Instant began, bool found,
                       const std::optional<std::string>& bytes) {
    const Duration allowed = lateness_allowed(side, how, found);
    for (size_t end = states_.size(); end > side->first_allowed; --end) {
      const State& state = states_[end - 1];
      if (state.ended < began - allowed) break;
      if (state.bytes.empty() == found || (bytes && *bytes != state.bytes)) continue;
      if (end < states_.size()) ++record_.tally["mount_looks_outdated"];
      return;
    }
    constexpr std::array kLooks{"an open", "a lookup", "a listing", "a second listing"};
    record_.violations.add(
        Oracle::kPosixModel,
        "{} at {} on a mount {} --cache shows {}/{} as {}; that is over {} ms old, or older than "
        "the mount's own change or lock",
        kLooks.at(std::to_underlying(how)), in_seconds(began),
        side == &cached_ ? "with" : "without", place_.path(), kName,
        bytes   ? value_of(*bytes)
        : found ? "present"
                : "missing",
        to_ms(allowed));
  }

  Env& env_;
  MountRecord& record_;
  const std::function<bool()> is_over_;
  Random random_;
  const mount::MountOptions options_;  // the options of the mount that caches
  Side plain_;
  Side cached_;
  TestPath place_;
  std::vector<State> states_;
};

}  // namespace

Task<> run_cache_watcher(Env& env, nodes::Client& client, mount::MountOptions options,
                         MountRecord& record, std::function<bool()> is_over) {
  CacheWatcher watcher(env, client, options, record, std::move(is_over));
  co_await watcher.run();
}

}  // namespace dogfs::sim::posix
