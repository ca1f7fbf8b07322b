#include "core/namespace/partition/split.h"

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/users_directory.h"
#include "core/namespace/partition/credits.h"
#include "core/namespace/store/groups/holding_groups.h"
#include "core/namespace/store/groups/packing.h"
#include "core/namespace/store/groups/shared_marks.h"
#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/snapshots/old_rows.h"
#include "core/namespace/store/tables.h"
#include "core/namespace/store/trash_names.h"

namespace dogfs::metadata {
namespace {

// Decides which directories and files both halves of a split metadata group must hold.
class SplitMarks {
 public:
  SplitMarks(Tables& tables, Slot at) : tables_(tables), slots_(tables.local().slots()), at_(at) {}

  void run(uint64_t stripe_names, const Stripes& stripes) {
    for (const auto& [directory, slots] : stripes) {
      set_naming(directory, NameSlotMapping::kStriped);
      fresh_[directory].stripes = slots;
    }
    if (slots_.all()) choose_first_namings();
    if (stripe_names > 0) choose_stripes(stripe_names);
    std::set<InodeId> cut;
    for (const auto& [directory, mark] : fresh_) cut.insert(directory);
    each_name([&](InodeId directory, std::string_view name, const DentryRow& entry) {
      const SharedDirectory* above = mark_of(directory);
      const Slot slot = slot_of_name(directory, above, name);
      const bool everywhere = above != nullptr && above->naming == NameSlotMapping::kEverywhere;
      const bool apart = (slot < at_) != (slot_of(entry.id) < at_);
      if (entry.kind == EntryKind::kDirectory) {
        named_in_[entry.id] = slot;
        if (apart) cut.insert(entry.id);
      } else if ((apart || everywhere) && !tables_.local().shared(entry.file())) {
        files_.emplace_back(entry.file(), SharedFile{directory, slot, everywhere});
      }
    });
    for (const InodeId directory : cut) share_upwards(directory);
    for (const auto& [file, mark] : files_) put_mark(tables_, file, mark);
  }

 private:
  template <class Visit>
  void each_name(const Visit& visit) const {
    for (Cursor at = tables_.local().tree().seek(""); at.valid(); at.next()) {
      if (key::tag_of(at.key()) != Tag::kDentry) continue;
      const key::Parsed key = *key::parse(at.key());
      visit(InodeId(key.id), key.tail, *decode_dentry(at.value(), InodeId(key.id)));
    }
  }

  const SharedDirectory* mark_of(InodeId directory) const {
    const auto fresh = fresh_.find(directory);
    return fresh != fresh_.end() ? &fresh->second : tables_.local().shared(directory);
  }

  void set_naming(InodeId directory, NameSlotMapping naming) {
    fresh_[directory] = {.scope = slots_, .named_in = {}, .naming = naming, .stripes = slots_};
  }

  bool will_share_work() const {
    return tables_.settings().settings.cluster_version >= kLocalGroupsVersion;
  }

  // Spreads the trash and empty buckets over the slots, as if they were created after the split.
  void choose_top_namings() {
    for (auto at = tables_.next_entry(kRootDirectory, ""); at;
         at = tables_.next_entry(kRootDirectory, at->name)) {
      const InodeId id = at->dentry.id;
      if (at->dentry.kind != EntryKind::kDirectory || mark_of(id) != nullptr) continue;
      if (at->name == kTrashName) set_naming(id, NameSlotMapping::kStamped);
      if (may_be_bucket(at->name) && tables_.local().usage().below(id).entries == 0)
        set_naming(id, NameSlotMapping::kStriped);
    }
  }

  void choose_first_namings() {
    set_naming(kRootDirectory, NameSlotMapping::kAtHome);
    if (tables_.local().usage().packs())
      set_naming(tables_.local().usage().packs(), NameSlotMapping::kNumbered);
    if (will_share_work()) choose_top_namings();
    const auto users = tables_.dentry(kRootDirectory, kUsersDirectory.substr(1));
    if (!users || users->kind != EntryKind::kDirectory) return;
    for (std::vector<InodeId> left{users->id}; !left.empty();) {
      const InodeId directory = left.back();
      left.pop_back();
      set_naming(directory, NameSlotMapping::kEverywhere);
      for (auto at = tables_.next_entry(directory, ""); at;
           at = tables_.next_entry(directory, at->name))
        if (at->dentry.kind == EntryKind::kDirectory) left.push_back(at->dentry.id);
    }
  }

  // Chooses the directories whose entries are hashed over slots. A split cannot update other
  // metadata groups, so it skips directories that those groups also hold, or hold files of.
  void choose_stripes(uint64_t stripe_names) {
    struct Count {
      uint64_t names = 0;
      uint64_t in_stripes = 0;  // entries whose ids show hashed placement before an export
      bool shared_files = false;
    };
    std::map<InodeId, Count> counts;
    each_name([&](InodeId directory, std::string_view name, const DentryRow& entry) {
      Count& count = counts[directory];
      const Slot slot = slot_of(entry.id);
      ++count.names;
      count.in_stripes += slot == stripe_slot(slots_, directory, visible_name(name)) ? 1 : 0;
      count.shared_files |= entry.kind == EntryKind::kFile && !slots_.contains(slot);
    });
    for (const auto& [directory, count] : counts)
      if ((count.names >= stripe_names || 2 * count.in_stripes > count.names) &&
          mark_of(directory) == nullptr && !count.shared_files)
        set_naming(directory, NameSlotMapping::kStriped);
  }

  void share_upwards(InodeId directory) {
    for (; directory && tables_.local().shared(directory) == nullptr;
         directory = tables_.parent(directory)) {
      const auto fresh = fresh_.find(directory);
      SharedDirectory mark =
          fresh != fresh_.end() ? fresh->second : SharedDirectory{.scope = slots_, .named_in = {}};
      mark.named_in = named_in_[directory];
      mark.no_old_versions = {will_share_work() && tables_.parent(directory) == kRootDirectory &&
                              !tables_.backlog().old_version_holders.contains(directory)};
      put_mark(tables_, directory, mark);
    }
  }

  Tables& tables_;
  const SlotRange slots_;
  const Slot at_;
  std::map<InodeId, SharedDirectory> fresh_;  // directories whose entries get a new slot mapping
  std::map<InodeId, Slot> named_in_;
  std::vector<std::pair<FileHandle, SharedFile>> files_;
};

// A row version kept for snapshots goes to the metadata groups that own or copy its current row.
HoldingGroups holders_of_old_row(const Tables& tables, const SharingMarks& marks,
                                 std::string_view old) {
  const std::string key = key::old_key_of(old).key;
  const key::Parsed parsed = *key::parse(key);
  if (parsed.tag == Tag::kShared) return {{}, SlotRange()};
  if (const auto present = tables.local().tree().find(key))
    return holders_of(parsed, *present, marks);
  return {last_owner(tables.local().tree(), parsed), {}};
}

}  // namespace

Result<> check_split(const Tables& tables, Slot at) {
  const GroupRow& group = tables.local().group();
  if (group.unconfirmed)
    return fail(Code::kUnavailable, "group {} has just been split; try again in a moment",
                group.slots.group());
  if (!group.slots.contains(at) || at.value == group.slots.first)
    return fail(Code::kPrecondition, "group {} has the slots {} to {}, and cannot be split at {}",
                group.slots.group(), group.slots.first, group.slots.last, at);
  if (tables.settings().rolled_back_from)
    return fail(Code::kPrecondition, "the metadata are rolled back; see: dogfs status");
  return {};
}

void split_tables(Tables& tables, Slot at, uint64_t stripe_names, const Stripes& stripes) {
  const auto credits = credits_to_split(tables);
  SplitMarks(tables, at).run(stripe_names, stripes);
  split_credits(tables, credits, GroupId(at.value));
  GroupRow lower = tables.local().group();
  GroupRow upper = lower;
  upper.slots.first = at.value;
  upper.automatic = false;
  lower.slots.last = static_cast<uint16_t>(at.value - 1);
  lower.unconfirmed = upper.slots.group();

  Tables kept;
  BTree given;
  const auto keep = [&](std::string_view key, std::string_view value) {
    const auto restored = kept.store().restore(key, value);
    CHECK(restored.has_value(), "a row of the tables is refused: {}", restored.error());
  };
  const SharingMarks marks = tables.local().marks();
  for (Cursor row = tables.local().tree().seek(""); row.valid(); row.next()) {
    const key::Parsed key = *key::parse(row.key());
    if (key.tag == Tag::kGroup) continue;
    HoldingGroups holders = key.tag == Tag::kOldRow ? holders_of_old_row(tables, marks, row.key())
                                                    : holders_of(key, row.value(), marks);
    if (key.tag == Tag::kSession) holders.copies = SlotRange();
    if (holders.include(lower.slots)) keep(row.key(), row.value());
    if (holders.include(upper.slots)) given.put(row.key(), row.value());
  }
  kept.put(lower);
  given.put(key::group(upper.slots.group()), pack(upper));
  kept.store().finish_restore();
  kept.store().split_off() = given.freeze();
  tables = std::move(kept);
}

}  // namespace dogfs::metadata
