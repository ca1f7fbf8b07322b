#include "nodes/gateway/import/follow/work_list.h"

#include <algorithm>

#include "core/base/backoff.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kChangedVersionsMax = 64;
// Further failing keys are left to a comparison of all keys.
constexpr size_t kFailingKeysMax = 5000;
constexpr size_t kStoredNamesBytesMax = 4 * limits::kKiB;
constexpr size_t kStoredNameOverheadBytes = 12;
// A key that has failed so often no longer holds the cursor back.
constexpr uint32_t kFailuresBeforeStored = 3;
constexpr Backoff kFollowRetries(500ms, 5min);

using WorkRecord = WorkCause::Record;

void merge_causes(std::optional<WorkCause>& into, const WorkCause& other) {
  if (!into) {
    into = other;
    return;
  }
  into->since = std::min(into->since, other.since);
  into->record = std::max(into->record, other.record);
  if (other.cursor && (!into->cursor || other.line < into->line)) {
    into->line = other.line;
    into->cursor = other.cursor;
  }
  if (into->versions && other.versions)
    into->versions->insert(other.versions->begin(), other.versions->end());
  if (!other.versions || (into->versions && into->versions->size() > kChangedVersionsMax))
    into->versions.reset();
}

}  // namespace

WorkCause WorkList::Entry::whole_cause() const {
  std::optional<WorkCause> cause = running;
  if (waiting) merge_causes(cause, *waiting);
  return *cause;
}

WorkList::Queue& WorkList::queue_of(const Entries::value_type& entry) {
  const Lane lane = entry.first.is_prefix       ? Lane::kPrefixes
                    : entry.second.failures > 0 ? Lane::kRetries
                                                : Lane::kKeys;
  return queues_.at(std::to_underlying(lane));
}

// The comparison of a prefix does not see a copy that is on its way, so running keys are compared
// again.
void WorkList::insert(FollowWork work, const WorkCause& cause, Instant due) {
  if (work.is_prefix && prefix_.starts_with(work.name)) work.name = prefix_;
  if (!work.name.starts_with(prefix_) || (!work.is_prefix && work.name.empty())) return;
  for (auto at = entries_.lower_bound({false, work.name});
       work.is_prefix && at != entries_.end() && !at->first.is_prefix &&
       at->first.name.starts_with(work.name);
       ++at)
    if (at->second.running) merge_causes(at->second.waiting, cause);
  auto& found = *entries_.try_emplace(std::move(work)).first;
  Entry& entry = found.second;
  if (entry.waiting) {
    queue_of(found).erase({entry.due, found.first});
    due = std::min(due, entry.due);
  }
  merge_causes(entry.waiting, cause);
  entry.due = due;
  if (!entry.running) queue_of(found).emplace(due, found.first);
}

void WorkList::add_event(FollowWork work, std::string version, Instant now) {
  WorkCause cause{through_, WorkRecord::kByCursor, line_, cursor_};
  if (!work.is_prefix && !version.empty()) cause.versions = {std::move(version)};
  insert(std::move(work), cause, now);
}

void WorkList::advance(std::string cursor, std::optional<Instant> through) {
  ++line_;
  if (cursor != *cursor_) cursor_ = std::make_shared<const std::string>(std::move(cursor));
  through_ = std::max(through_, through.value_or(through_));
}

void WorkList::add(FollowWork work, Instant since, Instant now) {
  insert(std::move(work), {since}, now);
}

void WorkList::add_listing(Instant since, Instant now) {
  insert({true, prefix_}, {.since = since, .versions = std::set<std::string>()}, now);
}

Instant WorkList::next_due(Lane lane) const {
  const Queue& queue = queues_.at(std::to_underlying(lane));
  return queue.empty() ? kNever : queue.begin()->first;
}

WorkList::Job WorkList::begin(Lane lane) {
  Queue& queue = queues_.at(std::to_underlying(lane));
  FollowWork work = std::move(queue.extract(queue.begin()).value().second);
  Entry& entry = entries_.at(work);
  entry.running = std::exchange(entry.waiting, std::nullopt);
  return {std::move(work), *entry.running, entry.failures};
}

std::optional<WorkList::Job> WorkList::begin_found(std::string key, Instant since, Instant now) {
  FollowWork work{false, std::move(key)};
  if (has(work)) {
    add(std::move(work), since, now);
    return std::nullopt;
  }
  const WorkCause cause{since, WorkRecord::kByItsPrefix};
  entries_[work].running = cause;
  return Job{std::move(work), cause};
}

void WorkList::end(const FollowWork& work, bool succeeded, Instant now, std::string refusal) {
  const auto found = entries_.find(work);
  Entry& entry = found->second;
  WorkCause cause = *std::exchange(entry.running, std::nullopt);
  if (entry.failures > 0) --failing_;
  entry.failures = succeeded ? 0 : entry.failures + 1;
  entry.due = succeeded ? std::max(entry.due, now) : now;
  const bool is_refused = !refusal.empty() && !entry.refusal.empty();
  entry.refusal = std::move(refusal);
  if (is_refused) {
    if (!entry.waiting) entry.due += kFollowRetries.after(entry.failures - 1);
    merge_causes(entry.waiting, WorkCause());
  } else if (!succeeded) {
    // A change during the comparison is the likely reason of its failure.
    if (!entry.waiting)
      entry.due += kFollowRetries.after(entry.failures - 1);
    else if (entry.failures > 1)
      entry.due += kFollowRetries.after(0);
    if (cause.record == WorkRecord::kByItsPrefix) cause.record = WorkRecord::kByName;
    cause.since = std::min(cause.since, through_);
    cause.versions.reset();
    merge_causes(entry.waiting, cause);
  }
  if (!succeeded && !work.is_prefix && failing_ >= kFailingKeysMax) {
    const Instant since = std::exchange(entry.waiting, std::nullopt)->since;
    insert({true, prefix_}, {since}, now + kFollowRetries.after(UINT32_MAX));
  }
  if (!entry.waiting) {
    entries_.erase(found);
    return;
  }
  if (!succeeded) ++failing_;
  queue_of(*found).emplace(entry.due, found->first);
}

void WorkList::retry_now(Instant now) {
  for (auto& found : entries_) {
    Entry& entry = found.second;
    if (entry.running || entry.due <= now) continue;
    queue_of(found).erase({entry.due, found.first});
    entry.due = now;
    queue_of(found).emplace(now, found.first);
  }
}

void WorkList::retry_refused(Instant since, Instant now) {
  for (const auto& [work, entry] : entries_)
    if (!entry.refusal.empty()) add(work, since, now);
}

std::vector<std::string_view> WorkList::refusals() const {
  std::vector<std::string_view> lines;
  for (const auto& [work, entry] : entries_)
    if (!entry.refusal.empty()) lines.push_back(entry.refusal);
  return lines;
}

Instant WorkList::complete() const {
  Instant complete = through_;
  for (const auto& [work, entry] : entries_) {
    if (entry.running) complete = std::min(complete, entry.running->since);
    if (entry.waiting) complete = std::min(complete, entry.waiting->since);
  }
  return complete;
}

// Work is stored by name if no event would bring it back, or if it would hold the cursor back for
// long. Names that do not fit hold the cursor back, or else become one common prefix.
void WorkList::describe_progress(FollowProgress& progress) const {
  std::shared_ptr<const std::string> cursor = cursor_;
  uint64_t line = line_;
  size_t bytes = 0;
  std::optional<std::string> common;
  for (const auto& [work, entry] : entries_) {
    const WorkCause cause = entry.whole_cause();
    if (cause.record == WorkRecord::kByItsPrefix) continue;
    const bool is_slow = work.is_prefix || entry.failures >= kFailuresBeforeStored;
    const size_t size = work.name.size() + kStoredNameOverheadBytes;
    if ((is_slow || cause.record == WorkRecord::kByName) && bytes + size <= kStoredNamesBytesMax) {
      (work.is_prefix ? progress.prefixes : progress.keys).push_back(work.name);
      bytes += size;
    } else if (cause.record == WorkRecord::kByName) {
      if (!common) common = work.name;
      common->erase(std::ranges::mismatch(*common, work.name).in1, common->end());
    } else if (cause.line <= line) {
      line = cause.line;
      cursor = cause.cursor;
    }
  }
  if (common) progress.prefixes.push_back(*std::move(common));
  progress.cursor = *cursor;
}

}  // namespace dogfs::nodes
