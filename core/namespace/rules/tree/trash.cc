#include "core/namespace/rules/tree/trash.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/trash_origin.h"
#include "core/namespace/rules/blocks/garbage.h"
#include "core/namespace/rules/objects/locks.h"
#include "core/namespace/rules/tree/directories.h"
#include "core/namespace/store/trash_names.h"

namespace dogfs::metadata {
namespace {

constexpr std::string_view kName = kTrashName;
constexpr std::string_view kPath = "/.trash";
constexpr uint32_t kVersion = 2;  // of clusters that have a trash

std::optional<InodeId> find_trash(const Tables& tables) {
  const auto entry = tables.dentry(kRootDirectory, kName);
  if (!entry || entry->kind != EntryKind::kDirectory) return std::nullopt;
  return entry->id;
}

// Entries name their origin, and the trash is neither moved nor written to.
bool is_guarded(const Tables& tables) {
  return tables.settings().settings.cluster_version >= kTrustedStatusVersion;
}

Result<> check_no_file(const Tables& tables) {
  const auto entry = tables.dentry(kRootDirectory, kName);
  if (!entry || entry->kind == EntryKind::kDirectory) return {};
  return fail(Code::kPrecondition,
              "{} is a file, but the trash needs this name; move the file away, or remove it with: "
              "rm --forever",
              kPath);
}

// Who removes, as a name says it: letters, digits and some signs as they are, other bytes as %XX;
// nothing for the cluster's own.
std::string remover(const Asker* asker) {
  if (asker == nullptr) return "";
  std::string out = "~";
  for (const char c : std::string_view(asker->user).substr(0, limits::kUserNameBytesMax)) {
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                       c == '.' || c == '_' || c == '@';
    out += plain ? std::string(1, c) : fmt::format("%{:02x}", static_cast<uint8_t>(c));
  }
  return out;
}
static_assert(3 * limits::kUserNameBytesMax + kClockDigits + 20 + 17 < limits::kNameBytesMax);

// As much of the name as fits, by whole characters.
std::string name_in_trash(const Tables& tables, const EntryContext& entry, const Resolved& target,
                          TrashStamp stamp) {
  const bool has_origin = is_guarded(tables) && target.directories.size() > 1;
  std::string out =
      fmt::format("{:0{}x}-{:x}{}{}-", stamp.clock, kClockDigits, stamp.index,
                  has_origin ? trash_origin_text(target.directories[1]) : "", remover(entry.asker));
  std::string_view name = target.name;
  while (!name.empty()) {
    const size_t length = std::max<size_t>(1, utf8_length(name));
    if (out.size() + length > limits::kNameBytesMax) break;
    out += name.substr(0, length);
    name.remove_prefix(length);
  }
  return out;
}

// What remover() gave when the entry was removed.
std::string_view remover_of(std::string_view name) {
  name.remove_prefix(kClockDigits + 1);
  name.remove_prefix(std::min(name.find_first_not_of(kHex), name.size()));
  if (name.starts_with(kTrashOriginSign))
    name.remove_prefix(std::min(name.find_first_not_of(kHex, 1), name.size()));
  return name.substr(0, name.find('-'));
}

// A place in the order behind the name, which the trash did not give, and behind others of its kind
// up to where the next that it did give may be; nothing when there is no such place.
std::optional<std::string> behind_foreign(std::string_view name) {
  std::string out(name.substr(0, kClockDigits));
  const size_t digits = std::min(out.find_first_not_of(kHex), out.size());
  const int next = digits < name.size() ? static_cast<uint8_t>(name[digits]) : 0;
  out.resize(digits);
  if (digits == kClockDigits && next < '-') return out + "-";
  if (digits < kClockDigits && next < '0') return out + "0";
  if (digits < kClockDigits && next < 'a') return out + "a";
  while (out.ends_with('f')) out.pop_back();
  if (out.empty()) return std::nullopt;
  out.back() = kHex[kHex.find(out.back()) + 1];
  return out;
}

void drop(Tables& tables, const EntryContext& entry, InodeId trash, const NamedDentry& found) {
  tables.erase_dentry(trash, found.name);
  if (found.dentry.kind == EntryKind::kDirectory) {
    drop_tree(tables, entry, slot_of(trash), found.dentry.id);
  } else {
    drop_file(tables, entry, slot_of(trash), found.dentry.file());
  }
}

// Names that are due, in order, at most one more than a step may drop.
std::vector<NamedDentry> due(const Tables& tables, InodeId trash) {
  const SettingsRow& settings = tables.settings();
  std::vector<NamedDentry> out;
  std::optional<std::string> after = "";
  while (after && out.size() <= limits::kTrashStepMax) {
    auto found = next_to_expire(tables, trash, *after);
    if (!found) break;
    const auto clock = clock_of(found->name);
    after = clock ? found->name : behind_foreign(found->name);
    if (!clock) continue;
    const uint64_t age = settings.trash_clock - std::min(*clock, settings.trash_clock);
    if (age < settings.settings.trash_seconds) break;
    out.push_back(*std::move(found));
  }
  return out;
}

// Made, or taken from whoever made it when it was no trash yet.
InodeId own_trash(Tables& tables, EntryContext entry) {
  entry.asker = nullptr;
  const auto trash = find_trash(tables);
  if (!trash) return make_directory_below(tables, entry, kRootDirectory, kName);
  DirectoryRow row = *tables.directory(*trash);
  if (row.attributes.owner.empty()) return *trash;
  row.attributes.owner.clear();
  row.attributes.group.clear();
  row.attributes.mode.reset();
  row.attributes.protection = {};
  tables.put(*trash, row);
  return *trash;
}

}  // namespace

Result<> check_not_in_trash(const Tables& tables, std::string_view path) {
  if (tables.settings().settings.cluster_version < kVersion) return {};
  const bool inside = path.starts_with(kPath) && path.substr(kPath.size()).starts_with('/');
  if (path != kPath && !inside) return {};
  return fail(Code::kInvalid, "{} cannot be made: {} holds only what was removed", shown(path),
              kPath);
}

Result<> check_not_trash(const Asker* asker, std::string_view path) {
  if (asker == nullptr || path != kPath) return {};
  return fail(Code::kDenied, "user {} is not allowed to change {}, which belongs to all",
              shown(asker->user), kPath);
}

Result<> check_trash_stays(const Tables& tables, std::string_view path) {
  if (path != kPath || !is_guarded(tables) || !find_trash(tables)) return {};
  return fail(Code::kInvalid,
              "{0} is the trash and cannot be moved; restore entries with: dogfs trash restore "
              "PATH, or empty it with: dogfs rm -r {0}",
              kPath);
}

Result<> check_not_removed(const Tables& tables, std::string_view path) {
  if (!is_guarded(tables) || path == kPath || check_not_in_trash(tables, path)) return {};
  return fail(Code::kInvalid, "{} is in the trash and cannot be changed; restore it first",
              shown(path));
}

Result<> check_removed_by(const Asker* asker, const std::vector<std::string_view>& names,
                          std::string_view path) {
  if (asker == nullptr || names.size() < 2 || names[0] != kName || !clock_of(names[1])) return {};
  if (remover_of(names[1]) == remover(asker)) return {};
  return fail(Code::kDenied, "user {0} cannot reach {1}: somebody else removed it",
              shown(asker->user), shown(path));
}

std::string remover_mark(const Asker& asker) { return remover(&asker) + '-'; }

Result<bool> goes_to_trash(const Tables& tables, const Resolved& target) {
  if (tables.trash_seconds() == 0) return false;
  // The file stays under its other names.
  if (tables.settings().serves_mounts && target.entry->kind == EntryKind::kFile &&
      tables.file(target.entry->file())->posix.is_linked())
    return false;
  TRY_VOID(check_no_file(tables));
  const auto trash = find_trash(tables);
  if (!trash) return true;
  const auto& above = target.directories;
  const bool inside = std::ranges::find(above, *trash) != above.end();
  return !inside && target.entry->id != *trash;
}

void move_to_trash(Tables& tables, const EntryContext& entry, const Resolved& target,
                   std::string_view path) {
  const InodeId trash = own_trash(tables, entry);
  tables.erase_dentry(target.parent(), target.name);
  if (target.entry->kind == EntryKind::kDirectory) {
    DirectoryRow row = *tables.directory(target.entry->id);
    row.parent = trash;
    tables.put(target.entry->id, row);
  }
  DentryRow removed = *target.entry;
  if (tables.settings().settings.cluster_version >= kOriginsVersion) {
    removed.removed = Removal{.path = std::string(path), .at = entry.wall};
  }
  const TrashStamp stamp = next_trash_stamp(tables, entry.index, entry.order, trash, removed.id);
  tables.put(trash, name_in_trash(tables, entry, target, stamp), removed);
}

bool returns_from_trash(const Tables& tables, const Rename& operation) {
  if (!operation.from.starts_with("/.trash/")) return false;
  const std::string entry = operation.from.substr(0, operation.from.find('/', kPath.size() + 1));
  const auto removed = resolve(tables, entry)->entry->removed;
  return removed && removed->path + operation.from.substr(entry.size()) == operation.to;
}

bool trash_pending(const Tables& tables) {
  const auto trash = tables.local().own_top_directory(kName);
  return trash && tables.next_entry(*trash, "").has_value();
}

Response apply(Tables& tables, const EntryContext& entry, const SetTrash& operation) {
  if (entry.asker != nullptr) {
    return fail(Code::kDenied, "user {} is not allowed to change the trash",
                shown(entry.asker->user));
  }
  if (operation.seconds > limits::kTrashSecondsMax) {
    return fail(Code::kInvalid, "{} seconds are too long for the trash; at most {} are allowed",
                operation.seconds, limits::kTrashSecondsMax);
  }
  if (operation.seconds > 0) TRY_VOID(check_no_file(tables));
  SettingsRow settings = tables.settings();
  settings.settings.trash_seconds = operation.seconds;
  tables.put(settings);
  return Done{};
}

Response apply(Tables& tables, const EntryContext& entry, const AdvanceTrash& operation) {
  SettingsRow settings = tables.settings();
  if (operation.from != settings.trash_clock) {
    return fail(Code::kPrecondition, "the clock of the trash stands at {}, not {}",
                settings.trash_clock, operation.from);
  }
  if (operation.to < operation.from || operation.to - operation.from > limits::kTrashSecondsMax) {
    return fail(Code::kInvalid, "the clock of the trash cannot go from {} to {}", operation.from,
                operation.to);
  }
  // That needs all groups. A step without time does it ahead of the first removal, and of a loss.
  if (operation.to == operation.from && trash_needs_spreading(tables)) {
    spread_trash(tables, own_trash(tables, entry));
    return StepTaken{.more = true};
  }
  settings.trash_clock = operation.to;
  tables.put(settings);
  release_retentions(tables, entry);
  const auto trash = tables.local().own_top_directory(kName);
  if (!trash) return StepTaken{};
  auto entries = due(tables, *trash);
  const size_t step = trash_step(tables, entries);
  const bool more = entries.size() > step;
  entries.resize(step);
  for (const auto& found : entries) drop(tables, entry, *trash, found);
  return StepTaken{.entries = static_cast<uint32_t>(entries.size()), .more = more};
}

}  // namespace dogfs::metadata
