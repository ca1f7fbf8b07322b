#include "core/namespace/store/access/id_allocation.h"

#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/pack_path.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/users_directory.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/groups/holding_groups.h"
#include "core/namespace/store/groups/shared_marks.h"
#include "core/namespace/store/trash_names.h"

namespace dogfs::metadata {
namespace {

// A slot (metadata partition) cannot be split. So once it has this many inodes, new directories may
// go to other slots.
constexpr uint64_t kInodesOfFullSlot = 1 << 16;
constexpr uint64_t kEntriesOfLargeTree = 256;

uint64_t mix_slot_bits(uint64_t x) {
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9;
  x = (x ^ (x >> 27)) * 0x94d049bb133111eb;
  return x ^ (x >> 31);
}

NameSlotMapping naming_at_top(std::string_view name, bool shares_work) {
  if (name == kTrashName && shares_work) return NameSlotMapping::kStamped;
  if (name == kPacksDirectory.substr(1)) return NameSlotMapping::kNumbered;
  if (name == kUsersDirectory.substr(1)) return NameSlotMapping::kEverywhere;
  return may_be_bucket(name) ? NameSlotMapping::kStriped : NameSlotMapping::kAtHome;
}

// Whether a new directory goes to another slot than its name. Removing it may then need all groups,
// so this is done only if its siblings are large, and not already hashed over slots.
bool leaves_full_slot(const Tables& tables, InodeId parent, Slot full) {
  if (tables.slot(full).next_inode <= kInodesOfFullSlot) return false;
  if (!has_cluster_version(tables, kAgingVersion) ||
      !tables.local().groups().has_inodes(full, kInodesOfFullSlot))
    return true;
  const uint64_t siblings = tables.local().posix().subdirectories(parent);
  return full == slot_of(parent) && siblings > 0 &&
         tables.local().usage().below(parent).entries / siblings >= kEntriesOfLargeTree;
}

// Directories get the slots that a partitioned cluster would give them, so that a split finds whole
// subtrees and shares few directories.
Slot slot_before_split(Tables& tables, InodeId parent, std::string_view name) {
  if (has_cluster_version(tables, kLocalGroupsVersion) && parent != kRootDirectory) {
    const bool in_top = tables.parent(parent) == kRootDirectory;
    const Slot chosen = in_top ? stripe_slot({}, parent, name) : slot_of(parent);
    if (!leaves_full_slot(tables, parent, chosen)) return chosen;
  }
  return new_directory_slot(tables, slot_of(parent));
}

}  // namespace

InodeId allocate_inode(Tables& tables, Slot slot_number) {
  SlotRow row = tables.slot(slot_number);
  CHECK(row.next_inode < kSlotCounterEnd);
  const auto id =
      compose_id<InodeId>(slot_number, tables.settings().settings.incarnation, row.next_inode);
  ++row.next_inode;
  if (RowGuard* guard = tables.store().guard()) guard->note_allocated_id(id.value, Tag::kFile);
  tables.put(slot_number, row);
  return id;
}

BlockId allocate_block_id(Tables& tables, Slot slot_number) {
  SlotRow row = tables.slot(slot_number);
  CHECK(row.next_block < kSlotCounterEnd);
  const auto id =
      compose_id<BlockId>(slot_number, tables.settings().settings.incarnation, row.next_block);
  ++row.next_block;
  if (RowGuard* guard = tables.store().guard()) guard->note_allocated_id(id.value, Tag::kBlock);
  tables.put(slot_number, row);
  return id;
}

FileHandle allocate_file(Tables& tables, InodeId directory, std::string_view name) {
  return {directory, allocate_inode(tables, slot_of_name(tables, directory, name))};
}

InodeId allocate_directory(Tables& tables, InodeId parent, std::string_view name) {
  if (!tables.local().partitioned())
    return allocate_inode(tables, slot_before_split(tables, parent, name));
  Slot chosen = slot_of_name(tables, parent, name);
  const SharedDirectory* above = tables.unguarded().shared(parent);
  NameSlotMapping naming = parent == kRootDirectory ? naming_at_top(name, shares_work(tables))
                                                    : NameSlotMapping::kAtHome;
  if (above != nullptr && above->naming == NameSlotMapping::kEverywhere)
    naming = NameSlotMapping::kEverywhere;
  const SharedDirectory shared_by_all{
      .scope = {},
      .named_in = chosen,
      .naming = naming,
      .no_old_versions = {naming == NameSlotMapping::kStriped && shares_work(tables)}};
  if (SlotRow row = tables.slot(chosen); leaves_full_slot(tables, parent, chosen) &&
                                         tables.local().slots().contains(chosen) &&
                                         naming == NameSlotMapping::kAtHome) {
    const uint64_t drawn = Digest().add(chosen.value).add(++row.directories_made).value();
    tables.put(chosen, row);
    chosen = Slot(static_cast<uint16_t>(tables.local().slots().first +
                                        drawn % tables.local().slots().size()));
  }
  const InodeId id = allocate_inode(tables, chosen);
  if (naming != NameSlotMapping::kAtHome) put_mark(tables, id, shared_by_all);
  return id;
}

// Directories spread over all slots, whatever their parent, so that slots can be moved to other
// metadata groups as load asks. Only counters of the parent's slot take part in the choice.
Slot new_directory_slot(Tables& tables, Slot parent) {
  SlotRow row = tables.slot(parent);
  Slot chosen;
  do {
    ++row.directories_made;
    chosen = Slot(
        static_cast<uint16_t>(mix_slot_bits(uint64_t{parent.value} << 36 | row.directories_made)));
  } while (!tables.local().groups().has_inodes(chosen));
  tables.put(parent, row);
  return chosen;
}

Slot slot_of_name(const Tables& tables, InodeId directory, std::string_view name) {
  if (!tables.local().partitioned()) return slot_of(directory);
  tables.store().guard_directory(directory);
  return slot_of_name(directory, tables.unguarded().shared(directory), name);
}

// In a partitioned cluster the metadata group that has the row frees a removed file or tree.
Slot outbox_slot(const Tables& tables, Slot applied_in, InodeId dropped) {
  return tables.local().partitioned() ? slot_of(dropped) : applied_in;
}

// Every group holds all rows below /.users, and would lack those of a tree that was moved there.
Result<> check_place_of_tree(const Tables& tables, std::string_view path) {
  if (!tables.local().partitioned() || path.substr(0, path.find('/', 1)) != kUsersDirectory)
    return {};
  return fail(Code::kUnsupported,
              "a directory cannot be moved to {} in a cluster with several metadata groups; copy "
              "its files instead",
              shown(path));
}

}  // namespace dogfs::metadata
