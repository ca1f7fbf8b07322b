// The test programs whose worker crashes in a commit, while another mount uses the same file.

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <functional>
#include <utility>

#include "sim/run/workloads/mounts/programs.h"

namespace dogfs::sim::posix {
namespace {

constexpr uint64_t kContendedBytesMax = 8 << 10;
constexpr Duration kCrashDelayMax = 1s;

}  // namespace

Task<> Programs::run_crashing(Programs* rival) {
  const Instant began = record_.now();
  const auto outcome =
      co_await (random_.chance(2, 3) ? edit_through_crashes(rival) : append_through_crashes(rival));
  // Without the crashed worker's session, a write to a file that others have changed must fail.
  if (!outcome && outcome.error() == EIO && traits_.has_short_sessions) co_return;
  record_.check_program_outcome(fmt::format("writing through crashes on mount {}", traits_.mount),
                                began, outcome);
}

SystemCall<> Programs::edit_through_crashes(Programs* rival) {
  InPlaceFile* table = &any_of(record_.tables, random_);
  const metadata::FileRange range = generate_range(*table, kContendedBytesMax);
  const auto outcome = co_await with_file(*table, kUpdates, false, [&](Descriptor file, Instant) {
    return commit_through_crashes(
        file, [=, this] { return overwrite(table, file, range); },
        [=] { return rival->contend(table, range); });
  });
  co_await rival->contend(table, range);
  co_return outcome;
}

SystemCall<> Programs::append_through_crashes(Programs* rival) {
  AppendOnlyFile* journal = &record_.current_journal();
  return with_file(*journal, {.writes = true, .appends = true}, true,
                   [=, this](Descriptor file, Instant) {
                     return commit_through_crashes(
                         file, [=, this] { return add_record(journal, file); },
                         [=] { return rival->run_judged(rival->append_to_journal()); });
                   });
}

// The first commit shows how long a commit takes. Its request leaves last, so crashes come late.
SystemCall<> Programs::commit_through_crashes(Descriptor file, std::function<SystemCall<>()> write,
                                              std::function<Task<>()> meanwhile) {
  CO_TRY_VOID(co_await write());
  const Instant began = record_.now();
  CO_TRY_VOID(co_await sync(file));
  const Duration taken = std::min(record_.now() - began, kCrashDelayMax);
  for (uint64_t left = random_.between(1, 2); left > 0; --left) {
    CO_TRY_VOID(co_await write());
    const Duration delay = taken * static_cast<int64_t>(random_.between(20, 100)) / 100;
    const auto synced = co_await kernel_.crash_during(kernel_.sync(file), delay, meanwhile);
    if (!synced && synced.error() != ECONNABORTED) co_return synced;
    if (!synced) count("mount_contended_crashes");
    CO_TRY_VOID(co_await sync(file));
  }
  co_return mount::ErrnoResult<>();
}

Task<> Programs::contend(InPlaceFile* table, metadata::FileRange range) {
  for (uint64_t left = random_.between(1, 2); left > 0; --left)
    co_await run_judged(with_file(*table, kUpdates, false, [&](Descriptor file, Instant opening) {
      return read_and_overwrite(table, std::move(file), opening, range);
    }));
}

SystemCall<> Programs::read_and_overwrite(InPlaceFile* table, Descriptor file, Instant opening,
                                          metadata::FileRange range) {
  CO_TRY_VOID(co_await read_range(table, file, opening, range));
  if (random_.chance(1, 4)) co_return mount::ErrnoResult<>();
  const uint64_t spared = random_.below((range.length + 1) / 2);
  co_return co_await overwrite(table, file, {range.offset + spared, range.length - spared});
}

Task<> Programs::run_judged(SystemCall<> program) {
  const Instant began = record_.now();
  const auto outcome = co_await std::move(program);
  record_.check_program_outcome(fmt::format("competing on mount {}", traits_.mount), began,
                                outcome);
}

}  // namespace dogfs::sim::posix
