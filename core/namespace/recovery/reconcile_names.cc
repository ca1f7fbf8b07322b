#include "core/namespace/recovery/reconcile_names.h"

#include <deque>
#include <ranges>
#include <set>

#include "core/namespace/api/path.h"
#include "core/namespace/recovery/reconcile_blocks.h"
#include "core/namespace/recovery/reconcile_inodes.h"
#include "core/namespace/rules/objects/object_invariants.h"
#include "core/namespace/store/access/change_count.h"
#include "core/namespace/store/hidden_names.h"

namespace dogfs::metadata {
namespace {

// The replacement for a lost directory row. Its permissions are unknown, so only the owner enters.
DirectoryRow closed_directory() {
  constexpr uint16_t kOwnerOnly = 0700;
  DirectoryRow row;
  row.attributes.mode = kOwnerOnly;
  return row;
}

class NameReconciler {
 public:
  NameReconciler(UnreconciledRows& rows, const SettingsRow& settings)
      : rows_(rows), tree_(rows.tree), settings_(settings) {}

  std::vector<std::string> run() {
    complete_from_copies();
    truncate_files();
    do {
      walk();
      find_nameless_directories();
      find_nameless_files();
    } while (drop_invalid_object_rows());
    reconcile_inodes(rows_);
    drop_unfinished_files();
    reconcile_outbox();
    return std::move(changes_);
  }

 private:
  using Name = UnreconciledRows::Name;

  auto names_in(InodeId directory) const {
    return std::ranges::subrange(tree_.names.lower_bound({directory, ""}),
                                 tree_.names.lower_bound({InodeId(directory.value + 1), ""}));
  }

  std::string path_of(Name name) const {
    std::string path = fmt::format("/{}", visible_name(name.second));
    for (auto above = entered_by_.find(name.first); above != entered_by_.end();
         above = entered_by_.find(above->second.first))
      path = fmt::format("/{}{}", visible_name(above->second.second), path);
    return shown(path);
  }

  void complete_from_copies() {
    std::set<InodeId> named;
    std::deque<InodeId> needed;
    for (const auto& [name, entry] : tree_.names) {
      needed.push_back(name.first);
      if (entry.kind == EntryKind::kFile) complete_file(entry.file());
      if (entry.kind == EntryKind::kDirectory) named.insert(entry.id);
    }
    std::map<InodeId, Name> copied_names;
    for (const auto& [name, entry] : rows_.copies.names)
      if (entry.kind == EntryKind::kDirectory) copied_names[entry.id] = name;
    needed.insert(needed.end(), named.begin(), named.end());
    for (; !needed.empty(); needed.pop_front()) {
      const InodeId id = needed.front();
      if (const auto copy = rows_.copies.directories.find(id);
          copy != rows_.copies.directories.end())
        tree_.directories.insert(*copy);
      if (!names_in(id).empty()) tree_.directories.try_emplace(id, closed_directory());
      const auto name = copied_names.find(id);
      if (name == copied_names.end() || named.contains(id) || !tree_.directories.at(id).parent)
        continue;
      named.insert(id);
      if (tree_.names.insert(*rows_.copies.names.find(name->second)).second)
        needed.push_back(name->second.first);
    }
  }

  void complete_file(FileHandle file) {
    const auto copy = rows_.copies.files.find(file);
    if (copy != rows_.copies.files.end() && !is_published(file)) tree_.files[file] = copy->second;
  }

  bool is_published(FileHandle file) const {
    const auto row = tree_.files.find(file);
    return row != tree_.files.end() && row->second.state == FileState::kPublished;
  }

  // A truncated file loses its name, so that nobody mistakes it for the complete file.
  void truncate_files() {
    for (auto at = tree_.files.begin(); at != tree_.files.end();) {
      auto& [file, row] = *at;
      const bool cut = truncate_to_intact_blocks(rows_, file, row);
      if (cut) cut_.insert(file);
      if (cut) count_change(settings_.settings, file, row);
      const bool useless = cut && (row.state != FileState::kPublished || !row.segments.empty() ||
                                   !row.pieces.empty());
      at = useless ? tree_.files.erase(at) : std::next(at);
    }
    drop_broken_pieces(rows_, cut_);
  }

  // If an inode has two names, the name in the trash or in a removed tree is dropped.
  void walk() {
    entered_by_.clear();
    entered_.clear();
    named_files_.clear();
    enter(kRootDirectory, {});
    follow_names();
    for (const auto& [id, row] : tree_.directories) {
      if (row.parent || entered_.contains(id) || !is_being_removed(id)) continue;
      enter(id, {});
      follow_names();
    }
  }

  bool is_being_removed(InodeId directory) const { return removed_trees_.contains(directory); }

  void enter(InodeId directory, InodeId parent) {
    entered_.insert(directory);
    tree_.directories.at(directory).parent = parent;
    for (const auto& [name, entry] : names_in(directory))
      entry.removed ? ahead_.push_back(name) : ahead_.push_front(name);
  }

  void follow_names() {
    while (!ahead_.empty()) {
      const Name name = std::move(ahead_.front());
      ahead_.pop_front();
      const DentryRow entry = tree_.names.at(name);
      if (const auto objection = reason_to_reject(entry)) {
        changes_.push_back(fmt::format("{} is removed: {}", path_of(name), *objection));
        tree_.names.erase(name);
      } else if (entry.kind == EntryKind::kFile) {
        named_files_.insert(entry.file());
      } else {
        entered_by_[entry.id] = name;
        enter(entry.id, name.first);
      }
    }
  }

  std::optional<std::string> reason_to_reject(const DentryRow& entry) {
    if (entry.kind == EntryKind::kDirectory) {
      if (entered_.contains(entry.id)) return "the directory has another name";
      if (!tree_.directories.contains(entry.id)) return "the directory is gone";
      return std::nullopt;
    }
    if (named_files_.contains(entry.file())) return "the file has another name";
    if (cut_.erase(entry.file()) > 0)
      return fmt::format("blocks of file {:x} are gone", entry.id.value);
    if (!is_published(entry.file())) return "the file is gone";
    return std::nullopt;
  }

  // Finds first the tops of orphaned trees, and then one directory of each cycle.
  void find_nameless_directories() {
    std::set<InodeId> named;
    for (const auto& [name, entry] : tree_.names)
      if (entry.kind == EntryKind::kDirectory) named.insert(entry.id);
    for (const bool rings : {false, true}) {
      std::vector<InodeId> lost;
      for (const auto& [id, row] : tree_.directories)
        if (!entered_.contains(id) && (rings || !named.contains(id))) lost.push_back(id);
      for (const InodeId id : lost) {
        if (entered_.contains(id)) continue;
        if (names_in(id).empty() && !named.contains(id))
          tree_.directories.erase(id);
        else
          keep_as_found({.kind = EntryKind::kDirectory, .id = id, .home = {}});
      }
    }
  }

  void find_nameless_files() {
    std::vector<FileHandle> lost;
    for (const auto& [file, row] : tree_.files)
      if (row.state == FileState::kPublished && !named_files_.contains(file)) lost.push_back(file);
    std::set<FileHandle> has_links;
    for (const auto& [file, row] : tree_.files)
      if (row.posix.link) has_links.insert(row.posix.link->file);
    for (const FileHandle file : lost) {
      cut_.erase(file);
      const FileRow& row = tree_.files.at(file);
      if (row.length() == 0 && !has_links.contains(file))
        tree_.files.erase(file);
      else
        keep_as_found({.kind = EntryKind::kFile, .id = file.file, .home = file.home});
    }
  }

  void keep_as_found(const DentryRow& entry) {
    const Name name = free_name(lost_and_found(), fmt::format("{:x}", entry.id.value));
    changes_.push_back(fmt::format("{} has lost its name", path_of(name)));
    add_name(name, entry);
  }

  void add_name(const Name& name, const DentryRow& entry) {
    tree_.names[name] = entry;
    ahead_.push_back(name);
    follow_names();
  }

  Name free_name(InodeId directory, std::string name) const {
    while (tree_.names.contains({directory, name})) name += '+';
    return {directory, std::move(name)};
  }

  // Always creates a new directory, because an existing one may be readable by other users.
  InodeId lost_and_found() {
    if (found_in_) return found_in_;
    std::string& counters = rows_.others[key::slot(Slot(0))];
    SlotRow slot = counters.empty() ? SlotRow() : *decode<SlotRow>(counters);
    found_in_ = compose_id<InodeId>(Slot(0), settings_.settings.incarnation, slot.next_inode++);
    counters = encode(slot);
    tree_.directories[found_in_] = closed_directory();
    add_name(free_name(kRootDirectory, std::string(kLostAndFound)),
             {.kind = EntryKind::kDirectory, .id = found_in_, .home = {}});
    return found_in_;
  }

  // Drops versions, their ids and dormant directories that no longer fit each other.
  bool drop_invalid_object_rows() {
    const Tables tables = tables_of(rows_, settings_);
    bool names_dropped = false;
    for (Cursor at = tables.local().tree().seek(""); at.valid(); at.next()) {
      const key::Parsed key = *key::parse(at.key());
      if (key.tag == Tag::kFile || check_object_row(tables, key, at.value())) continue;
      rows_.others.erase(std::string(at.key()));
      if (key.tag == Tag::kDentry) tree_.names.erase({InodeId(key.id), std::string(key.tail)});
      names_dropped = names_dropped || key.tag == Tag::kDentry;
    }
    return names_dropped;
  }

  void drop_unfinished_files() {
    std::set<FileHandle> held;
    for (const auto& [file, row] : tree_.files)
      if (row.holds) held.insert(*row.holds);
    for (auto& [file, row] : tree_.files)
      row.awaits_readers &= row.posix.lingers || held.contains(file);
  }

  // Gives each file or tree that awaits removal exactly one outbox row, in its owning group.
  void reconcile_outbox() {
    std::erase_if(rows_.others, [](const auto& row) {
      const key::Parsed key = *key::parse(row.first);
      return key.tag == Tag::kOutbox && key::outbox_kind_of(key.tail) != OutboxKind::kGarbage;
    });
    const auto add = [this](OutboxKind kind, InodeId id, InodeId home) {
      rows_.others[key::outbox(slot_of(id), kind, id.value)] =
          encode(OutboxRow{.since = LogIndex(1), .home = home});
    };
    for (const auto& [id, row] : tree_.directories)
      if (!row.parent && id != kRootDirectory) add(OutboxKind::kRemoveTree, id, {});
    for (const auto& [file, row] : tree_.files)
      if (row.state == FileState::kDropped && !row.awaits_readers)
        add(OutboxKind::kDropFile, file.file, file.home);
  }

  std::set<InodeId> trees_in_outbox() const {
    std::set<InodeId> trees;
    for (const auto& [bytes, value] : rows_.others) {
      const key::Parsed key = *key::parse(bytes);
      if (key.tag == Tag::kOutbox && key::outbox_kind_of(key.tail) == OutboxKind::kRemoveTree)
        trees.insert(InodeId(key::outbox_id_of(key.tail)));
    }
    return trees;
  }

  UnreconciledRows& rows_;
  UnreconciledRows::Tree& tree_;
  const SettingsRow& settings_;
  const std::set<InodeId> removed_trees_ = trees_in_outbox();
  std::set<FileHandle> cut_;  // truncated files that still have their names
  std::set<InodeId> entered_;
  std::map<InodeId, Name> entered_by_;
  std::set<FileHandle> named_files_;
  std::deque<Name> ahead_;
  InodeId found_in_;
  std::vector<std::string> changes_;
};

}  // namespace

std::vector<std::string> reconcile_names(UnreconciledRows& rows, const SettingsRow& settings) {
  return NameReconciler(rows, settings).run();
}

}  // namespace dogfs::metadata
