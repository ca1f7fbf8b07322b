#include "sim/check/posix/file_model.h"

#include <algorithm>
#include <set>
#include <utility>

namespace dogfs::sim::posix {
namespace {

// Fewer bytes could match a change by chance, or as a mixture of other changes.
constexpr size_t kSightedBytesMin = 16;

}  // namespace

ChangeTimes& FileModel::write(ChangeTimes times, uint64_t offset, Buffer bytes) {
  const uint64_t end = offset + bytes.size();
  return changes_.emplace_back(times, offset, end, std::move(bytes)).times;
}

ChangeTimes& FileModel::punch_hole(ChangeTimes times, uint64_t offset, uint64_t length) {
  return changes_.emplace_back(times, offset, offset + length).times;
}

ChangeTimes& FileModel::truncate(ChangeTimes times, uint64_t length) {
  return changes_.emplace_back(times, length, UINT64_MAX).times;
}

// Matches a range against the `visible` changes; bytewise if needed, as cached pages differ in age.
void FileModel::explain_range(const Read& read, uint64_t begin, uint64_t end,
                              const std::vector<const Change*>& visible, Finding& finding) {
  const std::string_view got =
      std::string_view(read.bytes).substr(begin - read.offset, end - begin);
  const auto gives = [&](const Change* change, size_t at, size_t count) {
    if (change == nullptr || change->bytes.empty())
      return got.substr(at, count).find_first_not_of('\0') == std::string_view::npos;
    return change->bytes.text().substr(begin + at - change->begin, count) == got.substr(at, count);
  };
  const auto explains = [&](size_t at, size_t count) {
    const auto first = std::ranges::find_if(
        visible, [&](const Change* change) { return gives(change, at, count); });
    if (first != visible.end() && *first != nullptr)
      finding.latest_seen = std::max(finding.latest_seen, (*first)->times.began);
    return first != visible.end();
  };
  const auto gives_all = [&](const Change* change) { return gives(change, 0, got.size()); };
  if (got.size() >= kSightedBytesMin && std::ranges::count_if(visible, gives_all) == 1) {
    const Change* seen = *std::ranges::find_if(visible, gives_all);
    if (seen != nullptr && !seen->bytes.empty() && seen->times.mount != read.times.mount)
      finding.sightings.push_back({seen, &read.times, begin, end});
  }
  if (explains(0, got.size())) return;
  for (size_t at = 0; at < got.size(); ++at) {
    if (explains(at, 1)) continue;
    const Change* last = visible.back();
    finding.fault = fmt::format(
        "byte {} is {}, and the model has {}", begin + at, static_cast<uint8_t>(got[at]),
        last == nullptr
            ? "a hole"
            : fmt::format("{} from {} on, by {}", last->bytes.empty() ? "zeros" : "bytes",
                          last->begin, describe(last->times)));
    return;
  }
}

FileModel::Finding FileModel::explain(const Read& read, const ReadTimes& times) const {
  const uint64_t end = read.offset + read.bytes.size();
  std::vector<const Change*> touching;
  std::set<uint64_t> edges{end};
  for (const Change& change : changes_) {
    if (change.begin >= end || change.end <= read.offset || !times.may_see(change.times)) continue;
    touching.push_back(&change);
    if (change.begin > read.offset) edges.insert(change.begin);
    if (change.end < end) edges.insert(change.end);
  }
  Finding finding;
  uint64_t begin = read.offset;
  std::vector<const Change*> covering;
  for (auto edge = edges.begin(); begin < end && finding.fault.empty(); begin = *edge++) {
    covering.clear();
    for (const Change* change : touching)
      if (change->begin <= begin && begin < change->end) covering.push_back(change);
    explain_range(read, begin, *edge, visible_changes(covering, times), finding);
  }
  return finding;
}

const FileModel::Change* FileModel::change_between(const Sighting& first,
                                                   const Sighting& second) const {
  const uint64_t begin = std::max(first.begin, second.begin);
  const uint64_t end = std::min(first.end, second.end);
  if (begin >= end) return nullptr;
  const auto found = std::ranges::find_if(changes_, [&](const Change& change) {
    return change.begin < end && begin < change.end && first.read->ended < change.times.began &&
           second.read->must_see(change.times);
  });
  return found == changes_.end() ? nullptr : &*found;
}

// Close-to-open alone lets a write take effect as late as its confirmation.
void FileModel::find_returned_writes(std::string_view name, const std::vector<Sighting>& sightings,
                                     Violations& violations) const {
  for (const Sighting& first : sightings) {
    if (first.change->times.confirmed < first.read->ended) continue;
    for (const Sighting& second : sightings) {
      const Change* newer = first.change == second.change ? change_between(first, second) : nullptr;
      if (newer == nullptr) continue;
      violations.add(
          {.oracle = Oracle::kPosixModel, .when = second.read->ended},
          "a write to {} by {}, was read by {}, and overwritten by {}; it is back for {}", name,
          describe(second.change->times), describe(*first.read), describe(newer->times),
          describe(*second.read));
      return;
    }
  }
}

std::optional<std::string> FileModel::length_fault(const ReadTimes& read, uint64_t length) const {
  std::vector<const Change*> cuts;
  for (const Change& change : changes_)
    if (change.truncates() && read.may_see(change.times)) cuts.push_back(&change);
  bool is_explained = length == 0;
  for (const Change& change : changes_) {
    if (change.reach() < length || !read.may_see(change.times)) continue;
    const auto surely_truncates = [&](const Change* cut) {
      return read.must_see(cut->times) && change.times.precedes(cut->times);
    };
    const auto may_cut = [&](const Change* cut) {
      return cut->begin <= length && !cut->times.precedes(change.times);
    };
    if (change.reach() == length)
      is_explained = is_explained || std::ranges::none_of(cuts, surely_truncates);
    else if (read.must_see(change.times) && std::ranges::none_of(cuts, may_cut))
      return fmt::format("it reaches {} by {}", change.reach(), describe(change.times));
  }
  if (is_explained) return std::nullopt;
  return "no change has left it so";
}

void FileModel::find_violations(std::string_view name, Violations& violations) const {
  for (const auto& [times, length] : lengths_)
    if (const auto fault = length_fault(times, length))
      violations.add({.oracle = Oracle::kPosixModel, .when = times.ended},
                     "{} has {} bytes for {}, but {}", name, length, describe(times), *fault);
  std::vector<Sighting> sightings;
  for (const Read& read : reads_) {
    Finding finding = explain(read, read.times);
    sightings.insert(sightings.end(), finding.sightings.begin(), finding.sightings.end());
    // A version that contains a change also contains all changes confirmed before that change
    // began.
    const bool may_mix =
        read.one_version && finding.fault.empty() && finding.latest_seen > read.times.fresh_from;
    if (may_mix)
      finding = explain(read, {.fresh_from = finding.latest_seen, .ended = read.times.ended});
    if (finding.fault.empty()) continue;
    violations.add({.oracle = Oracle::kPosixModel, .when = read.times.ended},
                   "{} bytes of {} from {} on, read by {}, {}: {}", read.bytes.size(), name,
                   read.offset, describe(read.times),
                   may_mix ? "mix two versions" : "are not allowed", finding.fault);
  }
  find_returned_writes(name, sightings, violations);
}

}  // namespace dogfs::sim::posix
