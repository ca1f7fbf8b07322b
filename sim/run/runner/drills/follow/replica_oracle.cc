#include "sim/run/runner/drills/follow/replica_oracle.h"

#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace dogfs::sim {
namespace {

bool is_standbys_own(const std::string& key, const std::string& id) {
  return key.starts_with(kStandbysOwnPrefix) || id.starts_with(kStandbysOwnPrefix);
}

// Renames can bring a delete marker to a key whose copy has an object with the same id.
bool would_destroy(const ViewedVersion* original, const ViewedVersion* copy) {
  return original != nullptr && copy != nullptr && original->is_marker && !copy->is_marker;
}

// Whether the primary shows the key, and lacks this delete marker. The standby must then remove it.
bool is_undone(const BucketView& primary, const std::string& key, const ViewedVersion& version) {
  const auto versions = primary.find(key);
  return version.is_marker && versions != primary.end() && !versions->second.front().is_marker &&
         find_viewed(primary, key, version.id) == nullptr;
}

bool is_null_or_its_copy(const ViewedVersion& version) {
  return version.id == "null" || version.id.starts_with("null-copy-");
}

// The follower's own delete marker for a key that has vanished.
bool is_hiding_marker(const ViewedVersion& version) {
  return version.is_marker && version.id.starts_with("hidden-");
}

// Without removals, each null version of the primary stays as a copy with an id of its own. Only
// the newest of them stands for the primary's null version. Hiding markers, and second copies of
// other versions, only change what the key shows.
BucketView without_followers_additions(BucketView view) {
  for (auto& [key, versions] : view) {
    const std::vector<ViewedVersion> all = std::exchange(versions, {});
    bool has_null = false;
    for (ViewedVersion version : all) {
      if (is_null_or_its_copy(version)) version.id = "null";
      const std::string original = version.id.substr(0, version.id.find("-copy-"));
      const bool is_second =
          version.id == "null"
              ? std::exchange(has_null, true)
              : original != version.id && std::ranges::count(all, original, &ViewedVersion::id) > 0;
      if (!is_second && !is_hiding_marker(version)) versions.push_back(std::move(version));
    }
  }
  return view;
}

// The key's current object, or null.
const ViewedVersion* shown_version(const BucketView& view, const std::string& key) {
  const auto versions = view.find(key);
  if (versions == view.end() || versions->second.front().is_marker) return nullptr;
  return &versions->second.front();
}

std::string describe_viewed(const ViewedVersion* version) {
  if (version == nullptr) return "nothing";
  return version->is_marker ? "a delete marker" : fmt::format("{}", version->facts);
}

double seconds_of_run(Instant time) {
  return static_cast<double>(to_ms(time.time_since_epoch())) / 1000;
}

}  // namespace

const ViewedVersion* find_viewed(const BucketView& view, const std::string& key,
                                 const std::string& id) {
  const auto versions = view.find(key);
  if (versions == view.end()) return nullptr;
  for (const ViewedVersion& version : versions->second)
    if (version.id == id) return &version;
  return nullptr;
}

void ReplicaOracle::add_primary(BucketView view, Instant seen) {
  history_.push_back({std::move(view), seen, {}});
}

void ReplicaOracle::add_standby(BucketView view, Instant claimed, Instant seen) {
  BucketView compared = as_compared(view);
  standby_.push_back({std::move(compared), seen, claimed, std::move(view)});
}

std::string ReplicaOracle::id_of_copy(const BucketView& standby, const std::string& key,
                                      const std::string& id) const {
  if (promises_.removes || id != "null" || !standby.contains(key)) return id;
  const auto newest = std::ranges::find_if(standby.at(key), is_null_or_its_copy);
  return newest == standby.at(key).end() ? id : newest->id;
}

BucketView ReplicaOracle::as_compared(const BucketView& standby) const {
  return promises_.removes ? standby : without_followers_additions(standby);
}

std::span<const ReplicaOracle::Moment> ReplicaOracle::moments_during(const Moment& standby) const {
  const auto first = std::ranges::upper_bound(history_.begin() + 1, history_.end(), standby.claimed,
                                              {}, &Moment::seen) -
                     1;
  const auto end = std::ranges::upper_bound(first, history_.end(), standby.seen, {}, &Moment::seen);
  return {first, end == history_.end() ? end : end + 1};
}

// Each fact must be one that the primary had at some time between the claim and the view.
std::string ReplicaOracle::judge_version(const Moment& standby, const std::string& key,
                                         const std::string& id) const {
  if (is_standbys_own(key, id) || key.starts_with(kAppendedKeyPrefix)) return {};
  const std::span<const Moment> moments = moments_during(standby);
  const ViewedVersion* copy = find_viewed(standby.view, key, id);
  if (copy != nullptr && copy->is_marker && !promises_.copies_markers)
    return fmt::format("{} has the delete marker {}, although markers are not copied", key, id);
  std::array<bool, ViewedVersion::kFactNames.size()> is_known{};
  for (const Moment& moment : moments) {
    const ViewedVersion* original = find_viewed(moment.view, key, id);
    if (copy != nullptr && is_undone(moment.view, key, *copy)) continue;
    if (original == nullptr && (copy == nullptr || !promises_.removes)) return {};
    if (original != nullptr && original->is_marker && !promises_.copies_markers) return {};
    if (!promises_.removes && would_destroy(original, copy)) return {};
    if (original == nullptr || copy == nullptr || original->is_marker != copy->is_marker) continue;
    for (size_t i = 0; i < is_known.size(); ++i)
      is_known[i] |= original->facts[i] == copy->facts[i];
    if (std::ranges::count(is_known, false) == 0) return {};
  }
  return fmt::format(
      "at {} s the lag claimed all changes before {} s, but the version {} of {} is {} on the "
      "standby, and was {} on the primary",
      seconds_of_run(standby.seen), seconds_of_run(standby.claimed), id, key, describe_viewed(copy),
      describe_viewed(find_viewed(moments.front().view, key, id)));
}

// The versions that stay without removals must not change what a plain read of the key gives.
std::string ReplicaOracle::judge_shown(const BucketView& standby, const BucketView& primary,
                                       const std::string& key) const {
  const ViewedVersion* copy = shown_version(standby, key);
  const ViewedVersion* original = shown_version(primary, key);
  const auto is_own = [&](const ViewedVersion& one) { return is_standbys_own(key, one.id); };
  if (standby.contains(key) && std::ranges::any_of(standby.at(key), is_own)) return {};
  if (original == nullptr ? copy == nullptr || !promises_.hides
                          : copy != nullptr && copy->facts == original->facts)
    return {};
  return fmt::format("{} shows {} on the standby, and {} on the primary", key,
                     describe_viewed(copy), describe_viewed(original));
}

std::string ReplicaOracle::judge_resting_keys(const Moment& standby) const {
  const std::span<const Moment> moments = moments_during(standby);
  for (const auto& [key, versions] : standby.whole) {
    const auto versions_at = [&](const Moment& moment) {
      const auto found = moment.view.find(key);
      return found == moment.view.end() ? std::vector<ViewedVersion>() : found->second;
    };
    const auto is_as_first = [&](const Moment& moment) {
      return versions_at(moment) == versions_at(moments.front());
    };
    if (key.starts_with(kAppendedKeyPrefix) || standby.claimed == Instant() ||
        !std::ranges::all_of(moments, is_as_first))
      continue;
    if (std::string flaw = judge_shown(standby.whole, moments.front().view, key); !flaw.empty())
      return fmt::format("at {} s, {}", seconds_of_run(standby.seen), flaw);
  }
  return {};
}

std::string ReplicaOracle::judge_views() const {
  // A delete marker is removed to make room for an object that renames have brought with its id.
  const auto yields_its_id = [this](const std::string& key, const ViewedVersion& version) {
    return version.is_marker && std::ranges::any_of(history_, [&](const Moment& moment) {
             const ViewedVersion* original = find_viewed(moment.view, key, version.id);
             return original != nullptr && !original->is_marker;
           });
  };
  // The primary must have removed the marker before the standby does.
  const auto was_undone = [this](const std::string& key, const ViewedVersion& version, Instant by) {
    bool had_marker = false;
    for (const Moment& moment : history_) {
      if (had_marker && is_undone(moment.view, key, version)) return true;
      had_marker = had_marker || find_viewed(moment.view, key, version.id) != nullptr;
      if (moment.seen > by) break;
    }
    return false;
  };
  const BucketView* earlier = nullptr;
  for (const Moment& standby : standby_) {
    if (std::string flaw = judge_resting_keys(standby); !flaw.empty()) return flaw;
    for (const BucketView* view : {&standby.view, &moments_during(standby).front().view})
      for (const auto& [key, versions] : *view)
        for (const ViewedVersion& version : versions)
          if (std::string flaw = judge_version(standby, key, version.id); !flaw.empty())
            return flaw;
    for (const auto& [key, versions] : earlier != nullptr ? *earlier : standby.whole)
      for (const ViewedVersion& version : versions)
        if ((!promises_.removes || is_standbys_own(key, version.id)) &&
            !is_hiding_marker(version) && find_viewed(standby.whole, key, version.id) == nullptr &&
            !yields_its_id(key, version) && !was_undone(key, version, standby.seen))
          return fmt::format("the standby has lost the version {} of {} by {} s", version.id, key,
                             seconds_of_run(standby.seen));
    earlier = &standby.whole;
  }
  return {};
}

std::string ReplicaOracle::judge_end(const BucketView& whole) const {
  const BucketView standby = as_compared(whole);
  const auto lines_of = [&](const BucketView& view, const std::string& key) {
    std::vector<std::string> lines;
    if (!view.contains(key)) return lines;
    for (const ViewedVersion& version : view.at(key)) {
      const ViewedVersion* original = find_viewed(primary(), key, version.id);
      if (is_standbys_own(key, version.id) || (version.is_marker && !promises_.copies_markers) ||
          (!promises_.removes && !is_undone(primary(), key, version) &&
           (original == nullptr || would_destroy(original, find_viewed(standby, key, version.id)))))
        continue;
      const bool has_same_time = !key.starts_with(kAppendedKeyPrefix) &&
                                 (key != kTouchedKey || original == shown_version(primary(), key));
      const int64_t time = has_same_time ? version.modified_seconds : 0;
      lines.push_back(fmt::format("{} at {}: {}", version.id, time, describe_viewed(&version)));
    }
    return lines;
  };
  for (const BucketView* view : {&standby, &primary()})
    for (const auto& [key, versions] : *view)
      if (lines_of(standby, key) != lines_of(primary(), key))
        return fmt::format("{} has the versions {} on the standby, and {} on the primary", key,
                           lines_of(standby, key), lines_of(primary(), key));
  for (const auto& [key, versions] : whole)
    if (std::string flaw = judge_shown(whole, primary(), key); !flaw.empty()) return flaw;
  return {};
}

}  // namespace dogfs::sim
