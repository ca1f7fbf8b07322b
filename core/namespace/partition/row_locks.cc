#include "core/namespace/partition/row_locks.h"

#include <algorithm>

#include "core/namespace/partition/conflict.h"
#include "core/namespace/store/groups/holding_groups.h"
#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

void throw_conflict(Conflict conflict) { throw std::move(conflict); }

void require_readable(const Tables& tables, std::string_view begin, std::string_view end) {
  for (const auto& [id, lock] : tables.unguarded().groups().locks())
    if (lock.claim.exclusive.meets(begin, end)) throw_conflict({.locked = true});
}

void require_readable(const Tables& tables, const std::string& key) {
  if (!tables.unguarded().groups().locks().empty()) require_readable(tables, key, key + '\0');
}

void require_writable(const Tables& tables, const std::vector<KeyInterval>& keys) {
  for (const auto& [id, lock] : tables.unguarded().groups().locks())
    for (const auto& [begin, end] : keys)
      if (lock.claim.exclusive.meets(begin, end) || lock.claim.shared.meets(begin, end))
        throw_conflict({.locked = true});
}

void require_sum_readable(const Tables& tables, InodeId directory) {
  for (const auto& [id, lock] : tables.unguarded().groups().locks())
    if (lock.claim.may_change_sum(directory)) throw_conflict({.locked = true});
}

void require_covered(const Tables& tables, const ReadPoint& moment) {
  if (moment.since && !tables.store().journal().covers(*moment.since))
    throw_conflict({.changed = true});
}

void require_steady(const Tables& tables, const ReadPoint& moment, std::string_view begin,
                    std::string_view end) {
  if (!moment.stale) require_readable(tables, begin, end);
  if (moment.since && tables.store().journal().changed(begin, end, *moment.since))
    throw_conflict({.changed = true});
}

void require_steady(const Tables& tables, const ReadPoint& moment, const std::string& key) {
  if (moment.since || !tables.unguarded().groups().locks().empty())
    require_steady(tables, moment, key, key + '\0');
}

void require_steady_sum(const Tables& tables, const ReadPoint& moment, InodeId directory) {
  if (!moment.stale) require_sum_readable(tables, directory);
  if (moment.since && tables.unguarded().usage().summary(directory).use_changed_at > *moment.since)
    throw_conflict({.changed = true});
}

void require_steady_holding(const Tables& tables, const ReadPoint& moment, InodeId directory) {
  if (!moment.stale) require_sum_readable(tables, directory);
  if (moment.since &&
      tables.unguarded().usage().summary(directory).holding_changed_at > *moment.since)
    throw_conflict({.changed = true});
}

bool is_sum_locked(const Tables& tables, InodeId directory) {
  return std::ranges::any_of(tables.unguarded().groups().locks(), [&](const auto& lock) {
    return std::ranges::binary_search(lock.second.claim.sums, directory);
  });
}

std::vector<KeyInterval> keys_to_lock(const std::string& key, std::optional<std::string_view> row) {
  const key::Parsed parsed = *key::parse(key);
  if (parsed.tag == Tag::kReferrer) return {key::all_of(parsed.id, Tag::kReferrer)};
  if (parsed.tag == Tag::kVersionId)
    return {key::all_of(parsed.id, parsed.tag, std::string(name_in(parsed)) + '\0')};
  if (parsed.tag == Tag::kDentry && is_version_name(parsed.tail))
    return {key::all_of(parsed.id, parsed.tag, parsed.tail.substr(0, parsed.tail.find('\0') + 1))};
  if (parsed.tag == Tag::kShared)
    return {KeyInterval::of(parsed.tail.empty() ? key::directory(InodeId(parsed.id))
                                                : key::file(file_in(parsed)))};
  if (parsed.tag == Tag::kFile && row && peek_pin(*row))
    return {KeyInterval::of(key), KeyInterval::of(key::file(*decode<FileRow>(*row)->holds))};
  return {KeyInterval::of(key)};
}

}  // namespace dogfs::metadata
