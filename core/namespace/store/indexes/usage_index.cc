#include "core/namespace/store/indexes/usage_index.h"

#include <vector>

#include "core/base/limits.h"
#include "core/namespace/api/objects/bucket_settings.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/posix_coding.h"
#include "core/namespace/store/stored_rows.h"

namespace dogfs::metadata {
namespace {

// Indexes the file's retention under `directory`, or removes it from the index if that is 0.
void note_retention(Retentions& all, FileHandle file, const FileRow& row, InodeId directory) {
  const auto retention = retention_of(row.attributes.labels);
  if (retention && !retention->released)
    keep_in(all, directory ? 1 : -1, {retention->clock, file}, directory);
}

void add_file_to_use(const FileRow& row, Use& use) {
  use.bytes += row.length();
  use.locked +=
      counts_as_locked(row.attributes.labels) || row.posix.default_retention.is_promised() ? 1 : 0;
  use.plain += !row.posix.link && row.has_plain_bytes() ? 1 : 0;
  use.links += row.posix.link ? 1 : 0;
  use.unfinished += row.posix.writer != 0 ? 1 : 0;
}

// The root's usage includes the trash, so the root pays only for files without any name.
void count_open_bytes(std::map<InodeId, uint64_t>& sums, const FileRow& row, int sign) {
  if (row.posix.claims == 0) return;
  for (const InodeId directory : row.posix.charged_quotas) {
    if (directory == kRootDirectory && row.state == FileState::kPublished) continue;
    count(sums[directory], sign, row.length());
    if (sums[directory] == 0) sums.erase(directory);
  }
}

}  // namespace

const DirectorySummary* UsageIndex::find(InodeId directory) const {
  const auto found = directories_.find(directory);
  return found == directories_.end() ? nullptr : &found->second;
}

const DirectorySummary& UsageIndex::summary(InodeId directory) const {
  static constexpr DirectorySummary kNone{};
  const DirectorySummary* found = find(directory);
  return found == nullptr ? kNone : *found;
}

Use UsageIndex::below(InodeId directory) const {
  Use use = summary(directory).below;
  const auto open = open_bytes_.find(directory);
  use.open_bytes = open == open_bytes_.end() ? 0 : open->second;
  return use;
}

uint32_t UsageIndex::depth(InodeId directory) const {
  uint32_t levels = 0;
  for (auto at = directories_.find(directory);
       at != directories_.end() && at->second.traits.parent && levels < limits::kPathDepthMax;
       at = directories_.find(at->second.traits.parent))
    ++levels;
  return levels;
}

void UsageIndex::account(InodeId directory, const DirectoryRow& row, bool is_upload, int sign) {
  if (row.quota != Quota()) keep_in(quotas_, sign, directory, row.quota);
  if (row.packs && sign > 0) packs_ = directory;
  if (row.packs && sign < 0 && packs_ == directory) packs_ = InodeId(0);
  DirectorySummary& known = directories_[directory];
  if (is_upload && row.parent) {
    known.holds_parts = sign > 0;
    count(totals_.part_bytes, sign, known.below.bytes);
  }
  if (sign < 0) return;
  known.traits.parent = row.parent;
  known.traits.layout = row.layout();
  known.traits.has_default_acl = !row.attributes.protection.default_acl.empty();
  constexpr uint16_t kAllEnter = 0111;
  known.traits.lets_all_enter = row.attributes.protection.acl.empty() &&
                                (row.attributes.mode.value_or(kAllEnter) & kAllEnter) == kAllEnter;
  known.traits.implied = has_label(row.attributes.labels, kImpliedLabel);
}

Use UsageIndex::account_file(InodeId directory, FileHandle file, const FileRow& row, int sign,
                             std::optional<bool> version) {
  Use amount;
  add_file_to_use(row, amount);
  count(totals_.named_bytes, sign, amount.bytes);
  const bool grows = growing_versions_.contains(file);
  if (version.value_or(grows)) amount.version_bytes = amount.bytes;
  if (version.value_or(false) && (sign > 0 ? row.unsealed() : grows))
    keep_in(growing_versions_, sign, file);
  if (row.unsealed()) keep_in(unsealed_, sign, file, directory);
  if (amount.unfinished > 0) keep_in(unfinished_, sign, file, directory);
  if (amount.locked > 0) note_retention(retentions_, file, row, sign > 0 ? directory : InodeId());
  return amount;
}

void UsageIndex::account_charges(std::string_view file, int sign, LogIndex now) {
  if (!may_have_charged_quotas(file)) return;
  const auto row = must_decode<FileRow>(file);
  count_open_bytes(open_bytes_, row, sign);
  for (const InodeId directory : row.posix.charged_quotas)
    if (const auto known = directories_.find(directory); known != directories_.end())
      known->second.use_changed_at = now;
}

// The bound ends the walk if damaged rows form a loop.
void UsageIndex::count_upwards(InodeId directory, const Use& amount, int sign, LogIndex now,
                               RowGuard* guard) {
  for (size_t steps = 0; directory && steps <= directories_.size(); ++steps) {
    if (guard != nullptr) guard->count(directory);
    const auto here = directories_.find(directory);
    if (here == directories_.end()) return;
    DirectorySummary& counted = here->second;
    const auto before = ObjectPresence::of(counted.below);
    count(counted.below, sign, amount);
    if (counted.holds_parts) count(totals_.part_bytes, sign, amount.bytes);
    counted.use_changed_at = now;
    if (ObjectPresence::of(counted.below) != before) counted.holding_changed_at = now;
    if (directory == packs_) return;
    directory = counted.traits.parent;
  }
}

void UsageIndex::set_parent(InodeId directory, InodeId parent) {
  const auto known = directories_.find(directory);
  if (known != directories_.end()) known->second.traits.parent = parent;
}

UsageRecount UsageIndex::recount(const BTreeView& rows, const GroupIndex& groups) const {
  UsageRecount out;
  std::map<InodeId, uint64_t> open_bytes;
  for (auto at = rows.seek(""); at.valid(); at.next(), ++out.steps) {
    const auto parsed = must_parse(at.key());
    const InodeId id(parsed.id);
    if (parsed.tag == Tag::kDirectory) out.uses[id];
    if (parsed.tag == Tag::kFile && may_have_charged_quotas(at.value()) &&
        groups.counts_row(parsed))
      count_open_bytes(open_bytes, must_decode<FileRow>(at.value()), 1);
    if (parsed.tag != Tag::kDentry) continue;
    const DentryRow entry = must_decode_dentry(at.value(), id);
    if ((packs_ && entry.id == packs_) || !groups.counts_name(id, parsed.tail)) continue;
    Use& use = out.uses[id];
    ++use.entries;
    if (is_version_name(parsed.tail))
      ++use.versions;
    else if (entry.kind == EntryKind::kFile || !summary(entry.id).traits.implied)
      ++use.keys;
    if (entry.kind != EntryKind::kFile) continue;
    const auto row = decode_found<FileRow>(rows.find(key::file(entry.file())));
    if (!row) continue;
    add_file_to_use(*row, use);
    if (is_version_name(parsed.tail)) use.version_bytes += row->length();
    if (row->unsealed()) out.unsealed[entry.file()] = id;
    if (row->unsealed() && is_version_name(parsed.tail)) out.growing_versions.insert(entry.file());
    if (row->posix.writer != 0) out.unfinished[entry.file()] = id;
    note_retention(out.retentions, entry.file(), *row, id);
  }
  out.steps += sum_upwards(out.uses);
  for (const auto& [directory, bytes] : open_bytes)
    if (out.uses.contains(directory)) out.uses[directory].open_bytes = bytes;
  return out;
}

// From the leaves up: a directory is added to its parent after all its subdirectories.
uint64_t UsageIndex::sum_upwards(std::map<InodeId, Use>& uses) const {
  std::map<InodeId, uint64_t> missing;  // per directory: subdirectories not yet summed
  const auto above_of = [&](InodeId id) {
    return id == packs_ ? InodeId(0) : summary(id).traits.parent;
  };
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

UsageIndex::Totals UsageIndex::recount_totals() const {
  Totals sums;
  for (const auto& [id, directory] : directories_) {
    if (directory.holds_parts) sums.part_bytes += directory.below.bytes;
    if (!directories_.contains(directory.traits.parent)) sums.named_bytes += directory.below.bytes;
  }
  return sums;
}

void UsageIndex::adopt(UsageRecount recounted) {
  for (const auto& [id, use] : recounted.uses) {
    const auto known = directories_.find(id);
    if (known != directories_.end()) known->second.below = use;
  }
  open_bytes_.clear();  // the store accounts them again, for the group's present slots
  unsealed_ = std::move(recounted.unsealed);
  unfinished_ = std::move(recounted.unfinished);
  retentions_ = std::move(recounted.retentions);
  growing_versions_ = std::move(recounted.growing_versions);
  totals_ = recount_totals();
}

void UsageIndex::load_use(InodeId directory, const Use& use) {
  const auto known = directories_.find(directory);
  if (known != directories_.end()) count(known->second.below, 1, use);
  if (use.open_bytes != 0) open_bytes_[directory] += use.open_bytes;
}

void UsageIndex::load_retentions(const Retentions& retentions, size_t most) {
  for (auto at = retentions.begin(); at != retentions.end() && most > 0; ++at, --most)
    retentions_.insert(*at);
}

}  // namespace dogfs::metadata
