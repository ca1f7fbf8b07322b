#include "core/namespace/partition/credits.h"

#include <algorithm>
#include <set>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/partition/conflict.h"
#include "core/namespace/partition/joint_view.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/groups/group_credits.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

Quota quota_of(const Tables& tables, InodeId directory) {
  const auto found = tables.unguarded().usage().quotas().find(directory);
  return found == tables.unguarded().usage().quotas().end() ? Quota() : found->second;
}

QuotaCredit quota_left_under(const Tables& tables, InodeId directory, bool with_open_files = true) {
  const Quota quota = quota_of(tables, directory);
  if (quota == Quota()) return {};
  const Use used = tables.use(directory);
  const auto room = [](std::optional<uint64_t> most, uint64_t taken) {
    return most ? *most - std::min(*most, taken) : 0;
  };
  return {room(quota.bytes, with_open_files ? used.charged_bytes() : used.bytes),
          room(quota.entries, used.entries)};
}

// Returns the other groups that share the directory's quota, locking all their shares in one round.
std::vector<GroupId> other_borrowers(const RowSources& sources, InodeId directory,
                                     SlotRange scope) {
  std::vector<SlotRange> unknown;
  std::vector<GroupId> groups;
  Conflict missing;
  for (const RowSources::Participant* participant :
       sources.participants_overlapping(scope, unknown)) {
    groups.push_back(participant->slots.group());
    const KeyInterval row = KeyInterval::of(key::credit(groups.back(), directory));
    if (participant->claim.shared.around(row.begin) != nullptr) continue;
    missing.wants.push_back({participant->slots, WantedLock::Kind::kRows, row});
    missing.wants.push_back({participant->slots, WantedLock::Kind::kWrite, row});
    missing.wants.push_back(intent_lock_of(participant->slots, {}));
  }
  for (const SlotRange slots : unknown) missing.wants.push_back({.slots = slots});
  if (!missing.wants.empty()) throw_conflict(std::move(missing));
  return groups;
}

// Divides the free quota among the groups. With `in_need`, this group gets half, plus its share.
void lend_quota_credit(JointView& view, InodeId directory, bool in_need) {
  Tables& tables = view.tables();
  const SlotRange scope = tables.unguarded().shared(directory)->scope;
  QuotaCredit room = quota_left_under(tables, directory);
  const std::vector<GroupId> others = other_borrowers(view.sources(), directory, scope);
  const uint64_t parts = (others.size() + 1) * (in_need ? 2 : 1);
  const QuotaCredit share{room.bytes / parts, room.entries / parts};
  for (const GroupId group : others) {
    put_credit(tables, group, directory, share);
    room = {room.bytes - share.bytes, room.entries - share.entries};
  }
  if (scope.meets(tables.local().slots()))
    put_credit(tables, tables.local().slots().group(), directory, room);
}

}  // namespace

QuotaCredit growth_between(const Use& before, const Use& after) {
  const auto grown = [](uint64_t from, uint64_t to) {
    return static_cast<uint64_t>(std::max<int64_t>(0, static_cast<int64_t>(to - from)));
  };
  return {grown(before.charged_bytes(), after.charged_bytes()),
          grown(before.entries, after.entries)};
}

void settle_credits(JointView& view) {
  Tables& tables = view.tables();
  if (!shares_work(view.sources().own())) return;
  std::set<InodeId> with_new_quota;
  for (const auto& [key, before] : view.previous_values()) {
    const InodeId directory(key::id_of(key));
    if (key::tag_of(key) == Tag::kDirectory && before.value &&
        tables.unguarded().shared(directory) != nullptr &&
        decode<DirectoryRow>(*before.value)->quota != quota_of(tables, directory))
      with_new_quota.insert(directory);
  }
  for (const InodeId directory : with_new_quota) lend_quota_credit(view, directory, false);
  for (const InodeId directory : view.counted())
    if (tables.unguarded().lends(directory) && !with_new_quota.contains(directory) &&
        !spend_credit(tables, directory,
                      growth_between(view.loaded_use(directory),
                                     tables.unguarded().usage().below(directory))))
      lend_quota_credit(view, directory, true);
}

std::map<InodeId, QuotaCredit> credits_to_split(const Tables& tables) {
  std::map<InodeId, QuotaCredit> credits;
  if (tables.settings().settings.cluster_version < kLocalGroupsVersion) return credits;
  for (const auto& [directory, quota] : tables.unguarded().usage().quotas())
    credits[directory] = tables.unguarded().shared(directory) != nullptr
                             ? group_credit(tables, tables.local().slots().group(), directory)
                             : quota_left_under(tables, directory);
  return credits;
}

void split_credits(Tables& tables, const std::map<InodeId, QuotaCredit>& credits, GroupId upper) {
  for (const auto& [directory, credit] : credits) {
    if (tables.unguarded().shared(directory) == nullptr) continue;
    const QuotaCredit half{credit.bytes / 2, credit.entries / 2};
    put_credit(tables, tables.local().slots().group(), directory, half);
    put_credit(tables, upper, directory, half);
  }
}

// Removed open files are left out, because a split can take their rows out of a quota's scope.
Result<> check_credits(const Tables& joined, const std::map<InodeId, QuotaCredit>& totals) {
  for (const auto& [directory, lent] : totals)
    if (const QuotaCredit room = quota_left_under(joined, directory, false);
        lent.bytes > room.bytes || lent.entries > room.entries)
      return fail(Code::kCorrupt,
                  "the groups have credit for {} bytes and {} entries in directory {}, whose quota "
                  "leaves {} and {}",
                  lent.bytes, lent.entries, directory, room.bytes, room.entries);
  return {};
}

}  // namespace dogfs::metadata
