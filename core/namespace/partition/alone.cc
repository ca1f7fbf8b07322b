#include "core/namespace/partition/alone.h"

#include <algorithm>
#include <map>
#include <vector>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/partition/credits.h"
#include "core/namespace/partition/row_locks.h"
#include "core/namespace/store/groups/group_credits.h"
#include "core/namespace/store/groups/holding_groups.h"
#include "core/namespace/store/groups/shared_settings.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

// Allows access to the unlocked rows that this group holds, and records how to undo writes.
class SingleGroupGuard final : public UndoLog {
 public:
  SingleGroupGuard(const Tables& tables, bool stale)
      : UndoLog(tables.store()), tables_(tables), slots_(tables.local().slots()), stale_(stale) {}

  void read(const std::string& key) override {
    if (!stale_) require_readable(tables_, key);
    const auto parsed = key::parse(key);
    if (!parsed) return;  // no row has such a key
    const SharedDirectory* shared = mark_of(*parsed);
    if (is_everywhere(*parsed, shared)) return;
    const Slot owner = owning_slot(*parsed, shared);
    if (slots_.contains(owner)) return note_local_key(*parsed, key);
    if (!tables_.unguarded().tree().find(key)) refer(*parsed, owner);
  }

  void read_first(const KeyInterval& keys, SlotRange slots) override {
    const key::Parsed where{
        .id = key::id_of(keys.begin), .tag = key::tag_of(keys.begin), .tail = {}};
    if (!slots_.contains(slots) && !is_everywhere(where, mark_of(where))) {
      if (slots.meets(slots_)) throw_conflict({});
      refer(where, Slot(slots.first));
    }
    at_home_ = true;
    if (stale_ || tables_.unguarded().groups().locks().empty()) return;
    const Cursor first = tables_.unguarded().tree().seek(keys.begin);
    const bool found = first.valid() && first.key() < keys.end;
    require_readable(tables_, keys.begin, found ? std::string(first.key()) + '\0' : keys.end);
  }

  void read_sum(InodeId directory) override {
    read(key::directory(directory));
    if (tables_.unguarded().shared(directory) != nullptr) throw_conflict({});
    if (!stale_) require_sum_readable(tables_, directory);
  }

  void read_facts(FileHandle file) override {
    read(key::file(file));
    if (tables_.unguarded().shared(file)) throw_conflict({});
  }

  void write(const std::string& key, InodeId resized_in) override {
    const key::Parsed parsed = *key::parse(key);
    if (parsed.tag != Tag::kSettings && !is_own(parsed)) throw_conflict({});
    at_home_ = true;
    UndoLog::write(key, resized_in);
  }

  void link(const DentryRow& entry) override {
    const bool is_file = entry.kind == EntryKind::kFile;
    read(is_file ? key::file(entry.file()) : key::directory(entry.id));
    if (is_file ? tables_.unguarded().shared(entry.file()).has_value()
                : tables_.unguarded().shared(entry.id) != nullptr)
      throw_conflict({});
  }

  void count(InodeId directory) override {
    counted_locked_ |= is_sum_locked(tables_, directory);
    if (tables_.unguarded().lends(directory))
      uses_before_.try_emplace(directory, tables_.unguarded().usage().below(directory));
  }

  // Charges all growth to this group's quota shares, even growth that is exempt from quota checks.
  void spend_credits(Tables& tables) const {
    for (const auto& [directory, before] : uses_before_)
      if (!spend_credit(tables, directory,
                        growth_between(before, tables.unguarded().usage().below(directory))))
        throw_conflict({});
  }

  // Runs after the operation, when the new values of the written rows are known.
  void check_writes() const {
    if (counted_locked_) throw_conflict({.locked = true});
    for (const auto& [key, before] : earlier_rows()) {
      if (key::tag_of(key) == Tag::kSettings) {
        require_readable(tables_, key::tunables());
        if (shared_settings_differ(*decode<SettingsRow>(*before.value), tables_.settings()))
          throw_conflict({});
      } else if (!tables_.unguarded().groups().locks().empty()) {
        const auto row = before.value ? *before.value : tables_.unguarded().tree().find(key);
        require_writable(tables_, keys_to_lock(key, row));
      }
    }
  }

 private:
  const SharedDirectory* mark_of(const key::Parsed& key) const {
    return is_name_key(key) ? tables_.unguarded().shared(InodeId(key.id)) : nullptr;
  }

  // Whether no other metadata group holds the row.
  bool is_own(const key::Parsed& key) const {
    const SharedDirectory* shared = mark_of(key);
    if (key.tag == Tag::kShared || is_everywhere(key, shared)) return false;
    if (shared != nullptr && shared->no_old_versions.value && key.tail == kOldVersions)
      return false;
    if (!slots_.contains(owning_slot(key, shared))) return false;
    if (key.tag == Tag::kDirectory) return tables_.unguarded().shared(InodeId(key.id)) == nullptr;
    return key.tag != Tag::kFile || !tables_.unguarded().shared(file_in(key));
  }

  // Notes that the operation used a row of this metadata group. A path that only passes through
  // shared directories here may still be referred to another group.
  void note_local_key(const key::Parsed& parsed, const std::string& key) {
    if (at_home_ || parsed.tag == Tag::kDirectory) return;
    if (parsed.tag == Tag::kDentry)
      own_names_.push_back(key);
    else
      at_home_ = true;
  }

  bool leads_to_shared(const std::string& name) const {
    const auto bytes = tables_.unguarded().tree().find(name);
    return bytes && tables_.unguarded().shared(
                        decode_dentry(*bytes, InodeId(key::id_of(name)))->id) != nullptr;
  }

  [[noreturn]] void refer(const key::Parsed& key, Slot owner) const {
    const auto passes = [this](const std::string& name) { return leads_to_shared(name); };
    if (at_home_ || !std::ranges::all_of(own_names_, passes)) throw_conflict({});
    Elsewhere elsewhere{.slot = owner.value, .directory = {}};
    if (is_name_key(key)) {
      const InodeId directory(key.id);
      const SlotRange names = slots_of_names(directory, tables_.unguarded().shared(directory));
      elsewhere = {owner.value, directory, tables_.unguarded().usage().depth(directory),
                   names.first, names.last};
    }
    throw_conflict({.elsewhere = elsewhere});
  }

  const Tables& tables_;
  const SlotRange slots_;
  const bool stale_;
  bool at_home_ = false;  // the operation has used a row that only this metadata group has
  std::vector<std::string> own_names_;
  bool counted_locked_ = false;
  std::map<InodeId, Use> uses_before_;  // initial usage of directories with a shared quota
};

}  // namespace

std::optional<Conflict> write_alone(Tables& tables, const std::function<void()>& work,
                                    const std::function<bool(const UndoLog&)>& may_stay) {
  SingleGroupGuard guard(tables, false);
  auto conflict = catch_conflict([&] {
    if (!tables.unguarded().groups().locks().empty()) require_readable(tables, key::settings());
    work();
    guard.spend_credits(tables);
    guard.check_writes();
    if (may_stay && !may_stay(guard)) throw_conflict({});
  });
  tables.store().set_guard(nullptr);
  if (conflict) tables.store().install(guard.take_undo_log());
  return conflict;
}

std::optional<Conflict> read_in_single_group(const Tables& tables,
                                             const std::function<void()>& work, bool stale) {
  const SingleGroupGuard guard(tables, stale);
  return catch_conflict(work);
}

}  // namespace dogfs::metadata
