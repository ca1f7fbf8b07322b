// The part of Tables that knows the bytes and entries below each directory.

#include <vector>

#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/stored_rows.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

// `directory` has the name of the file; 0: none has any more.
void note_retention(Tables::Retentions& all, FileHandle file, const FileRow& row,
                    InodeId directory) {
  const auto retention = retention_of(row.attributes.labels);
  if (!retention || retention->released) return;
  if (directory) {
    all[{retention->clock, file}] = directory;
  } else {
    all.erase({retention->clock, file});
  }
}

void add_file_to_use(const FileRow& row, Use& use) {
  use.bytes += row.length();
  use.locked += counts_as_locked(row.attributes.labels) ? 1 : 0;
  use.plain += !row.posix.link && row.has_plain_bytes() ? 1 : 0;
  use.links += row.posix.link ? 1 : 0;
  use.unfinished += row.posix.writer != 0 ? 1 : 0;
}

Tables::Holding holding_of(const Use& use) { return {use.keys > 0, use.versions > 0}; }

}  // namespace

Use Tables::use(InodeId directory) const {
  if (guard_ != nullptr) guard_->read_sum(directory);
  return own_use(directory);
}

Tables::Holding Tables::holding(InodeId directory) const {
  if (shown_ != nullptr) return {true, true};  // a snapshot has no sums
  if (guard_ != nullptr) guard_->read_holding(directory);
  return holding_of(own_use(directory));
}

LogIndex Tables::use_changed_at(InodeId directory) const {
  const auto found = directories_.find(directory);
  return found == directories_.end() ? LogIndex() : found->second.use_changed_at;
}

LogIndex Tables::holding_changed_at(InodeId directory) const {
  const auto found = directories_.find(directory);
  return found == directories_.end() ? LogIndex() : found->second.holding_changed_at;
}

Use Tables::own_use(InodeId directory) const {
  const auto found = directories_.find(directory);
  return found == directories_.end() ? Use() : found->second.below;
}

InodeId Tables::parent(InodeId directory) const {
  guard_directory(directory);
  const auto found = directories_.find(directory);
  return found == directories_.end() ? InodeId(0) : found->second.parent;
}

const Layout& Tables::layout(InodeId directory) const {
  guard_directory(directory);
  const auto found = directories_.find(directory);
  CHECK(found != directories_.end(), "directory {} has a name and no row", directory);
  return found->second.layout;
}

Use Tables::use_of(const DentryRow& entry) const {
  if (entry.kind == EntryKind::kFile) {
    const auto row = file(entry.file());
    return {.bytes = row ? row->length() : 0, .entries = 1, .keys = 1};
  }
  Use out = use(entry.id);
  ++out.entries;
  out.keys += implied(entry.id) ? 0 : 1;
  return out;
}

// The copy of a directory's name carries this group's part of its sum upwards, and nothing else.
void Tables::count_entry(InodeId directory, std::string_view name, const DentryRow& entry,
                         int sign) {
  if (counts_name(directory, name))
    count_named(directory, entry, sign, is_version_name(name));
  else if (entry.kind == EntryKind::kDirectory && entry.id != packs_)
    count_upwards(directory, own_use(entry.id), sign);
}

void Tables::count_named(InodeId directory, const DentryRow& entry, int sign,
                         std::optional<bool> version) {
  if (packs_ && entry.id == packs_) return;
  const uint64_t versions = version.value_or(false) ? 1 : 0;
  Use amount{.bytes = 0, .entries = 1, .versions = versions, .keys = 1 - versions};
  if (entry.kind == EntryKind::kDirectory) {
    amount = own_use(entry.id);
    ++amount.entries;
    amount.keys += implied(entry.id) ? 0 : 1;
  } else if (const auto row = file(entry.file())) {
    add_file_to_use(*row, amount);
    amount.version_bytes = count_space_of_name(entry.file(), *row, sign, version);
    if (row->unsealed()) note_unsealed(directory, entry, sign);
    if (amount.unfinished > 0 && sign > 0) unfinished_[entry.file()] = directory;
    if (amount.unfinished > 0 && sign < 0) unfinished_.erase(entry.file());
    if (amount.locked > 0)
      note_retention(retentions_, entry.file(), *row, sign > 0 ? directory : InodeId());
  }
  count_upwards(directory, amount, sign);
}

// The bound ends the walk when a planted bug has made a loop.
void Tables::count_upwards(InodeId directory, const Use& amount, int sign) {
  for (size_t steps = 0; directory && steps <= directories_.size(); ++steps) {
    if (guard_ != nullptr) guard_->count(directory);
    const auto here = directories_.find(directory);
    if (here == directories_.end()) return;
    Directory& counted = here->second;
    const Holding before = holding_of(counted.below);
    count(counted.below, sign, amount);
    if (counted.holds_parts) count(space_.counts.part_bytes, sign, amount.bytes);
    counted.use_changed_at = journal_.now();
    if (holding_of(counted.below) != before) counted.holding_changed_at = journal_.now();
    if (directory == packs_) return;
    directory = counted.parent;
  }
}

void Tables::note_unsealed(InodeId directory, const DentryRow& entry, int sign) {
  if (sign > 0) {
    unsealed_[entry.file()] = directory;
  } else {
    unsealed_.erase(entry.file());
  }
}

Tables::UseScan Tables::scan_uses() const {
  UseScan out;
  for (auto at = rows_.seek(""); at.valid(); at.next(), ++out.steps) {
    const auto parsed = must_parse(at.key());
    const InodeId id(parsed.id);
    if (parsed.tag == Tag::kDirectory) out.uses[id];
    if (parsed.tag != Tag::kDentry) continue;
    const DentryRow entry = must_decode_dentry(at.value(), id);
    if ((packs_ && entry.id == packs_) || !counts_name(id, parsed.tail)) continue;
    Use& use = out.uses[id];
    ++use.entries;
    if (is_version_name(parsed.tail))
      ++use.versions;
    else if (entry.kind == EntryKind::kFile || !implied(entry.id))
      ++use.keys;
    if (entry.kind != EntryKind::kFile) continue;
    const auto row = file(entry.file());
    if (!row) continue;
    add_file_to_use(*row, use);
    if (is_version_name(parsed.tail)) use.version_bytes += row->length();
    if (row->unsealed()) out.unsealed[entry.file()] = id;
    if (row->unsealed() && is_version_name(parsed.tail)) out.growing_versions.insert(entry.file());
    if (row->posix.writer != 0) out.unfinished[entry.file()] = id;
    note_retention(out.retentions, entry.file(), *row, id);
  }
  out.steps += sum_upwards(out.uses);
  return out;
}

// From the leaves up: a directory is added to the one above when all below it have been.
uint64_t Tables::sum_upwards(std::map<InodeId, Use>& uses) const {
  std::map<InodeId, uint64_t> missing;  // directories below that are not added yet
  const auto above_of = [&](InodeId id) { return id == packs_ ? InodeId(0) : parent(id); };
  for (const auto& [id, use] : uses) ++missing[above_of(id)];
  std::vector<InodeId> whole;
  for (const auto& [id, use] : uses) {
    if (!missing.contains(id)) whole.push_back(id);
  }
  uint64_t steps = 2 * uses.size();
  for (; !whole.empty(); ++steps) {
    const InodeId id = whole.back();
    whole.pop_back();
    const auto above = uses.find(above_of(id));
    if (above == uses.end()) continue;
    count(above->second, 1, uses.at(id));
    if (--missing.at(above->first) == 0) whole.push_back(above->first);
  }
  return steps;
}

}  // namespace dogfs::metadata
