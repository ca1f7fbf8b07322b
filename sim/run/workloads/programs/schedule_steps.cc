// The steps of a generated program that set snapshot schedules, restore, hold and keep their
// snapshots, and judge which snapshots stay.

#include <algorithm>
#include <array>
#include <map>
#include <numeric>
#include <set>
#include <utility>

#include "core/namespace/api/cluster_version.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "sim/check/programs/keep_promise.h"
#include "sim/run/workloads/programs/program.h"
#include "sim/run/workloads/programs/slow_restore.h"

namespace dogfs::sim {
namespace {

constexpr int64_t kSurelyHeldSeconds = 240;
constexpr int64_t kKeptEarlierSeconds = 300;  // the slack of a retention's end

class ScheduleSteps final : public StepFamily {
 public:
  explicit ScheduleSteps(Program& program) : program_(program) {
    if (wanted_ > 0) program.add_step(5, [this] { return take_step(); });
    if (wanted_ == 0 || !program.is_alone || program.cluster_version < metadata::kNeededDataVersion)
      return;
    program.add_step(4, [this] { return use_any_snapshot(&ScheduleSteps::restore); });
    program.add_step(1, [this] {
      return use_any_snapshot(random_.chance(1, 2) ? &ScheduleSteps::abandon_hold
                                                   : &ScheduleSteps::keep);
    });
  }

  Task<> finish() override {
    if (!held_until_.empty())
      co_await program_.demand(Oracle::kExpiry, 60s, [this] { return find_lasting_hold(); });
    co_await program_.demand(Oracle::kExpiry, 40s, [this] { return find_flaw(true); });
    for (const auto& [path, schedule] : schedules_) {
      program_.tally["scheduled_snapshots"] += schedule.taken;
      co_await program_.insist([&] { return remove(path); });
    }
  }

 private:
  struct PromisedSchedule {
    int64_t every_seconds = 0;  // 0: the schedule was removed
    KeepPromise keep;
    uint64_t taken = 0;
    std::optional<uint64_t> taken_when_healed;
    metadata::SnapshotNumber newest = 0;
    int64_t newest_date = 0;
    bool may_be_running = false;  // a run was due when the schedule changed, and may still end
    std::map<metadata::SnapshotNumber, int64_t>
        seen;  // the true dates at the last look, in seconds
  };

  Task<> take_step() {
    if (schedules_.size() < wanted_ || random_.chance(1, 3)) co_await change();
    const int64_t skipped = static_cast<int64_t>(random_.between(1, 8)) * pace_seconds_;
    if (program_.is_alone) co_await program_.skip_time(1s * skipped);
    co_await check();
  }

  Task<> use_any_snapshot(Task<> (ScheduleSteps::*use)(metadata::TreeSnapshot)) {
    auto all = co_await program_.run.errors.watch("the list of snapshots",
                                                  nodes::list_tree_snapshots(program_.client));
    if (!all) co_return;
    std::erase_if(*all, [](const auto& snapshot) {
      return snapshot.origin != metadata::SnapshotOrigin::kSchedule;
    });
    if (all->empty()) co_return co_await take_step();
    co_await (this->*use)(program_.any_of(*all));
  }

  Task<> restore(metadata::TreeSnapshot snapshot) {
    return restore_slowly(program_, std::move(snapshot), [this] { return take_steps(); });
  }

  Task<> take_steps() {
    for (uint64_t left = random_.between(1, 3); left > 0; --left) co_await take_step();
  }

  // A reader takes a hold, and dies.
  Task<> abandon_hold(metadata::TreeSnapshot snapshot) {
    const metadata::HoldTreeSnapshot hold{snapshot.number, random_.next(), "dead reader",
                                          random_.chance(1, 3)};
    const int64_t began = program_.now();
    const Prediction prediction{"hold on " + snapshot.name, Code::kNotFound};
    if (co_await program_.attempt(prediction, program_.execute(hold)) != CallEnd::kDone) co_return;
    held_until_[snapshot.number] = began + kSurelyHeldSeconds;
    if (!hold.yields)
      co_await fail_to_delete(snapshot, {Code::kPrecondition, Code::kDenied}, false);
  }

  Task<> keep(metadata::TreeSnapshot snapshot) {
    if (program_.clocks_are_wrong) co_return;
    const int64_t until = program_.now() + (int64_t{1200} << random_.below(13));
    const metadata::KeepTreeSnapshot request{snapshot.number, {Duration(1s * until).count()}};
    Prediction prediction{"extension of " + snapshot.name, Code::kNotFound};
    prediction.fails_if(snapshot.keep_until > request.until, Code::kPrecondition);
    if (co_await program_.attempt(prediction, program_.execute(request)) != CallEnd::kDone)
      co_return;
    kept_until_[snapshot.number] = until - kKeptEarlierSeconds;
    co_await fail_to_delete(snapshot, Code::kDenied, true);
  }

  Task<> fail_to_delete(metadata::TreeSnapshot snapshot, ExpectedCodes codes, bool force) {
    Prediction prediction{"deletion of the needed snapshot " + snapshot.name};
    prediction.fails_if(true, codes);
    co_await program_.attempt(
        prediction, program_.execute(metadata::DeleteTreeSnapshot{snapshot.number, force}));
  }

  Task<Result<std::string>> find_lasting_hold() {
    CO_TRY(all, co_await nodes::list_tree_snapshots(program_.client));
    if (std::ranges::all_of(all, [](const auto& snapshot) { return snapshot.holds.empty(); }))
      co_return std::string();
    co_await program_.skip_time(1min);
    co_return "the hold of a dead reader does not lapse";
  }

  // Sets, replaces or removes a schedule. Its directory need not exist, and may come and go.
  Task<> change() {
    const std::string path = schedules_.size() < wanted_
                                 ? program_.top + program_.any_of(std::array{"", "", "/a", "/a.b"})
                                 : program_.any_of(schedules_).first;
    if (!program_.is_alone && schedules_.contains(path)) co_return;
    if (program_.is_alone) co_await program_.await_calm();
    co_await check();
    PromisedSchedule& schedule = schedules_[path];
    const bool removes = schedule.every_seconds > 0 && random_.chance(1, 4);
    if (const int64_t every = schedule.every_seconds; every > 0)
      schedule.may_be_running = program_.now() / every != schedule.newest_date / every;
    schedule.every_seconds = program_.is_alone ? 1800 << random_.below(3) : 7;
    if (removes) schedule.every_seconds = 0;
    schedule.keep = removes ? KeepPromise() : KeepPromise::generate(random_, program_.is_alone);
    const metadata::ScheduleSnapshots request{path, static_cast<uint64_t>(schedule.every_seconds),
                                              schedule.keep.text()};
    program_.env.log().info("schedule of {}: every {} s, keep {}", path, request.every_seconds,
                            request.keep);
    co_await program_.insist([&] { return removes ? remove(path) : program_.execute(request); });
  }

  ProgramCall remove(std::string path) {
    const metadata::RemoveSchedule request{.name = path};
    const auto removed = co_await program_.execute(request);
    co_return removed || removed.error().is(Code::kNotFound) ? Result<void>() : removed;
  }

  Task<> check() {
    return program_.demand(Oracle::kExpiry, 70s, [this] { return find_flaw(false); });
  }

  // Reports snapshots that have come or gone too early. Returns the dates of the present snapshots.
  std::map<uint64_t, int64_t> follow(const std::string& path, PromisedSchedule& schedule,
                                     const std::vector<metadata::TreeSnapshot>& all) {
    std::map<uint64_t, int64_t> present;
    for (const metadata::TreeSnapshot& snapshot : all) {
      if (snapshot.path != path || snapshot.origin != metadata::SnapshotOrigin::kSchedule) continue;
      const int64_t date = present[snapshot.number] = snapshot.created.seconds();
      if (snapshot.number <= schedule.newest) continue;
      const int64_t every = schedule.every_seconds;
      if (!std::exchange(schedule.may_be_running, false) && program_.is_alone &&
          !program_.clocks_were_wrong &&
          (every == 0 || date / every == schedule.newest_date / every))
        program_.report(Oracle::kExpiry, "the schedule of " + path + " has run too often");
      ++schedule.taken;
      schedule.newest = snapshot.number;
      schedule.newest_date = date;
    }
    schedule.seen.insert(present.begin(), present.end());
    // Trusted wrong dates fill periods, too. Only the plain count is sure then.
    const bool has_true_dates = wrong_clock_periods_ == program_.wrong_clock_periods;
    const int64_t now = program_.now() + 5;
    for (const uint64_t number : schedule.keep.kept(schedule.seen, has_true_dates ? now : 0))
      if (!present.contains(number))
        program_.report(Oracle::kExpiry,
                        fmt::format("the schedule of {} has deleted snapshot {}", path, number));
    schedule.seen = present;
    std::erase_if(schedule.seen, [&](const auto& dated) { return dated.second > now; });
    return present;
  }

  // Reports a held or kept snapshot that has gone. Returns those that may stay beyond the rules.
  std::set<uint64_t> follow_needs(const std::vector<metadata::TreeSnapshot>& all) {
    for (const auto* promises : {&held_until_, &kept_until_})
      for (const auto& [number, until] : *promises)
        if (program_.now() < until &&
            std::ranges::count(all, number, &metadata::TreeSnapshot::number) == 0)
          program_.report(Oracle::kExpiry,
                          fmt::format("a schedule has deleted the needed snapshot {}", number));
    std::set<uint64_t> needed;
    for (const metadata::TreeSnapshot& snapshot : all)
      if (!snapshot.holds.empty() || snapshot.keep_until) needed.insert(snapshot.number);
    return needed;
  }

  Task<Result<std::string>> find_flaw(bool is_healed) {
    CO_TRY(all, co_await nodes::list_tree_snapshots(program_.client));
    const std::set<uint64_t> needed = follow_needs(all);
    std::string flaw;
    for (auto& [path, schedule] : schedules_) {
      const auto present = follow(path, schedule, all);
      const auto& counts = schedule.keep.counts;
      const uint64_t doubtful =
          program_.clocks_were_wrong ? 2 * std::reduce(counts.begin() + 1, counts.end()) : 0;
      std::set<uint64_t> staying = schedule.keep.kept(present, INT64_MAX);
      for (const uint64_t number : needed)
        if (present.contains(number)) staying.insert(number);
      if ((is_healed || program_.is_alone) && present.size() > staying.size() + doubtful)
        flaw = "the schedule of " + path + " keeps too much";
      // The faults of a run may leave most clocks wrong. Then only a further snapshot tells.
      if (is_healed && !schedule.taken_when_healed) schedule.taken_when_healed = schedule.taken;
      const int64_t every = schedule.every_seconds, now = program_.now();
      const bool is_due = program_.is_alone ? (is_healed || path == program_.top) && every > 0 &&
                                                  now / every != schedule.newest_date / every
                                            : schedule.taken == schedule.taken_when_healed &&
                                                  std::abs(now - schedule.newest_date) > every;
      if (is_due && program_.tree.has_directory(path))
        flaw = "the schedule of " + path + " is overdue";
    }
    wrong_clock_periods_ = program_.wrong_clock_periods;
    co_return flaw;
  }

  Program& program_;
  Random& random_ = program_.random;
  const uint64_t wanted_ = random_.below(3);
  const int64_t pace_seconds_ = program_.any_of(std::array{500, 9000, 60'000, 600'000});
  int wrong_clock_periods_ = 0;
  std::map<std::string, PromisedSchedule> schedules_;
  // The true seconds up to which a hold or a retention surely keeps a snapshot.
  std::map<metadata::SnapshotNumber, int64_t> held_until_;
  std::map<metadata::SnapshotNumber, int64_t> kept_until_;
};

}  // namespace

std::unique_ptr<StepFamily> schedule_steps(Program& program) {
  return std::make_unique<ScheduleSteps>(program);
}

}  // namespace dogfs::sim
