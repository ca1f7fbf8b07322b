// The part of Tables that only a partitioned cluster uses.

#include <map>
#include <set>
#include <utility>

#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/pack_path.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/users_directory.h"
#include "core/namespace/store/groups/cut_blocks.h"
#include "core/namespace/store/groups/holders.h"
#include "core/namespace/store/groups/packing.h"
#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/tables.h"
#include "core/namespace/store/trash_names.h"

namespace dogfs::metadata {
namespace {

// A split cannot cut a slot. So once a slot has this many inodes, new directories may go to other
// slots.
constexpr uint64_t kInodesOfFullSlot = 1 << 16;
constexpr uint64_t kEntriesOfLargeTree = 256;

template <class Row>
Row unpacked(std::string_view bytes) {
  auto row = unpack<Row>(bytes);
  CHECK(row.has_value(), "{}", row.error());
  return *std::move(row);
}

template <class Mark>
std::optional<std::string> packed(const std::optional<Mark>& mark) {
  return mark ? std::optional(pack(*mark)) : std::nullopt;
}

Naming naming_at_top(std::string_view name, bool shares_work) {
  if (name == kTrashName && shares_work) return Naming::kStamped;
  if (name == kPacksDirectory.substr(1)) return Naming::kNumbered;
  if (name == kUsersDirectory.substr(1)) return Naming::kEverywhere;
  return may_be_bucket(name) ? Naming::kStriped : Naming::kAtHome;
}

// A transaction notes its cuts only in its view, so each group finds them again in the written
// rows. From kAgingVersion on, the transaction has counted the blocks of other groups itself.
void note_installed_cuts(Tables& tables, const RowWrite& write) {
  if (key::tag_of(write.key) != Tag::kFile || !write.value || !peek_changed(*write.value)) return;
  const FileHandle file = file_in(*key::parse(write.key));
  const bool with_foreign =
      tables.owns(file.file) && tables.settings().settings.cluster_version < kAgingVersion;
  for (const BlockId block :
       cut_blocks(tables.rows(), *decode<FileRow>(*write.value), with_foreign))
    tables.note_cut(block, file);
}

}  // namespace

Tables Tables::view_over(const Tables& own, uint64_t clock) {
  Tables view;
  view.own_ = &own;
  view.count_reads(own.rows_.read_counter());
  view.group_ = own.group_;
  SettingsRow settings = own.settings_;
  settings.trash_clock = clock;
  view.put(settings);
  return view;
}

const SharedDirectory* Tables::shared(InodeId directory) const {
  const auto found = shared_directories_.find(directory);
  return found == shared_directories_.end() ? nullptr : &found->second;
}

std::optional<SharedFile> Tables::shared(FileHandle file) const {
  const auto bytes = shared_files_ > 0 ? rows_.find(key::shared(file)) : std::nullopt;
  return bytes ? std::optional(unpacked<SharedFile>(*bytes)) : std::nullopt;
}

uint64_t Tables::trash_seconds() const {
  if (guard_ != nullptr && !local().locks_.empty()) guard_->read(key::tunables());
  return settings_.settings.trash_seconds;
}

Marks Tables::marks() const {
  return {[this](InodeId directory) {
            const SharedDirectory* mark = shared(directory);
            return mark != nullptr ? std::optional(*mark) : std::nullopt;
          },
          [this](FileHandle file) { return shared(file); }};
}

Slot Tables::slot_of_name(InodeId directory, std::string_view name) const {
  if (!partitioned()) return slot_of(directory);
  guard_directory(directory);
  return metadata::slot_of_name(directory, shared(directory), name);
}

bool Tables::counts_name(InodeId directory, std::string_view name) const {
  if (counts_all()) return true;
  return group_.slots.contains(metadata::slot_of_name(directory, shared(directory), name));
}

bool Tables::counts_row(const key::Parsed& key) const {
  if (counts_all() || (key.tag != Tag::kFile && key.tag != Tag::kDirectory)) return true;
  return group_.slots.contains(owning_slot(key, nullptr));
}

bool Tables::counts_name_of(InodeId directory) const {
  const SharedDirectory* mark = counts_all() ? nullptr : shared(directory);
  return mark == nullptr || group_.slots.contains(mark->named_in);
}

uint32_t Tables::depth(InodeId directory) const {
  uint32_t levels = 0;
  for (auto at = directories_.find(directory);
       at != directories_.end() && at->second.parent && levels < limits::kPathDepthMax;
       at = directories_.find(at->second.parent))
    ++levels;
  return levels;
}

std::optional<DecisionRow> Tables::decision(const TransactionId& transaction) const {
  const auto bytes = rows_.find(key::decision(transaction));
  return bytes ? std::optional(unpacked<DecisionRow>(*bytes)) : std::nullopt;
}

// A split may share a directory that has left the slot of its name, and then its removal needs all
// groups. So only a directory whose siblings are large leaves. Stripes are spread already.
bool Tables::leaves_full_slot(InodeId parent, Slot full) const {
  if (slot(full).next_inode <= kInodesOfFullSlot) return false;
  if (settings_.settings.cluster_version < kAgingVersion || !has_inodes(full, kInodesOfFullSlot))
    return true;
  const uint64_t siblings = subdirectories(parent);
  return full == slot_of(parent) && siblings > 0 &&
         local().own_use(parent).entries / siblings >= kEntriesOfLargeTree;
}

// Directories get the slots that a partitioned cluster would give them, so that a split finds whole
// subtrees and shares few directories.
Slot Tables::slot_before_split(InodeId parent, std::string_view name) {
  if (settings_.settings.cluster_version >= kLocalGroupsVersion && parent != kRootDirectory) {
    const bool in_top = this->parent(parent) == kRootDirectory;
    const Slot chosen = in_top ? stripe_slot({}, parent, name) : slot_of(parent);
    if (!leaves_full_slot(parent, chosen)) return chosen;
  }
  return new_directory_slot(slot_of(parent));
}

InodeId Tables::new_directory(InodeId parent, std::string_view name) {
  if (!partitioned()) return new_inode(slot_before_split(parent, name));
  Slot chosen = slot_of_name(parent, name);
  const SharedDirectory* above = shared(parent);
  Naming naming = parent == kRootDirectory ? naming_at_top(name, shares_work()) : Naming::kAtHome;
  if (above != nullptr && above->naming == Naming::kEverywhere) naming = Naming::kEverywhere;
  const SharedDirectory shared_by_all{
      .scope = {},
      .named_in = chosen,
      .naming = naming,
      .no_old_versions = {naming == Naming::kStriped && shares_work()}};
  if (SlotRow row = slot(chosen); leaves_full_slot(parent, chosen) &&
                                  group_.slots.contains(chosen) && naming == Naming::kAtHome) {
    const uint64_t drawn = Digest().add(chosen.value).add(++row.directories_made).value();
    put(chosen, row);
    chosen = Slot(static_cast<uint16_t>(group_.slots.first + drawn % group_.slots.size()));
  }
  const InodeId id = new_inode(chosen);
  if (naming != Naming::kAtHome) mark(id, shared_by_all);
  return id;
}

// Every group holds all rows below /.users, and would lack those of a tree that was moved there.
Result<> Tables::check_place_of_tree(std::string_view path) const {
  if (!partitioned() || path.substr(0, path.find('/', 1)) != kUsersDirectory) return {};
  return fail(Code::kUnsupported,
              "a directory cannot be moved to {} in a cluster with several metadata groups; copy "
              "its files instead",
              shown(path));
}

// In a partitioned cluster the group that has the row takes a file or a tree apart.
Slot Tables::outbox_slot(Slot applied_in, InodeId dropped) const {
  return partitioned() ? slot_of(dropped) : applied_in;
}

// A partitioned cluster always says yes, because the sum over all groups would cost a transaction.
bool Tables::any_lock() const { return partitioned() || use(kRootDirectory).locked > 0; }

// One group takes any number of blocks at once, because released gateways know no steps.
bool Tables::bounds_object_copies() const {
  return partitioned() && settings_.settings.cluster_version >= kLocalGroupsVersion;
}

// Each group has a few packs, whose numbers give its first slot.
bool Tables::keeps_pack(std::string_view path) const {
  return slot_of_pack(path).value == group_.slots.first;
}

// The group that owns the directory holds its name, too. Each group works on a stamped directory.
std::optional<InodeId> Tables::own_top_directory(std::string_view name) const {
  const auto row = local().rows().find(key::dentry(kRootDirectory, name));
  const auto entry =
      row ? decode_dentry(*row, kRootDirectory) : DentryRow{.kind = EntryKind::kFile};
  if (entry->kind != EntryKind::kDirectory) return std::nullopt;
  const SharedDirectory* mark = local().shared(entry->id);
  const bool stamped = mark != nullptr && mark->naming == Naming::kStamped;
  return stamped || group_.slots.contains(slot_of(entry->id)) ? std::optional(entry->id)
                                                              : std::nullopt;
}

bool Tables::shares_work() const {
  return partitioned() && settings_.settings.cluster_version >= kLocalGroupsVersion;
}

std::optional<Tables::Entry> Tables::first_held_entry(InodeId directory,
                                                      std::string_view from) const {
  return local().entry_among(
      directory, {key::dentry(directory, from), key::all_of(directory.value, Tag::kDentry).end});
}

std::optional<Tables::Entry> Tables::first_own_entry(InodeId directory,
                                                     std::string_view from) const {
  if (!slots_of_names(directory, local().shared(directory)).meets(group_.slots))
    return std::nullopt;
  auto entry = first_held_entry(directory, from);
  while (entry && !local().counts_name(directory, entry->name))
    entry = first_held_entry(directory, entry->name + '\0');
  return entry;
}

// Sessions, locks and the rows that each group has for itself are in no answer and in no export.
void Tables::note_change(const std::string& key, Tag tag) {
  if (tag != Tag::kSession && tag != Tag::kLock && tag != Tag::kDecision && tag != Tag::kGroup &&
      tag != Tag::kSettings && tag != Tag::kNode && tag != Tag::kSlot && tag != Tag::kCredit &&
      tag != Tag::kOldRow)
    journal_.note(key);
}

void Tables::mark_again(InodeId directory, const SharedDirectory& shared) {
  put(directory, *this->directory(directory));
  mark(directory, shared);
}

void Tables::put(const GroupRow& row) { write(key::group(row.slots.group()), pack(row)); }

void Tables::mark(InodeId directory, const std::optional<SharedDirectory>& shared) {
  put_row(key::shared(directory), packed(shared));
}

void Tables::mark(FileHandle file, const std::optional<SharedFile>& shared) {
  put_row(key::shared(file), packed(shared));
}

void Tables::put_row(const std::string& key, const std::optional<std::string>& value) {
  if (value) return write(key, *value);
  if (!rows_.find(key)) return;
  erase(key);
  if (key::tag_of(key) == Tag::kDirectory) directories_.erase(InodeId(key::id_of(key)));
}

void Tables::account_group_row(const key::Parsed& parsed, std::string_view value, int sign) {
  const auto note = [sign](auto& all, const auto& id, const auto& read) {
    sign > 0 ? void(all.insert_or_assign(id, read())) : void(all.erase(id));
  };
  if (parsed.tag == Tag::kGroup) {
    if (sign > 0) group_ = unpacked<GroupRow>(value);
  } else if (parsed.tag == Tag::kLock) {
    note(locks_, key::transaction_of(parsed.tail), [&] { return unpacked<LockRow>(value); });
  } else if (parsed.tag == Tag::kDecision) {
    const TransactionId id = key::transaction_of(parsed.tail);
    sign > 0 ? void(decisions_.insert(id)) : void(decisions_.erase(id));
  } else if (parsed.tail.empty()) {
    note(shared_directories_, InodeId(parsed.id), [&] { return unpacked<SharedDirectory>(value); });
  } else {
    sign > 0 ? ++shared_files_ : --shared_files_;
  }
}

// --- Rows of a view ---

// Loading the row of a pin must not count the pin: load_facts() brings a file's pins.
void Tables::load(const std::string& key, std::string_view value) {
  RowGuard* const guard = std::exchange(guard_, nullptr);
  write(key, value);
  if (key::tag_of(key) == Tag::kFile && peek_pin(value))
    pins_.erase(pins_.find(*decode<FileRow>(value)->holds));
  guard_ = guard;
}

void Tables::load_use(InodeId directory, const Use& use) {
  const auto known = directories_.find(directory);
  if (known == directories_.end()) return;
  for (const auto member : kUseMembers) known->second.below.*member += use.*member;
}

void Tables::load_facts(FileHandle file, uint32_t pins, InodeId unsealed_in) {
  for (uint32_t i = 0; i < pins; ++i) pins_.insert(file);
  if (unsealed_in) unsealed_.try_emplace(file, unsealed_in);
}

void Tables::load_retentions(const Retentions& retentions, size_t most) {
  for (auto at = retentions.begin(); at != retentions.end() && most > 0; ++at, --most)
    retentions_.insert(*at);
}

// --- Many rows at once ---

// Sums do not depend on the order of the writes: a directory whose name changes is detached from
// its parent while the rows change, and brings its whole sum when it is attached again.
class Tables::Installation {
 public:
  Installation(Tables& tables, const std::vector<RowWrite>& writes)
      : tables_(tables), writes_(writes) {
    for (const RowWrite& write : writes) {
      note_foreign_name(write);
      if (key::tag_of(write.key) != Tag::kDentry) continue;
      if (const auto old = tables_.rows_.find(write.key)) note(write.key, *old, old_names_);
      if (write.value) note(write.key, *write.value, new_names_);
    }
  }

  void run() {
    for (const auto& name : new_names_) tie(name, InodeId());
    for (const auto& name : old_names_) tie(name, name.directory);
    count_resized(-1);
    for (const auto& name : old_names_) {
      tables_.count_entry(name.directory, name.name, name.entry, -1);
      tie(name, InodeId());
    }
    for (const RowWrite& write : writes_) write_row(write);
    for (const auto& name : new_names_) tie(name, InodeId());
    for (const auto& name : new_names_) {
      tables_.count_entry(name.directory, name.name, name.entry, 1);
      tie(name, name.directory);
    }
    count_resized(1);
    for (const auto& name : old_names_)
      if (name.entry.kind == EntryKind::kDirectory)
        if (const auto row = tables_.directory(name.entry.id)) tie(name, row->parent);
  }

 private:
  struct Name {
    InodeId directory;
    std::string_view name;
    DentryRow entry;
  };

  void note(const std::string& key, std::string_view value, std::vector<Name>& names) {
    const key::Parsed parsed = *key::parse(key);
    names.push_back({InodeId(parsed.id), parsed.tail, *decode_dentry(value, InodeId(parsed.id))});
    renamed_.insert(names.back().entry.id);
  }

  // A name in another group shows only in the file's mark, which the writes may add or remove.
  void note_foreign_name(const RowWrite& write) {
    if (!write.resized_in && key::tag_of(write.key) != Tag::kShared) return;
    const key::Parsed parsed = *key::parse(write.key);
    if (!is_file_key(parsed)) return;
    const FileHandle file = file_in(parsed);
    const auto mark = parsed.tag == Tag::kShared && write.value
                          ? std::optional(unpacked<SharedFile>(*write.value))
                          : tables_.shared(file);
    if (mark && !tables_.group_.slots.contains(mark->named_in)) named_elsewhere_.insert(file);
  }

  void tie(const Name& name, InodeId parent) {
    if (name.entry.kind != EntryKind::kDirectory) return;
    const auto known = tables_.directories_.find(name.entry.id);
    if (known != tables_.directories_.end()) known->second.parent = parent;
  }

  void count_resized(int sign) {
    for (const RowWrite& write : writes_) {
      if (!write.resized_in) continue;
      const FileHandle file = file_in(*key::parse(write.key));
      if (renamed_.contains(file.file) || named_elsewhere_.contains(file)) continue;
      tables_.count_named(write.resized_in,
                          {.kind = EntryKind::kFile, .id = file.file, .home = file.home}, sign);
    }
  }

  void write_row(const RowWrite& write) {
    const InodeId id(key::id_of(write.key));
    if (key::tag_of(write.key) != Tag::kDirectory || !write.value)
      return tables_.put_row(write.key, write.value);
    if (!renamed_.contains(id)) return tables_.put(id, *decode<DirectoryRow>(*write.value));
    tables_.write(write.key, *write.value);
    tables_.directories_.at(id).parent = InodeId();
  }

  Tables& tables_;
  const std::vector<RowWrite>& writes_;
  std::vector<Name> old_names_;
  std::vector<Name> new_names_;
  std::set<InodeId> renamed_;             // files and directories in old_names_ or new_names_
  std::set<FileHandle> named_elsewhere_;  // before the writes or after them
};

void Tables::install(const std::vector<RowWrite>& writes) {
  Installation(*this, writes).run();
  for (const RowWrite& write : writes) {
    note_installed_cuts(*this, write);
    const SharedDirectory* mark = shared(InodeId(key::id_of(write.key)));
    const bool of_root = InodeId(key::id_of(write.key)) == kRootDirectory;
    const bool of_users = key::tag_of(write.key) == Tag::kFile &&
                          shared(file_in(*key::parse(write.key))).value_or(SharedFile()).everywhere;
    if (of_root || of_users || (mark != nullptr && mark->naming == Naming::kEverywhere))
      ++user_changes_;
  }
}

}  // namespace dogfs::metadata
