// The part of Tables that mounts need: the times and names of directories, the places of moved
// files, the rows of hard links, and the removed files that linger.

#include "core/base/check.h"
#include "core/base/mutation.h"
#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/stored_rows.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

std::optional<TimesRow> Tables::times(InodeId directory) const {
  const auto bytes = find(key::times(directory));
  return bytes ? std::optional(must_decode<TimesRow>(*bytes)) : std::nullopt;
}

void Tables::put(InodeId directory, const TimesRow& row) {
  write(key::times(directory), encode(row));
}

std::optional<std::string_view> Tables::name_of_directory(InodeId directory) const {
  if (shown_ != nullptr) {
    const auto shown = shown_->directory_names.find(directory);
    if (shown == shown_->directory_names.end()) return std::nullopt;
    return shown->second;
  }
  const auto& names = local().directory_names_;
  const auto found = names.find(directory);
  if (found == names.end()) return std::nullopt;
  return found->second.second;
}

uint32_t Tables::subdirectories(InodeId directory) const {
  const auto found = local().subdirectories_.find(directory);
  return found == local().subdirectories_.end() ? 0 : found->second;
}

bool Tables::has_names_at_home(InodeId directory) const {
  const SharedDirectory* mark = shared(directory);
  return mark == nullptr || mark->naming == Naming::kAtHome;
}

bool Tables::is_striped(InodeId directory) const {
  const SharedDirectory* mark = shared(directory);
  return mark != nullptr && mark->naming == Naming::kStriped;
}

uint64_t Tables::levels_max() const {
  return local().counters().directories + local().shared_directories() + limits::kPathDepthMax;
}

// A transaction may write the new name of a directory before it erases the old name.
void Tables::account_directory_name(const key::Parsed& parsed, std::string_view value, int sign) {
  if (!peek_directory_name(value) || is_hidden_name(parsed.tail)) return;
  const InodeId parent(parsed.id);
  const InodeId directory = must_decode_dentry(value, parent).id;
  std::pair place(parent, std::string(parsed.tail));
  if (sign > 0) {
    ++subdirectories_[parent];
    directory_names_[directory] = std::move(place);
    return;
  }
  if (--subdirectories_[parent] == 0) subdirectories_.erase(parent);
  const auto known = directory_names_.find(directory);
  if (known != directory_names_.end() && known->second == place) directory_names_.erase(known);
}

void Tables::account_lingering(const key::Parsed& parsed, std::string_view value, int sign) {
  if (peek_file_state(value) != FileState::kDropped) return;
  const FileHandle file{InodeId(parsed.id), key::file_of(parsed.tail)};
  if (sign < 0)
    lingering_.erase(file);
  else if (must_decode<FileRow>(value).posix.lingers && !MUTANT("M3403"))
    lingering_.insert(file);
}

void Tables::note_name(InodeId directory, std::string_view name, const DentryRow& entry, int sign) {
  if (name_changes_ == nullptr) return;
  if (!is_hidden_name(name)) name_changes_->directories.insert(directory);
  if (entry.kind != EntryKind::kFile) return;
  if (sign < 0) {
    name_changes_->unlinked.insert(entry.file());
    return;
  }
  auto row = file(entry.file());
  if (!row || (!row->posix.place && !name_changes_->unlinked.contains(entry.file()))) return;
  row->posix.place = {directory, std::string(name), entry.removed || is_hidden_name(name)};
  put(entry.file(), *row);
}

void Tables::update_links(FileHandle linked, const FileRow& row) {
  for (const FileHandle link : row.posix.links) {
    auto name = file(link);
    CHECK(name.has_value(), "link {} of file {} has no row", link.file, linked.file);
    name->modified = row.modified;
    name->changes = row.changes;
    name->cuts = row.cuts;
    if (has_admission()) name->policy = row.policy;
    name->attributes = row.attributes;
    name->segments.clear();
    if (!row.segments.empty()) name->segments.push_back({.key = row.segments.front().key});
    name->posix.type = row.posix.type;
    name->posix.device = row.posix.device;
    name->posix.changed = row.posix.changed;
    name->posix.link = {.file = linked,
                        .more_names = static_cast<uint32_t>(row.posix.links.size()),
                        .blocks = row.block_count(),
                        .length = row.length(),
                        .data_bytes = row.data_bytes(),
                        .target = row.posix.type == FileType::kSymlink ? row.content : ""};
    put(link, *name);
  }
}

}  // namespace dogfs::metadata
