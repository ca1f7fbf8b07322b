#include "tools/sim/guarded_runs.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <csignal>
#include <cstdio>

#include <unistd.h>

#include "sim/mutants/mutation.h"
#include "sim/world/world.h"
#include "tools/dogfs/cli/allocator.h"
#include "tools/sim/seed_runs.h"
#include "tools/sim/worker_pool.h"

namespace dogfs::tool {
namespace {

// In a crashed worker's stderr, this precedes the count of worlds and the last world's time in ns.
constexpr std::string_view kCrashMark = "\ncrashed in world ";

// The number of runs per worker from which huge pages repay the cost of zeroing them.
constexpr uint64_t kRunsForHugePages = 4;

// The state that the crash handler prints. A worker has one thread.
const sim::World* volatile running_world = nullptr;
volatile int worlds_of_run = 0;

void report_crash_time(int number) {
  if (running_world != nullptr) {
    std::array<char, 64> text{};
    char* end = std::ranges::copy(kCrashMark, text.data()).out;
    *end++ = worlds_of_run > 1 ? '2' : '1';
    end = std::to_chars(end, text.end() - 1, running_world->now().time_since_epoch().count()).ptr;
    *end++ = '\n';
    std::ignore = ::write(STDERR_FILENO, text.data(), static_cast<size_t>(end - text.data()));
  }
  std::ignore = std::signal(number, SIG_DFL);
  std::ignore = std::raise(number);
}

// The handler has its own stack, since the crash may be an overflow of the usual stack.
void catch_crashes() {
  static std::array<char, 256 << 10> spare;
  const stack_t stack{.ss_sp = spare.data(), .ss_flags = 0, .ss_size = spare.size()};
  ::sigaltstack(&stack, nullptr);
  struct sigaction action{};
  action.sa_handler = report_crash_time;
  action.sa_flags = SA_ONSTACK;
  for (const int fatal : {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP})
    ::sigaction(fatal, &action, nullptr);
}

RunLine line_of_crash(Error error) {
  sim::Violation crash{.oracle = sim::Oracle::kCrash};
  bool in_drill = false;
  if (const size_t mark = error.message.rfind(kCrashMark); mark != std::string::npos) {
    const std::string_view said = std::string_view(error.message).substr(mark + kCrashMark.size());
    int64_t nanoseconds = 0;
    in_drill = said.starts_with('2');
    if (said.size() > 1) std::from_chars(said.begin() + 1, said.end(), nanoseconds);
    crash.when = Instant(Duration(nanoseconds));
    error.message.erase(mark);
  }
  crash.text = error.message.substr(0, error.message.find_last_not_of('\n') + 1);
  RunLine line;
  line.result.violations.push_back(in_drill ? sim::of_drill(crash) : crash);
  return line;
}

// Adds the mutants' switches that this process has asked, or raises their counts to its own.
RunLine with_mutant_counts(RunLine line) {
#ifdef DOGFS_MUTANTS
  line.mutant_visits = std::max(line.mutant_visits, mutation::visits());
  for (const auto& [id, count] : mutation::reached())
    line.mutants_reached[id] = std::max(line.mutants_reached[id], count);
#endif
  return line;
}

// A branch is a worker of the run's process. `run` keeps the mutants that only branches reach.
sim::RunResult run_branch(const std::function<sim::RunResult()>& work, RunLine& run) {
  auto branch = run_guarded([&] {
    RunLine line = with_mutant_counts({.result = work()});
    std::ignore = std::fflush(nullptr);  // the trace
    return line;
  });
  if (!branch) return line_of_crash(branch.error()).result;
  run.mutant_visits = std::max(run.mutant_visits, branch->mutant_visits);
  run.mutants_reached.merge(branch->mutants_reached);
  return std::move(branch->result);
}

}  // namespace

Result<void> run_guarded(const GuardedRuns& runs, const MakeRun& make, const RunCallback& told) {
  if (runs.count == 0) return {};
  return run_jobs(
      {.workers = runs.workers, .first = 0, .last = runs.count - 1, .deadline = runs.deadline},
      [&](uint64_t number) {
        catch_crashes();
        if (runs.count >= kRunsForHugePages * runs.workers) prefer_huge_pages();
        return format_run(make(number));
      },
      [&](uint64_t number, const Result<std::string>& text) {
        auto line = text ? parse_run(*text) : Result<RunLine>(fail(text.error()));
        return told(number, line ? *std::move(line) : line_of_crash(line.error()));
      });
}

Result<RunLine> run_guarded(const std::function<RunLine()>& make) {
  RunLine result;
  TRY_VOID(run_guarded(
      {}, [&](uint64_t) { return make(); },
      [&](uint64_t, RunLine line) {
        result = std::move(line);
        return true;
      }));
  return result;
}

RunLine run_capsule(const sim::Reproducer& capsule, const std::string& mutant,
                    sim::RunOptions options) {
  plant(mutant);
  worlds_of_run = options.drill_alone ? 1 : 0;
  options.on_world = [given = std::move(options.on_world)](sim::World* world) {
    running_world = world;
    worlds_of_run = worlds_of_run + (world != nullptr ? 1 : 0);
    if (given) given(world);
  };
  RunLine line;
  options.branch = [&line](const auto& work) { return run_branch(work, line); };
  line.result = sim::run_scenario(capsule.scenario, capsule.seed, options);
  return with_mutant_counts(std::move(line));
}

}  // namespace dogfs::tool
