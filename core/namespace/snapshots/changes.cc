#include "core/namespace/snapshots/changes.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/pack_path.h"
#include "core/namespace/api/path.h"
#include "core/namespace/partition/conflict.h"
#include "core/namespace/rules/objects/native.h"
#include "core/namespace/rules/snapshots/records.h"
#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

std::string path_of_change(const std::string& directory, std::string_view name) {
  return fmt::format("{}/{}", directory == "/" ? "" : directory, name);
}

class ChangeFinder {
 public:
  ChangeFinder(SnapshotView& view, const SnapshotChangesQuery& query, InodeId top, RowBudget budget)
      : source_(view.source()),
        own_(source_.own()),
        query_(query),
        from_(view.snapshot()),
        top_(top),
        budget_(budget),
        paths_{{top, query.path}} {}

  SnapshotChanges page() && {
    std::string key = query_.files.empty() ? scan_old_rows() : scan_names();
    if (!source_.wants().empty()) throw_conflict({});
    const SlotRange slots = own_.local().slots();
    const SlotRange searched =
        query_.files.empty() ? SlotRange() : slots_of_names(top_, source_.mark(from_, top_));
    if (!key.empty())
      out_.next = {slots.first, std::move(key)};
    else if (slots.last < searched.last)
      out_.next = {std::max<uint32_t>(slots.last + 1, searched.first)};
    return std::move(out_);
  }

 private:
  bool is_full() const {
    return !budget_.left() || out_.changes.size() == limits::kListPageMax ||
           bytes_ >= limits::kListedBytesMax;
  }

  // Both scans return the key that the next page begins with; empty at the end of the group.
  std::string scan_old_rows() {
    const KeyInterval all = key::all_old_rows();
    std::string compared;
    for (Cursor at = own_.unguarded().tree().seek(std::max(all.begin, query_.position.key));
         at.valid() && at.key() < all.end; at.next()) {
      const SnapshotNumber number = key::old_row_snapshot_number(at.key());
      if (number >= from_ && number < query_.until) {
        const std::string key = key::old_key_of(at.key()).key;
        if (std::exchange(compared, key) != key) compare(key);
      }
      if (is_full()) return std::string(at.key()) + '\0';
    }
    return {};
  }

  std::string scan_names() {
    KeyInterval names = key::all_of(top_.value, Tag::kDentry);
    if (query_.position.key.starts_with(names.begin)) names.begin = query_.position.key;
    for (SnapshotNameCursor at(own_, from_, names, source_.mark(from_, top_)); at.valid();
         at.next()) {
      if (!at.value().empty() &&
          std::ranges::binary_search(query_.files, decode_dentry(at.value(), top_)->id.value))
        add(top_, key::parse(at.key())->tail, {{}, NameKind::kFile, NameKind::kFile, true});
      if (is_full()) return at.key() + '\0';
    }
    return {};
  }

  void compare(const std::string& key) {
    const key::Parsed parsed = *key::parse(key);
    const InodeId id(parsed.id);
    if (parsed.tag != Tag::kDentry && parsed.tag != Tag::kFile && parsed.tag != Tag::kDirectory)
      return;
    if (own_.local().partitioned() &&
        !own_.local().owns_slot(last_owner(own_.unguarded().tree(), parsed)))
      return;
    const OldRow before = row_at(own_.unguarded(), from_, key);
    const OldRow after = row_at(own_.unguarded(), query_.until, key);
    if (before == after) return;
    if (parsed.tag == Tag::kDentry) {
      add(id, parsed.tail, {{}, kind_of(parsed, before), kind_of(parsed, after)});
    } else if (before.exists() && after.exists() && before.directory == after.directory) {
      parsed.tag == Tag::kFile ? compare_file(file_in(parsed), before, after)
                               : compare_directory(id, before, after);
    }
  }

  static NameKind kind_of(const key::Parsed& name, const OldRow& row) {
    if (!row.exists()) return NameKind::kAbsent;
    const bool is_file = decode_dentry(row.value, InodeId(name.id))->kind == EntryKind::kFile;
    return is_file ? NameKind::kFile : NameKind::kDirectory;
  }

  // Differences in pins, locks and data locations do not count as changes.
  void compare_file(FileHandle file, const OldRow& before, const OldRow& after) {
    const FileRow a = *decode<FileRow>(before.value);
    const FileRow b = *decode<FileRow>(after.value);
    const bool is_same = a.changes == b.changes && a.modified == b.modified &&
                         a.shown_length() == b.shown_length() && a.attributes == b.attributes;
    if (a.state == FileState::kSpan || is_same) return;
    if (b.posix.place && !had_name(file, after.directory, b.posix.place->name)) return;
    add(after.directory, b.posix.place ? b.posix.place->name : "",
        {{}, NameKind::kFile, NameKind::kFile, true, b.posix.place ? InodeId() : file.file});
  }

  // Whether the file had this name in the earlier snapshot. The file's row cannot tell, because
  // versions outside a snapshot's tree are pruned; directory entries inside the tree are exact.
  bool had_name(FileHandle file, InodeId directory, std::string_view name) {
    if (lasting_path(directory).empty()) return false;
    const auto entry = entry_in(from_, directory, name);
    return entry && entry->id == file.file;
  }

  // Looks up a name in a snapshot. An unfetched row gives nothing, and the page is recomputed.
  std::optional<DentryRow> entry_in(SnapshotNumber snapshot, InodeId directory,
                                    std::string_view name) {
    const auto row = source_.try_row(snapshot, key::dentry(directory, name));
    if (!row || !row->exists()) return std::nullopt;
    return *decode_dentry(row->value, directory);
  }

  // As in a listing, the object of the key "directory/" counts only while it has bytes.
  NameKind kind_of_last_piece(SnapshotNumber snapshot, InodeId directory) {
    const auto entry = entry_in(snapshot, directory, kLastPiece);
    if (!entry) return NameKind::kAbsent;
    if (entry->kind != EntryKind::kFile) return NameKind::kDirectory;
    const auto row = source_.try_row(snapshot, key::file(entry->file()));
    const bool is_listed = row && row->exists() && !holds_no_bytes(*decode<FileRow>(row->value));
    return is_listed ? NameKind::kFile : NameKind::kAbsent;
  }

  void compare_directory(InodeId id, const OldRow& before, const OldRow& after) {
    const DirectoryRow a = *decode<DirectoryRow>(before.value);
    const DirectoryRow b = *decode<DirectoryRow>(after.value);
    if (a.attributes != b.attributes || a.layout() != b.layout() || a.quota != b.quota)
      add(id, "", {{}, NameKind::kDirectory, NameKind::kDirectory, true});
  }

  void add(InodeId directory, std::string_view name, SnapshotChange change) {
    const std::string& path = lasting_path(directory);
    if (path.empty() || is_hidden_name(name)) return;
    if (name == kLastPiece) {
      change.before = kind_of_last_piece(from_, directory);
      change.after = kind_of_last_piece(query_.until, directory);
      if (change.before == NameKind::kAbsent && change.after == NameKind::kAbsent) return;
      if (change.before != change.after) change.in_place = false;
    }
    change.path = name.empty() ? path : path_of_change(path, name);
    if (is_at_or_below(change.path, kPacksDirectory)) return;
    bytes_ += change.path.size();
    out_.changes.push_back(std::move(change));
  }

  // The directory's path if it is in the compared tree and equal in both snapshots; else empty.
  const std::string& lasting_path(InodeId directory) {
    std::vector<std::pair<InodeId, std::string>> way;
    InodeId above = directory;
    while (paths_.try_emplace(above).second) {
      const auto before = source_.try_row(from_, key::directory(above));
      const auto after = source_.try_row(query_.until, key::directory(above));
      if (!before || !after || before->name.empty() || before->name != after->name) break;
      const InodeId parent = decode<DirectoryRow>(before->value)->parent;
      if (parent != decode<DirectoryRow>(after->value)->parent) break;
      way.emplace_back(std::exchange(above, parent), before->name);
    }
    for (const auto& [id, name] : std::views::reverse(way)) {
      const std::string& path = paths_.at(std::exchange(above, id));
      if (!path.empty() && path.size() < limits::kPathBytesMax)
        paths_[id] = path_of_change(path, name);
    }
    return paths_.at(directory);
  }

  SnapshotSource& source_;
  const Tables& own_;
  const SnapshotChangesQuery& query_;
  const SnapshotNumber from_;
  const InodeId top_;
  const RowBudget budget_;
  std::map<InodeId, std::string> paths_;
  SnapshotChanges out_;
  size_t bytes_ = 0;
};

}  // namespace

QueryResponse page_of_changes(SnapshotView& view, const SnapshotChangesQuery& query,
                              RowBudget budget) {
  const Tables& own = view.source().own();
  const uint32_t slot = query.position.first_slot;
  if (slot >= kSlots || query.until < view.snapshot())
    return fail(Code::kInvalid, "a query for changes needs a slot, and the earlier snapshot first");
  if (!own.local().owns_slot(Slot(static_cast<uint16_t>(slot))))
    return Referral{{.slot = slot, .directory = {}}};
  for (const SnapshotNumber number : {view.snapshot(), query.until}) {
    const auto record = own.local().snapshots().records.find(number);
    if (record == own.local().snapshots().records.end()) return fail(no_such_snapshot(number));
    if (!is_at_or_below(query.path, record->second.path))
      return fail(Code::kInvalid, "snapshot {} has only {}, not all of {}",
                  shown(record->second.name), shown(record->second.path), shown(query.path));
  }
  TRY(top, directory_to_snapshot(view.machine().tables(), query.path));
  return ChangeFinder(view, query, top, budget).page();
}

}  // namespace dogfs::metadata
