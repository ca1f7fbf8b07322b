// The sequential model of names and bytes, and the search for an order of the steps.

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/digest.h"
#include "sim/check/linearization_search.h"
#include "sim/check/mixed/oracles.h"

namespace dogfs::sim::mixed {
namespace {

constexpr uint64_t kContentSearchStepsMax = 200'000;

// Whether the step takes effect in two parts, with other steps possibly between: a copy reads its
// source and then writes, and a native append opens its file and then adds the record.
bool has_two_moments(const JournalStep& step) {
  return step.action == Action::kCopy || step.action == Action::kCopyRange ||
         step.is_native_append();
}

struct Moment {
  const JournalStep* step;
  bool prepares = false;
};

// A file is identified by the number of the step that created it.
struct SharedFiles {
  std::map<std::string_view, size_t> names;
  std::map<size_t, Records> files;
  std::map<size_t, size_t> held;  // file ids, by the step that opened, removed or copied the file

  bool hold(const JournalStep& step) {
    if (!names.contains(step.path)) return false;
    held[step.number] = names.at(step.path);
    return true;
  }

  bool prepare(const JournalStep& step) {
    if (step.action == Action::kAppend) return hold(step);
    if (step.origin ? !held.contains(*step.origin) : !names.contains(step.source)) return false;
    Records copied = files.at(step.origin ? held.at(*step.origin) : names.at(step.source));
    if (step.action == Action::kCopyRange) {
      if (step.is_done() && copied.size() < step.count) return false;
      copied.resize(std::min<size_t>(copied.size(), step.count));
    }
    files[step.number] = std::move(copied);
    held[step.number] = step.number;
    return true;
  }

  bool change_bytes(const JournalStep& step) {
    const auto opened = held.find(step.handle.value_or(step.number));
    if (opened == held.end()) return false;
    Records& file = files.at(opened->second);
    if (step.action == Action::kTruncate) file.resize(step.count, kZeroRecord);
    const Records& added = step.action == Action::kCopyRange ? files.at(step.number) : step.records;
    if (added.empty()) return true;
    const size_t offset = step.action == Action::kAppend ? file.size() : step.offset;
    file.resize(std::max(file.size(), offset + added.size()), kZeroRecord);
    std::ranges::copy(added, &file[offset]);
    return true;
  }

  // As in POSIX, a rename between two names of one file does nothing. A gateway moves a hard
  // link within or between buckets as a copy.
  bool rename(const JournalStep& step) {
    if (!names.contains(step.source)) return false;
    size_t file = names.at(step.source);
    if (step.via == ClientKind::kRest && is_in_bucket(step.source) && is_in_bucket(step.path) &&
        std::ranges::count_if(names, [&](const auto& name) { return name.second == file; }) > 1) {
      files[step.number] = files.at(file);
      file = step.number;
    }
    if (names.contains(step.path) && names.at(step.path) == file) return true;
    names.erase(step.source);
    names[step.path] = file;
    return true;
  }

  // Returns false if the step cannot succeed in this state.
  bool perform(const JournalStep& step) {
    if (has_two_moments(step) && !held.contains(step.number)) return false;
    switch (step.action) {
      case Action::kCreate:
        if (names.emplace(step.path, step.number).second) files[step.number] = {};
        [[fallthrough]];
      case Action::kOpen: return hold(step);
      case Action::kPut:
      case Action::kMultipart:
      case Action::kRestoreVersion: files[step.number] = step.records; [[fallthrough]];
      case Action::kCopy: names[step.path] = step.number; return true;
      case Action::kRename: return rename(step);
      case Action::kLink:
      case Action::kRestore:
        return held.contains(*step.origin) &&
               names.emplace(step.path, held.at(*step.origin)).second;
      case Action::kRemove:
        return hold(step) ? names.erase(step.path) > 0 : step.via == ClientKind::kS3;
      default: return change_bytes(step);
    }
  }

  bool explains(const JournalStep& step) const {
    if (step.ending == StepOutcome::kMissing)
      return !names.contains(step.source.empty() ? step.path : step.source);
    if (step.handle ? !held.contains(*step.handle) : !names.contains(step.path)) return false;
    const Records& file = files.at(step.handle ? held.at(*step.handle) : names.at(step.path));
    return step.action == Action::kStat ? file.size() == step.count : file == step.records;
  }
};

bool only_observes(const JournalStep& step) {
  return step.ending == StepOutcome::kMissing || step.action == Action::kRead ||
         step.action == Action::kStat;
}

struct ContentModel {
  using State = SharedFiles;

  static State start() { return {}; }
  static uint64_t digest(const State& state) {
    Digest digest;
    for (const auto& [path, file] : state.names) digest.add(path).add(file);
    for (const auto& [step, file] : state.held) digest.add(step).add(file);
    for (const auto& [file, records] : state.files) {
      digest.add(file).add(records.size());
      for (const uint32_t record : records) digest.add(record);
    }
    return digest.value();
  }
  std::optional<Effect<State>> apply(const State& state, size_t call) const {
    const auto& [step, prepares] = moments[call];
    if (only_observes(*step))
      return state.explains(*step) ? std::optional(Effect<State>()) : std::nullopt;
    State next = state;
    if (!(prepares ? next.prepare(*step) : next.perform(*step))) return std::nullopt;
    return Effect<State>{std::move(next)};
  }

  std::vector<Moment> moments;
};

bool concerns_contents(const Journal& journal, const JournalStep& step) {
  if (step.action == Action::kReadVersion || step.action == Action::kDeleteVersion ||
      step.action == Action::kChmod)
    return false;
  // In a race, "not found" may mean a file that was replaced after the step had found it.
  if (step.ending == StepOutcome::kMissing)
    return step.alone && !step.handle && !step.origin && step.version.empty();
  if (step.is_open()) return step.changes();
  if (!step.is_done() || !step.handle || !only_observes(step)) return step.is_done();
  // Checks a mount's read only without races: it is not atomic, and only close-to-open consistent.
  return step.alone && journal.steps[*step.handle].alone;
}

}  // namespace

void check_contents(const Journal& journal, Tally& judged, Violations& violations) {
  ContentModel model;
  for (const JournalStep& step : journal.steps) {
    if (!concerns_contents(journal, step)) continue;
    if (has_two_moments(step) && !only_observes(step)) model.moments.push_back({&step, true});
    model.moments.push_back({&step});
    judged["mixed_judged.reads"] += only_observes(step) ? 1 : 0;
    judged["mixed_judged.races"] += step.alone ? 0 : 1;
  }
  std::vector<Call> calls;
  calls.reserve(model.moments.size());
  for (const auto& [step, prepares] : model.moments)
    calls.push_back({.began = step->began,
                     .ended = step->is_open() ? kNever : step->ended,
                     .open = step->is_open(),
                     .changes = !only_observes(*step),
                     .hint = step->is_open() ? 0 : step->number + 1});
  const SearchResult found =
      LinearizationSearch(model, std::move(calls), kContentSearchStepsMax).run();
  judged["mixed_undecided"] += found.verdict == Verdict::kUndecided ? 1 : 0;
  if (found.verdict != Verdict::kRefuted) return;
  const JournalStep& stuck = *model.moments[*found.stuck].step;
  violations.add({.oracle = Oracle::kFileRules, .when = stuck.ended},
                 "contents: no order of {} steps explains {}", journal.steps.size(),
                 describe(stuck));
}

}  // namespace dogfs::sim::mixed
