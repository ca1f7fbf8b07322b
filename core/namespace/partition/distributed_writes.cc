#include "core/namespace/partition/distributed_writes.h"

#include <algorithm>
#include <map>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/partition/credits.h"
#include "core/namespace/partition/row_locks.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/access/id_allocation.h"
#include "core/namespace/store/groups/holding_groups.h"
#include "core/namespace/store/groups/packing.h"
#include "core/namespace/store/groups/shared_marks.h"
#include "core/namespace/store/groups/shared_settings.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

struct Name {
  InodeId directory;
  std::string name;
};

// Updates the marks of shared directories and files for the names that the operation changed.
class SharedMarkUpdater {
 public:
  explicit SharedMarkUpdater(JointView& view) : view_(view), tables_(view.tables()) {}

  void run() {
    for (const auto& [key, before] : std::map(view_.previous_values())) note_change(key, before);
    for (const auto& [file, name] : files_) mark_file(file, name);
    for (const auto& [directory, name] : directories_) mark_directory(directory, name);
    for (const InodeId directory : gone_) put_mark(tables_, directory, std::nullopt);
    for (const auto& [directory, name] : directories_)
      if (name.name == kOldVersions) note_old_versions(name.directory);
  }

 private:
  void note_change(const std::string& key, const RowWrite& before) {
    const key::Parsed parsed = *key::parse(key);
    const InodeId id(parsed.id);
    const auto now = tables_.unguarded().tree().find(key);
    if (parsed.tag == Tag::kDirectory && !now && tables_.unguarded().shared(id) != nullptr)
      gone_.push_back(id);
    if (parsed.tag != Tag::kDentry) return;
    if (before.value) {
      const DentryRow old = *decode_dentry(*before.value, id);
      if (old.kind == EntryKind::kFile) files_.try_emplace(old.file());
    }
    if (!now) return;
    const DentryRow entry = *decode_dentry(*now, id);
    Name name{id, std::string(parsed.tail)};
    if (entry.kind == EntryKind::kFile)
      files_[entry.file()] = std::move(name);
    else
      directories_[entry.id] = std::move(name);
  }

  Slot slot_of(const Name& name) const { return slot_of_name(tables_, name.directory, name.name); }

  bool names_everywhere(InodeId directory) const {
    const SharedDirectory* shared = tables_.unguarded().shared(directory);
    return shared != nullptr && shared->naming == NameSlotMapping::kEverywhere;
  }

  void note_old_versions(InodeId bucket) {
    if (tables_.unguarded().shared(bucket) == nullptr) return;
    SharedDirectory mark = *tables_.unguarded().shared(bucket);
    mark.no_old_versions = {false};
    share(bucket, mark);
  }

  void mark_file(FileHandle file, const std::optional<Name>& name) {
    std::optional<SharedFile> wanted;
    if (name) {
      const SharedFile mark{name->directory, slot_of(*name), names_everywhere(name->directory)};
      if (mark.everywhere || !view_.sources().same_group(mark.named_in, dogfs::slot_of(file.file)))
        wanted = mark;
    }
    if (wanted == tables_.unguarded().shared(file)) return;
    view_.touch(key::file(file));
    put_mark(tables_, file, wanted);
  }

  void mark_directory(InodeId directory, const Name& name) {
    const Slot named_in = slot_of(name);
    const SharedDirectory* known = tables_.unguarded().shared(directory);
    if (known == nullptr && view_.sources().same_group(named_in, dogfs::slot_of(directory))) return;
    const SharedDirectory* above = tables_.unguarded().shared(name.directory);
    const bool fits = known != nullptr && known->scope.contains(named_in) && above != nullptr &&
                      above->scope.contains(known->scope);
    SharedDirectory mark = known != nullptr ? *known : SharedDirectory();
    mark.named_in = named_in;
    if (!fits) mark.scope = SlotRange();
    share(directory, mark);
    if (!fits) share_with_all(name.directory);
  }

  void share(InodeId directory, const SharedDirectory& mark) {
    const SharedDirectory* known = tables_.unguarded().shared(directory);
    if (known != nullptr && *known == mark) return;
    view_.touch(key::directory(directory));
    put_mark(tables_, directory, mark);
  }

  // Copies the directory and its ancestors to all groups, as each group needs its rows' ancestors.
  void share_with_all(InodeId directory) {
    for (; directory; directory = tables_.parent(directory)) {
      const SharedDirectory* known = tables_.unguarded().shared(directory);
      if (known != nullptr && known->scope.all()) return;
      SharedDirectory mark = known != nullptr ? *known : SharedDirectory();
      mark.scope = SlotRange();
      if (const auto name = name_of(directory)) {
        mark.named_in = slot_of(*name);
        view_.touch(key::dentry(name->directory, name->name));
      }
      share(directory, mark);
    }
  }

  // Finds the name of a directory. The operation has nearly always loaded that name already, and
  // then no scan of other metadata groups is needed.
  std::optional<Name> name_of(InodeId directory) {
    const InodeId parent = tables_.parent(directory);
    if (!parent) return std::nullopt;
    const auto leads_there = [&](const DentryRow& entry) {
      return entry.kind == EntryKind::kDirectory && entry.id == directory;
    };
    const KeyInterval names = key::all_of(parent.value, Tag::kDentry);
    for (Cursor at = tables_.unguarded().tree().seek(names.begin);
         at.valid() && at.key() < names.end; at.next())
      if (leads_there(*decode_dentry(at.value(), parent)))
        return Name{parent, std::string(at.key().substr(names.begin.size()))};
    for (auto at = tables_.first_entry(parent, ""); at;
         at = tables_.first_entry(parent, at->name + '\0'))
      if (leads_there(at->dentry)) return Name{parent, at->name};
    return std::nullopt;
  }

  JointView& view_;
  Tables& tables_;
  std::map<FileHandle, std::optional<Name>> files_;
  std::map<InodeId, Name> directories_;
  std::vector<InodeId> gone_;
};

class WriteDistributor {
 public:
  explicit WriteDistributor(JointView& view)
      : view_(view), tables_(view.tables()), sources_(view.sources()) {}

  DistributedWrites run() && {
    const SharingMarks before{
        [this](InodeId id) { return previous_mark<SharedDirectory>(key::shared(id)); },
        [this](FileHandle id) { return previous_mark<SharedFile>(key::shared(id)); }};
    const SharingMarks after = tables_.unguarded().marks();
    for (const auto& [key, former] : view_.previous_values()) {
      const key::Parsed parsed = *key::parse(key);
      const auto now = tables_.unguarded().tree().find(key);
      Change change{.former = former, .now = now};
      if (former.value) change.before = holders_of(parsed, *former.value, before);
      if (now) change.after = holders_of(parsed, *now, after);
      if (parsed.tag == Tag::kSettings)
        add_settings(change);
      else
        add(change);
    }
    if (shares_work(sources_.own())) lock_intents();
    if (!wants_.empty()) throw_conflict({.wants = std::move(wants_)});
    check_own_locks();
    for (auto& [group, outcome] : outcomes_) out_.others.push_back(std::move(outcome));
    return std::move(out_);
  }

 private:
  struct Change {
    const RowWrite& former;
    std::optional<std::string_view> now;
    std::optional<HoldingGroups> before;
    std::optional<HoldingGroups> after;
  };

  template <class Mark>
  std::optional<Mark> previous_mark(const std::string& key) const {
    const auto written = view_.previous_values().find(key);
    std::optional<std::string_view> bytes = tables_.unguarded().tree().find(key);
    if (written != view_.previous_values().end()) bytes = written->second.value;
    return bytes ? std::optional(*unpack<Mark>(*bytes)) : std::nullopt;
  }

  static std::optional<RowWrite> write_for(const Change& change, SlotRange group) {
    RowWrite write{change.former.key, std::nullopt, change.former.resized_in};
    if (change.after && change.after->include(group)) write.value = std::string(*change.now);
    if (write.value || (change.before && change.before->include(group))) return write;
    return std::nullopt;
  }

  void add(const Change& change) {
    if (auto write = write_for(change, sources_.own().local().slots()))
      out_.own.push_back(*std::move(write));
    std::map<GroupId, const RowSources::Participant*> participants;
    std::vector<SlotRange> unknown;
    for (const auto& holders : {change.before, change.after}) {
      if (!holders) continue;
      for (const SlotRange slots :
           {SlotRange::of(holders->owner), holders->copies.value_or(SlotRange::of(holders->owner))})
        for (const auto* participant : sources_.participants_overlapping(slots, unknown))
          participants[participant->slots.group()] = participant;
    }
    const auto locks = locks_of(change);
    for (const SlotRange& slots : unknown)
      for (const KeyInterval& keys : locks)
        wants_.push_back({slots, WantedLock::Kind::kWrite, keys});
    for (const auto& [group, participant] : participants) add_for(change, locks, *participant);
  }

  // Each metadata group that gets writes is told which usage totals change, and hides only those
  // from its readers.
  void lock_intents() {
    std::map<uint16_t, SlotRange> asked;
    for (const WantedLock& want : wants_) asked.emplace(want.slots.first, want.slots);
    for (const auto& [group, outcome] : outcomes_) {
      const RowSources::Participant& participant =
          *sources_.participant_of(Slot(static_cast<uint16_t>(group.value)));
      const auto is_locked = [&](InodeId directory) {
        participant.used.push_back(KeyInterval::of(key::intent(directory)));
        return participant.claim.shared.around(key::intent(directory)) != nullptr;
      };
      if (!is_locked({}) || !std::ranges::all_of(changed_sums(), is_locked))
        asked.emplace(participant.slots.first, participant.slots);
    }
    for (const auto& [first, slots] : asked) {
      wants_.push_back(intent_lock_of(slots, {}));
      for (const InodeId directory : changed_sums())
        wants_.push_back(intent_lock_of(slots, directory));
    }
  }

  // The existing directories whose usage changes. No reader knows a new directory's tentative id.
  std::vector<InodeId> changed_sums() const {
    std::vector<InodeId> directories;
    for (const InodeId directory : view_.counted())
      if (!view_.is_fresh({directory.value, Tag::kDirectory, {}})) directories.push_back(directory);
    return directories;
  }

  // A retry may allocate a later id in the coordinator's group, so all later ids of the slot are
  // locked together with a new id.
  std::vector<KeyInterval> locks_of(const Change& change) const {
    const key::Parsed key = *key::parse(change.former.key);
    if (key.tag == Tag::kSettings) return locks_of_settings();
    const auto is_given_here = [&](InodeId id) {
      return view_.is_fresh({id.value, Tag::kDirectory, {}}) &&
             sources_.own().local().slots().contains(slot_of(id));
    };
    const InodeId id(key.id);
    const bool by_directory = key.tag != Tag::kReferrer && is_given_here(id);
    if (!by_directory && is_new_in_trash(key, change))
      return {key::all_of(key.id, Tag::kDentry, key.tail.substr(0, key.tail.find('-') + 1))};
    if (!by_directory && !(is_file_key(key) && is_given_here(key::file_of(key.tail))))
      return keys_to_lock(change.former.key, change.now ? change.now : change.former.value);
    if (by_directory) return {{keys_of(id), keys_of(last_like(id))}};
    const FileHandle file = file_in(key);
    return {{key::file(file), key::file({file.home, last_like(file.file)})}};
  }

  // Locking the settings row blocks all writes, so most changes lock a separate key instead.
  std::vector<KeyInterval> locks_of_settings() const {
    const SettingsRow& before = sources_.own().settings();
    const KeyInterval row = KeyInterval::of(key::settings());
    // The upgrade to kAgingVersion locks both keys, or the next change could overtake its outcome.
    if (tables_.settings().settings.cluster_version < kAgingVersion) return {row};
    const KeyInterval tunables = KeyInterval::of(key::tunables());
    if (rule_settings_differ(before, tables_.settings())) return {row, tunables};
    return {tunables};
  }

  // Whether this is a new trash entry. Its full name is still open, so its time prefix is locked.
  bool is_new_in_trash(const key::Parsed& key, const Change& change) const {
    const SharedDirectory* mark =
        key.tag == Tag::kDentry ? tables_.unguarded().shared(InodeId(key.id)) : nullptr;
    return mark != nullptr && mark->naming == NameSlotMapping::kStamped && !change.former.value;
  }

  // The prefix of all keys with this id.
  static std::string keys_of(InodeId id) { return key::directory(id).substr(0, sizeof(id.value)); }

  static InodeId last_like(InodeId id) {
    return InodeId(id.value | ((uint64_t{1} << (kIncarnationBits + kCounterBits)) - 1));
  }

  void add_for(const Change& change, const std::vector<KeyInterval>& locks,
               const RowSources::Participant& participant) {
    for (const KeyInterval& keys : locks) {
      const KeyInterval* locked = participant.claim.exclusive.around(keys.begin);
      if (locked == nullptr || locked->end < keys.end)
        wants_.push_back({participant.slots, WantedLock::Kind::kWrite, keys});
    }
    CommittedWrites& outcome = outcomes_[participant.slots.group()];
    outcome.group = participant.slots.group();
    outcome.since = participant.since;
    outcome.writes.push_back(*write_for(change, participant.slots));
  }

  // The view may have a participant's trash clock, which must not enter this group's settings.
  void add_settings(const Change& change) {
    require_readable(sources_.own(), key::tunables());
    const SettingsRow before = *decode<SettingsRow>(*change.former.value);
    SettingsRow now = tables_.settings();
    if (now.trash_clock == before.trash_clock)
      now.trash_clock = sources_.own().settings().trash_clock;
    const std::string own = encode(now);
    if (!shared_settings_differ(before, now))
      return out_.own.push_back({change.former.key, own, {}});
    Change shared = change;
    shared.now = own;
    add(shared);
  }

  void check_own_locks() const {
    const Tables& own = sources_.own();
    if (own.unguarded().groups().locks().empty()) return;
    const auto is_summed = [&own](InodeId directory) { return is_sum_locked(own, directory); };
    const auto has_sums = [](const auto& lock) { return !lock.second.claim.sums.empty(); };
    const bool changes_locked_sum =
        shares_work(own) ? std::ranges::any_of(view_.counted(), is_summed)
                         : std::ranges::any_of(own.unguarded().groups().locks(), has_sums);
    if (changes_locked_sum && !out_.own.empty()) throw_conflict({.locked = true});
    for (const RowWrite& write : out_.own) {
      const auto row = write.value ? *write.value : own.unguarded().tree().find(write.key);
      require_writable(own, keys_to_lock(write.key, row));
    }
  }

  JointView& view_;
  Tables& tables_;
  const RowSources& sources_;
  DistributedWrites out_;
  std::map<GroupId, CommittedWrites> outcomes_;
  std::vector<WantedLock> wants_;
};

}  // namespace

DistributedWrites distribute_writes(JointView& view) {
  settle_credits(view);
  SharedMarkUpdater(view).run();
  return WriteDistributor(view).run();
}

}  // namespace dogfs::metadata
