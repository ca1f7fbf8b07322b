// Checks the rules that hold even under races: quotas, versions, retention and ETags.

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "sim/check/mixed/oracles.h"

namespace dogfs::sim::mixed {
namespace {

class InvariantRules {
 public:
  InvariantRules(const Journal& journal, Tally& judged, Violations& violations)
      : journal_(journal), judged_(judged), violations_(violations) {}

  void check_change(const Observation& earlier, const Observation& later) {
    time_ = {earlier.when, later.when};
    for (const auto& [subject, timeline] : journal_.settings)
      if (subject.first == Setting::kQuota)
        check_quota(subject.second, timeline, *earlier.inventory, *later.inventory);
    for (const InventoryItem& item : earlier.inventory->items)
      if (item.noncurrent || item.retained)
        check_fixed(item, later.inventory->version(item.path, item.version));
    for (const InventoryItem& item : later.inventory->items) {
      absent_at_.try_emplace({item.path, item.version}, earlier.when);
      if (item.appending) appended_.emplace(item.path, item.version);
      if (!item.noncurrent) continue;
      check_retention(item);
      demand("fixed_version", !item.linked, "the noncurrent version {} of {} is a hard link",
             item.version, item.path);
    }
  }

  // Checks the retention of all versions at the end. Skips those that were appended to natively, or
  // entered the bucket with an open append block: they get their retention only when replaced.
  void check_settled(const Observation& last) {
    time_ = {last.when, last.when};
    for (const InventoryItem& item : last.inventory->items)
      if (!appended_.contains({item.path, item.version}) &&
          std::ranges::none_of(journal_.steps, [&](const JournalStep& step) {
            return step.is_native_append() && step.path == item.path;
          }))
        check_retention(item);
  }

  void check_answer(const JournalStep& step) {
    time_ = {step.began, step.ended};
    if (!step.etag.empty())
      check_same("etag", *by_etag_.try_emplace(step.etag, &step).first->second, step);
    if (step.action == Action::kReadVersion)
      demand("version_bytes", std::ranges::count(step.records, kForeignRecord) == 0,
             "{} gave bytes that nobody wrote", describe(step));
    if (const InventoryItem* item = item_accessed_by(step); item != nullptr && !item->appending) {
      const auto key =
          std::tuple(item->path, item->version, item->modified.nanoseconds, item->length);
      check_same("version_bytes", *by_version_.try_emplace(key, &step).first->second, step);
    }
  }

 private:
  template <class... Args>
  void demand(std::string_view rule, bool holds, fmt::format_string<Args...> text, Args&&... args) {
    ++judged_[fmt::format("mixed_judged.{}", rule)];
    if (!holds)
      violations_.add({.oracle = Oracle::kFileRules, .when = time_.until}, "{}: {}", rule,
                      fmt::format(text, std::forward<Args>(args)...));
  }

  // The item whose whole content the step has read or written, if that is certain.
  static const InventoryItem* item_accessed_by(const JournalStep& step) {
    if (!step.is_isolated()) return nullptr;
    if (step.action >= Action::kPut && step.action <= Action::kRestoreVersion)
      return step.after->current(step.path);
    if (step.action == Action::kReadVersion) return step.before->version(step.path, step.version);
    return step.action == Action::kRead && !step.handle ? step.before->current(step.path) : nullptr;
  }

  void check_same(std::string_view rule, const JournalStep& first, const JournalStep& step) {
    if (&first == &step) return;
    demand(rule, first.records == step.records, "{} and {} have the same {}, but other bytes",
           describe(first), describe(step), rule == "etag" ? "ETag" : "version, time and length");
  }

  // Appended bytes count against a quota only when their block is sealed. A hard link can begin to
  // count when another name is removed, which is never refused.
  void check_quota(const std::string& directory, const Timeline& timeline, const Inventory& earlier,
                   const Inventory& later) {
    const uint64_t quota = timeline.during(time_).most;
    const uint64_t had = earlier.bytes_below(directory, false);
    const uint64_t has = later.bytes_below(directory, false);
    if (quota == kUnlimited || has <= had) return;
    const bool was_open = std::ranges::any_of(earlier.items, &InventoryItem::appending) ||
                          std::ranges::any_of(earlier.trash, &InventoryItem::appending);
    uint64_t allowed = std::max(quota, had) + earlier.bytes_below(directory, true);
    for (const JournalStep& step : journal_.steps)
      if (step.is_native_append() && (was_open || may_act(step)))
        allowed += step.records.size() * journal_.record_bytes;
    demand("quota", has <= allowed, "{} grew from {} to {} bytes, with a quota of {}", directory,
           had, has, quota);
  }

  bool may_act(const JournalStep& step) const {
    return step.began <= time_.until &&
           (step.is_open() || (step.is_done() && step.ended >= time_.from));
  }

  // Checks that an immutable version is unchanged. Suspended versioning may replace a null version.
  void check_fixed(const InventoryItem& item, const InventoryItem* later) {
    if (item.version == kUnversioned && !item.retained &&
        journal_.during(Setting::kVersioning, bucket_of(item.path), time_).least != kVersionsOn)
      return;
    if (later == nullptr) {
      const bool was_asked = std::ranges::any_of(journal_.steps, [&](const JournalStep& step) {
        return step.action == Action::kDeleteVersion && step.path == item.path &&
               step.version == item.version && may_act(step);
      });
      return demand("fixed_version", was_asked && !item.retained, "the {} version {} of {} is gone",
                    item.retained ? "retained" : "noncurrent", item.version, item.path);
    }
    const bool is_same =
        item.appending || (later->length == item.length && later->modified == item.modified);
    demand("fixed_version", is_same && (later->retained || !item.retained),
           "version {} of {} was noncurrent or retained, and has changed", item.version, item.path);
  }

  // Checks the retention of a finished version, once for each version.
  void check_retention(const InventoryItem& item) {
    const auto absent = absent_at_.find({item.path, item.version});
    if (absent == absent_at_.end() || !finished_.insert(absent->first).second) return;
    const Interval life{absent->second, time_.until};
    if (journal_.during(Setting::kRetention, bucket_of(item.path), life).least == 1)
      demand("retention", item.retained, "version {} of {} is finished, and has no retention",
             item.version, item.path);
  }

  using VersionName = std::pair<std::string, std::string>;

  const Journal& journal_;
  Tally& judged_;
  Violations& violations_;
  Interval time_;
  std::map<VersionName, Instant> absent_at_;  // when each version was last seen not to exist yet
  std::set<VersionName> finished_;
  std::set<VersionName> appended_;
  std::map<std::string, const JournalStep*> by_etag_;
  std::map<std::tuple<std::string, std::string, int64_t, uint64_t>, const JournalStep*> by_version_;
};

}  // namespace

void check_lasting_rules(const Journal& journal, Tally& judged, Violations& violations) {
  InvariantRules rules(journal, judged, violations);
  const std::vector<Observation>& seen = journal.sightings;
  for (size_t i = 1; i < seen.size(); ++i)
    if (seen[i].inventory != seen[i - 1].inventory) rules.check_change(seen[i - 1], seen[i]);
  if (journal.settled) rules.check_settled(seen.back());
  for (const JournalStep& step : journal.steps)
    if (step.is_done()) rules.check_answer(step);
}

}  // namespace dogfs::sim::mixed
