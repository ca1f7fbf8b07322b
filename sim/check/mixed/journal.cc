#include "sim/check/mixed/journal.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace dogfs::sim::mixed {
namespace {

uint64_t default_of(Setting setting) { return setting == Setting::kQuota ? kUnlimited : 0; }

}  // namespace

JournalStep& Journal::begin(JournalStep step, Instant now, std::optional<Inventory> inventory) {
  for (JournalStep& other : steps) {
    if (other.ended != kNever && !other.is_open()) continue;
    if (other.changes()) step.alone = false;
    if (step.changes()) other.alone = false;
  }
  step.number = steps.size();
  step.began = now;
  step.before = note(now, std::move(inventory));
  return steps.emplace_back(std::move(step));
}

void Journal::end(JournalStep& step, Instant now, std::optional<Inventory> inventory) {
  step.ended = now;
  step.after = note(now, std::move(inventory));
}

std::shared_ptr<const Inventory> Journal::note(Instant now, std::optional<Inventory> inventory) {
  if (!inventory) return nullptr;
  const bool is_same = !sightings.empty() && *sightings.back().inventory == *inventory;
  sightings.push_back({now, is_same ? sightings.back().inventory
                                    : std::make_shared<const Inventory>(*std::move(inventory))});
  return sightings.back().inventory;
}

Timeline& Journal::timeline(Setting setting, const std::string& directory) {
  return settings.try_emplace({setting, directory}, default_of(setting)).first->second;
}

Timeline::Bounds Journal::during(Setting setting, const std::string& directory,
                                 Interval time) const {
  const auto found = settings.find({setting, directory});
  if (found != settings.end()) return found->second.during(time);
  return {default_of(setting), default_of(setting)};
}

std::string_view name_of(Action action) {
  constexpr std::string_view kNames[] = {
      "read",       "read_version",    "stat", "open",    "create", "put",
      "multipart",  "restore_version", "copy", "append",  "write",  "truncate",
      "copy_range", "rename",          "link", "restore", "remove", "delete_version",
      "chmod"};
  return kNames[std::to_underlying(action)];
}

std::string_view name_of(ClientKind via) {
  constexpr std::string_view kNames[] = {"native", "s3", "rest", "mount"};
  return kNames[std::to_underlying(via)];
}

std::string describe(const JournalStep& step) {
  constexpr std::string_view kEndings[] = {"done",    "missing", "over quota",
                                           "refused", "failed",  "unknown"};
  std::string text = fmt::format("step {} of {} ({} {} {}", step.number, step.client,
                                 name_of(step.via), name_of(step.action), step.path);
  if (step.handle) text += fmt::format(" as opened by step {}", *step.handle);
  if (!step.source.empty()) text += " from " + step.source;
  if (!step.version.empty()) text += " version " + step.version;
  if (step.offset > 0) text += fmt::format(" at {}", step.offset);
  if (step.count > 0) text += fmt::format(" length {}", step.count);
  if (!step.records.empty()) text += fmt::format(" [{}]", fmt::join(step.records, " "));
  return fmt::format("{}: {}{}{})", text, kEndings[std::to_underlying(step.ending)],
                     step.error.empty() ? "" : ", ", step.error);
}

}  // namespace dogfs::sim::mixed
