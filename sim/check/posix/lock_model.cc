#include "sim/check/posix/lock_model.h"

#include <map>
#include <string>

namespace dogfs::sim::posix {
namespace {

std::string holder_of(const CriticalSection& section) {
  return fmt::format("mount {} from {}", section.mount, in_seconds(section.granted));
}

Violation violation_by(const CriticalSection& section) {
  return {.oracle = Oracle::kPosixModel, .when = section.granted};
}

}  // namespace

void LockModel::check_exclusion(std::string_view name, Violations& violations) const {
  for (auto first = sections_.begin(); first != sections_.end(); ++first)
    for (auto next = first + 1; next != sections_.end() && next->granted < first->held_until;
         ++next)
      if (next->was_held() && (first->exclusive || next->exclusive))
        violations.add(violation_by(*next), "the lock of {} was held by {}, and also by {}", name,
                       holder_of(*first), holder_of(*next));
}

// A write took effect if it was confirmed, or was read by a critical section that took effect.
void LockModel::find_violations(std::string_view name, Violations& violations) const {
  check_exclusion(name, violations);
  std::map<uint64_t, const CriticalSection*> writers;
  for (const CriticalSection& section : sections_)
    if (section.wrote != 0) writers[section.wrote] = &section;
  std::map<uint64_t, const CriticalSection*> replacers;  // writers, by the value that they replaced
  for (const CriticalSection& section : sections_) {
    if (!section.saw || (!section.confirmed && !section.was_held())) continue;
    if (*section.saw != 0 && !writers.contains(*section.saw))
      return violations.add(violation_by(section), "{} read a value of {} that nobody wrote",
                            holder_of(section), name);
    const auto writer_of = [&](uint64_t value) {
      const auto found = writers.find(value);
      return found == writers.end() ? nullptr : found->second;
    };
    for (const CriticalSection* counted = section.confirmed ? &section : writer_of(*section.saw);
         counted != nullptr; counted = writer_of(*counted->saw)) {
      const auto [known, is_new] = replacers.try_emplace(*counted->saw, counted);
      if (known->second != counted)
        return violations.add(violation_by(*counted),
                              "an update of {} is lost: {} and {} replaced the same value", name,
                              holder_of(*known->second), holder_of(*counted));
      if (!is_new) break;
    }
  }
  for (const CriticalSection& section : sections_) {
    const auto replacer = section.saw ? replacers.find(*section.saw) : replacers.end();
    if (section.was_held() && replacer != replacers.end() &&
        replacer->second->granted < section.granted)
      violations.add(violation_by(section), "{} read a value of {} that {} had replaced",
                     holder_of(section), name, holder_of(*replacer->second));
  }
}

}  // namespace dogfs::sim::posix
