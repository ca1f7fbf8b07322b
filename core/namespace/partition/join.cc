#include "core/namespace/partition/join.h"

#include <map>

#include "core/base/check.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/partition/credits.h"
#include "core/namespace/store/groups/holding_groups.h"
#include "core/namespace/store/groups/packing.h"
#include "core/namespace/store/snapshots/old_rows.h"
#include "core/namespace/store/snapshots/shared_content.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

bool is_of_one_group(Tag tag) {
  return tag == Tag::kGroup || tag == Tag::kLock || tag == Tag::kDecision || tag == Tag::kSession ||
         tag == Tag::kSettings || tag == Tag::kNode || tag == Tag::kCredit ||
         tag == Tag::kDirectoryLease || tag == Tag::kTreeSnapshot || tag == Tag::kEvent;
}

template <class Mark>
std::optional<Mark> mark_among(const BTreeView& rows, const std::string& key) {
  const auto bytes = rows.find(key);
  return bytes ? std::optional(*unpack<Mark>(*bytes)) : std::nullopt;
}

SharingMarks marks_among(const BTreeView& rows) {
  return {[&rows](InodeId id) { return mark_among<SharedDirectory>(rows, key::shared(id)); },
          [&rows](FileHandle id) { return mark_among<SharedFile>(rows, key::shared(id)); }};
}

std::unexpected<Error> wrong_row(SlotRange group, const key::Parsed& key, std::string_view fault) {
  return fail(Code::kCorrupt, "group {} {}: id {:x}, kind {}, tail {:?}", group.group(), fault,
              key.id, static_cast<char>(key.tag), key.tail);
}

Result<> check_derived(const Tables& group) {
  const GroupId id = group.local().slots().group();
  const UsageRecount scan = group.local().recount_usage();
  for (const auto& [directory, use] : scan.uses)
    if (use != group.local().usage().below(directory))
      return fail(Code::kCorrupt, "group {} has a wrong sum for directory {}", id, directory);
  if (scan.unsealed != group.local().usage().unsealed() ||
      scan.unfinished != group.local().usage().unfinished() ||
      scan.retentions != group.backlog().retentions ||
      group.local().recount_counters() != group.local().counters() ||
      !group.local().space_adds_up())
    return fail(Code::kCorrupt, "the counters or the lists of group {} differ from its rows", id);
  return {};
}

void add_credit(QuotaCredit& total, std::string_view row) {
  const QuotaCredit credit = *unpack<QuotaCredit>(row);
  total = {total.bytes + credit.bytes, total.entries + credit.entries};
}

// A group must hold the parent of each of its directories, and both ends of each of its names.
Result<> check_closed(const BTreeView& rows, SlotRange slots, const key::Parsed& key,
                      std::string_view value) {
  const InodeId id(key.id);
  if (key.tag == Tag::kDirectory) {
    const InodeId parent = decode<DirectoryRow>(value)->parent;
    if (parent && !rows.find(key::directory(parent)))
      return wrong_row(slots, key, "lacks the parent of a directory");
  }
  if (key.tag != Tag::kDentry) return {};
  const DentryRow entry = *decode_dentry(value, id);
  if (key.tail == kOldVersions && entry.kind == EntryKind::kDirectory &&
      mark_among<SharedDirectory>(rows, key::shared(id))
          .value_or(SharedDirectory())
          .no_old_versions.value)
    return wrong_row(slots, key, "has old versions in a bucket that is marked to have none");
  if (rows.find(key::directory(id)) &&
      rows.find(entry.kind == EntryKind::kFile ? key::file(entry.file())
                                               : key::directory(entry.id)))
    return {};
  return wrong_row(slots, key, "lacks a row at one end of a name");
}

void put_decided_row(const Tables& group, const RowWrite& write, BTree& rows) {
  std::optional<ContentSharing> sharing;
  if (key::tag_of(write.key) == Tag::kFile &&
      group.settings().settings.cluster_version >= kNeededDataVersion)
    sharing.emplace(rows, write.key);
  write.value ? rows.put(write.key, *write.value) : void(rows.erase(write.key));
  if (!sharing) return;
  for (const auto& [old, value] : sharing->rewrites(rows)) rows.put(old, value);
}

// As rows_after_decisions(), but seldom a copy. Valid until the group changes.
BTreeView settled_rows(const Tables& group, const std::vector<const Tables*>& groups) {
  if (group.local().groups().locks().empty()) return group.local().tree();
  return rows_after_decisions(group, groups).freeze();
}

}  // namespace

BTree rows_after_decisions(const Tables& group, const std::vector<const Tables*>& groups) {
  BTree rows;
  for (Cursor at = group.local().tree().seek(""); at.valid(); at.next())
    rows.put(at.key(), at.value());
  for (const Tables* coordinator : groups) {
    for (const auto& [id, lock] : group.local().groups().locks()) {
      if (!coordinator->local().groups().decisions().contains(id)) continue;
      const DecisionRow decision = *coordinator->local().decision(id);
      for (const CommittedWrites& outcome : decision.outcomes) {
        if (outcome.group != group.local().slots().group() || outcome.since != lock.since) continue;
        for (const RowWrite& write : outcome.writes) put_decided_row(group, write, rows);
      }
    }
  }
  return rows;
}

bool is_owned(const BTreeView& rows, SlotRange slots, const key::Parsed& key) {
  if (slots.all()) return true;
  if (key.tag == Tag::kOldRow)
    return slots.contains(last_owner(rows, *key::parse(key::old_key_in(key.tail)->key)));
  const auto mark = is_name_key(key)
                        ? mark_among<SharedDirectory>(rows, key::shared(InodeId(key.id)))
                        : std::nullopt;
  return slots.contains(owning_slot(key, mark ? &*mark : nullptr));
}

Tables join_groups(const std::vector<const Tables*>& groups) {
  Tables joined;
  for (const Tables* group : groups) {
    const SlotRange slots = group->local().slots();
    const BTreeView rows = settled_rows(*group, groups);
    for (Cursor at = rows.seek(""); at.valid(); at.next()) {
      const key::Parsed key = *key::parse(at.key());
      if (key.tag == Tag::kShared || key.tag == Tag::kGroup || key.tag == Tag::kLock ||
          key.tag == Tag::kDecision || key.tag == Tag::kCredit || key.tag == Tag::kDirectoryLease ||
          key.tag == Tag::kEvent)
        continue;
      if (is_of_one_group(key.tag) ? slots.first != 0 : !is_owned(rows, slots, key)) continue;
      const auto restored = joined.store().restore(at.key(), at.value());
      CHECK(restored.has_value(), "a row of a group is refused: {}", restored.error());
    }
  }
  joined.store().finish_restore();
  return joined;
}

Result<> check_groups(const std::vector<const Tables*>& groups) {
  std::map<uint32_t, std::pair<SlotRange, BTreeView>> all;
  for (const Tables* group : groups) {
    TRY_VOID(check_derived(*group));
    all.try_emplace(group->local().slots().first, group->local().slots(),
                    settled_rows(*group, groups));
  }
  uint32_t next = 0;
  for (const auto& [first, group] : all) {
    if (first != next) return fail(Code::kCorrupt, "slot {} has no group, or two", next);
    next = uint32_t{group.first.last} + 1;
  }
  if (next != kSlots) return fail(Code::kCorrupt, "slot {} has no group", next);
  std::map<InodeId, QuotaCredit> lent;

  for (const auto& [first, group] : all) {
    const auto& [slots, rows] = group;
    const SharingMarks marks = marks_among(rows);
    for (Cursor at = rows.seek(""); at.valid(); at.next()) {
      const key::Parsed key = *key::parse(at.key());
      if (key.tag == Tag::kCredit) add_credit(lent[key::file_of(key.tail)], at.value());
      if (is_of_one_group(key.tag) || key.tag == Tag::kOldRow) continue;
      TRY_VOID(check_closed(rows, slots, key, at.value()));
      const HoldingGroups holders = holders_of(key, at.value(), marks);
      for (const auto& [other_first, other] : all) {
        const auto wanted = holders.include(other.first) ? std::optional(at.value()) : std::nullopt;
        if (const auto found = other.second.find(at.key()); found != wanted)
          return wrong_row(other.first, key,
                           fmt::format("disagrees with group {} on a row ({:?}, not {:?})", first,
                                       found.value_or("none"), wanted.value_or("none")));
      }
    }
  }
  return lent.empty() ? Result<>() : check_credits(join_groups(groups), lent);
}

}  // namespace dogfs::metadata
