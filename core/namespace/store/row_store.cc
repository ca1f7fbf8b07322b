#include "core/namespace/store/row_store.h"

#include "core/base/check.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/store/groups/holding_groups.h"
#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/row_check.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/snapshots/shared_content.h"
#include "core/namespace/store/stored_rows.h"

namespace dogfs::metadata {
namespace {

// Whether cross-group reads must track changes of such rows: only if answers or exports use them.
bool is_journaled(Tag tag) {
  return tag != Tag::kSession && tag != Tag::kLock && tag != Tag::kDecision && tag != Tag::kGroup &&
         tag != Tag::kSettings && tag != Tag::kNode && tag != Tag::kSlot && tag != Tag::kCredit &&
         tag != Tag::kDirectoryLease && tag != Tag::kOldRow && tag != Tag::kEvent;
}

}  // namespace

std::optional<std::string_view> RowStore::guarded_find(const std::string& key) const {
  if (guard_ != nullptr) guard_->read(key);
  return rows_.find(key);
}

void RowStore::guard_directory(InodeId directory) const {
  if (guard_ != nullptr) guard_->read(key::directory(directory));
}

key::Parsed RowStore::announce_change(const std::string& key,
                                      std::optional<std::string_view> after) {
  if (guard_ != nullptr && !is_overlay() && key::tag_of(key) == Tag::kOldRow) end_borrowing(key);
  if (guard_ != nullptr) guard_->write(key, {});
  const auto parsed = must_parse(key);
  if (indexes_.groups.partitioned() && is_journaled(parsed.tag)) journal_.note(key);
  const bool saves = indexes_.snapshots.any() && !skips_old_rows_ && !settings_.importing;
  if (saves && save_old_rows(*this, key, parsed, after)) indexes_.snapshots.is_steady = false;
  return parsed;
}

bool RowStore::shares_content(const key::Parsed& parsed) const {
  if (is_overlay() || settings_.settings.cluster_version < kNeededDataVersion) return false;
  if (parsed.tag == Tag::kFile) return indexes_.snapshots.inline_old_rows > 0;
  return parsed.tag == Tag::kOldRow && key::tag_of(parsed.tail) == Tag::kFile;
}

// An undo writes its rows back in any order, so the guard must see a value that needs no other row.
void RowStore::end_borrowing(const std::string& old) {
  const Cursor at = rows_.seek(old);
  if (!at.valid() || at.key() != old || !must_decode<OldRow>(at.value()).borrows.value) return;
  if (const auto row = whole_old_row(rows_, at)) put_accounted(old, must_parse(old), encode(*row));
}

void RowStore::put_accounted(const std::string& key, const key::Parsed& parsed,
                             std::string_view value, const BTree::Replaced& replaced) {
  rows_.put(key, value, [&](std::string_view old) {
    if (replaced) replaced(old);
    account(parsed, old, Act::kReplaced);
  });
  account(parsed, value, Act::kWritten);
}

void RowStore::change(const std::string& key, const key::Parsed& parsed,
                      std::optional<std::string_view> after, const BTree::Replaced& replaced) {
  std::optional<ContentSharing> sharing;
  if (shares_content(parsed)) sharing.emplace(rows_, key);
  if (after) {
    put_accounted(key, parsed, *after, replaced);
  } else {
    const bool erased =
        rows_.erase(key, [&](std::string_view old) { account(parsed, old, Act::kErased); });
    CHECK(erased, "erasing a row that is not there");
  }
  if (!sharing) return;
  for (const auto& [old, value] : sharing->rewrites(rows_))
    put_accounted(old, must_parse(old), value);
}

void RowStore::write(const std::string& key, std::string_view value,
                     const BTree::Replaced& replaced) {
  change(key, announce_change(key, value), value, replaced);
}

void RowStore::erase(const std::string& key) {
  const auto parsed = announce_change(key, std::nullopt);
  change(key, parsed, std::nullopt);
  if (parsed.tag == Tag::kDirectory) indexes_.usage.forget(InodeId(parsed.id));
}

void RowStore::put_row(const std::string& key, const std::optional<std::string>& value) {
  if (value) return write(key, *value);
  if (rows_.find(key)) erase(key);
}

void RowStore::write_nodes_since(MapVersion before) {
  for (const auto& [id, node] : map_.nodes()) {
    if (node.changed > before) rows_.put(key::node(id), placement::encode_node(node));
  }
}

// Sessions and slots are replaced by most log entries, so their indexes update them in place.
void RowStore::account(const key::Parsed& parsed, std::string_view value, Act act) {
  const int sign = act == Act::kWritten ? 1 : -1;
  if (listeners_ != nullptr)
    for (RowListener* listener : *listeners_) listener->row_changed(parsed, value, sign);
  indexes_.space.account(parsed, value, sign, indexes_.groups);
  if (!is_overlay()) {
    indexes_.snapshots.account(parsed, value, sign);
    indexes_.rewrites.account(parsed, value, sign, journal_.now());
  }
  switch (parsed.tag) {
    case Tag::kShared:
    case Tag::kLock:
    case Tag::kGroup:
    case Tag::kDecision: return indexes_.groups.account(parsed, value, sign);
    case Tag::kFile:
      if (indexes_.groups.counts_row(parsed))
        indexes_.usage.account_charges(value, sign, journal_.now());
      indexes_.posix.account_file(file_in(parsed), value, sign);
      return indexes_.leases.account_file(file_in(parsed), value, sign);
    case Tag::kDirectory: return account_directory(InodeId(parsed.id), value, sign);
    case Tag::kDentry:
      indexes_.posix.account_name(parsed, value, sign);
      return indexes_.objects.account_name(parsed, value, sign);
    case Tag::kEvent: return indexes_.events.account(parsed, value, sign);
    case Tag::kDirectoryLease: return indexes_.directory_leases.account(parsed, value, sign);
    case Tag::kOutbox: return indexes_.work.account_outbox(parsed, sign);
    case Tag::kBlock:
      indexes_.garbage.account(BlockId(parsed.id), value, sign);
      return indexes_.work.account_block(BlockId(parsed.id), value, sign);
    case Tag::kSession:
      if (act != Act::kReplaced) indexes_.leases.account_session(parsed, value, sign);
      return;
    case Tag::kSlot:
      if (act != Act::kReplaced)
        indexes_.groups.account_slot(slot_of(InodeId(parsed.id)), value, sign);
      return;
    case Tag::kSettings:
      if (sign > 0) settings_ = must_decode<SettingsRow>(value);
      return;
    default: return;
  }
}

void RowStore::account_directory(InodeId directory, std::string_view value, int sign) {
  const auto row = must_decode<DirectoryRow>(value);
  indexes_.work.account(directory, row, sign);
  indexes_.rewrites.account(directory, row, sign);
  const bool is_upload = indexes_.objects.account(directory, row, sign);
  indexes_.usage.account(directory, row, is_upload, sign);
}

bool RowStore::implied(InodeId directory) const {
  guard_directory(directory);
  return indexes_.usage.summary(directory).traits.implied;
}

void RowStore::put_directory(InodeId directory, const DirectoryRow& row) {
  const bool was_implied = implied(directory);
  const bool existed = indexes_.usage.find(directory) != nullptr;
  write(key::directory(directory), encode(row));
  if (existed && was_implied != implied(directory) && indexes_.groups.counts_name_of(directory))
    count_upwards(row.parent, {.keys = 1}, was_implied ? 1 : -1);
}

// For a copy of another group's entry, only this group's usage below that directory is counted.
void RowStore::count_entry(InodeId directory, std::string_view name, const DentryRow& entry,
                           int sign) {
  if (indexes_.groups.counts_name(directory, name))
    count_named(directory, entry, sign, is_version_name(name));
  else if (entry.kind == EntryKind::kDirectory && entry.id != indexes_.usage.packs())
    count_upwards(directory, indexes_.usage.below(entry.id), sign);
}

void RowStore::count_named(InodeId directory, const DentryRow& entry, int sign,
                           std::optional<bool> version) {
  UsageIndex& usage = indexes_.usage;
  if (usage.packs() && entry.id == usage.packs()) return;
  Use amount;
  if (entry.kind == EntryKind::kDirectory) {
    amount = usage.below(entry.id);
    amount.keys += implied(entry.id) ? 0 : 1;
  } else {
    if (const auto row = decode_found<FileRow>(guarded_find(key::file(entry.file()))))
      amount = usage.account_file(directory, entry.file(), *row, sign, version);
    ++(version.value_or(false) ? amount.versions : amount.keys);
  }
  ++amount.entries;
  count_upwards(directory, amount, sign);
}

void RowStore::count_upwards(InodeId directory, const Use& amount, int sign) {
  indexes_.usage.count_upwards(directory, amount, sign, journal_.now(), guard_);
}

void RowStore::begin_tree_snapshot(const TreeSnapshot& record) {
  write(key::tree_snapshot(0), encode(TreeSnapshot{.number = record.number}));
  write(key::tree_snapshot(record.number), encode(record));
  indexes_.snapshots.is_steady = true;
  indexes_.snapshots.begun_at = journal_.now();
}

void RowStore::relocate(const std::string& key, std::string_view value) {
  // The guard may end the operation, but only at the first announcement of a write.
  if (guard_ != nullptr) guard_->write(key, kOnlyRelocated);
  skips_old_rows_ = true;
  write(key, value);
  skips_old_rows_ = false;
  indexes_.snapshots.is_steady = false;
}

void RowStore::write_old_row(const std::string& key, std::string_view value) {
  change(key, must_parse(key), value);
}

void RowStore::erase_old_row(const std::string& key) { change(key, must_parse(key), std::nullopt); }

Result<> RowStore::restore(std::string_view key, std::string_view value) {
  TRY_VOID(check_stored_row(key, value));
  if (key::tag_of(key) == Tag::kNode) map_.restore(*placement::decode_node(value));
  skips_old_rows_ = true;
  // The row is stored as it is: the rows whose bytes it borrows may still be to come.
  const std::string own(key);
  put_accounted(own, announce_change(own, value), value);
  skips_old_rows_ = false;
  return {};
}

void RowStore::finish_restore() {
  indexes_.space.rebuild(rows_, indexes_.groups);
  indexes_.rewrites.find_truncated_files(rows_);
  indexes_.usage.adopt(indexes_.usage.recount(rows_, indexes_.groups));
  for (auto at = rows_.seek(""); at.valid(); at.next())
    if (key::tag_of(at.key()) == Tag::kFile && indexes_.groups.counts_row(must_parse(at.key())))
      indexes_.usage.account_charges(at.value(), 1, journal_.now());
}

void RowStore::become_overlay_of(const RowStore& own, uint64_t clock) {
  own_ = &own;
  count_reads(own.rows_.read_counter());
  indexes_.groups.become_overlay_of(own.indexes_.groups);
  SettingsRow row = own.settings_;
  row.trash_clock = clock;
  write(key::settings(), encode(row));
}

// Loading a pin's row must not raise its file's pin count, which load_facts() sets in full.
void RowStore::load(const std::string& key, std::string_view value) {
  RowGuard* const guard = std::exchange(guard_, nullptr);
  write(key, value);
  if (key::tag_of(key) == Tag::kFile && peek_pin(value))
    indexes_.leases.account_pin(*decode<FileRow>(value)->holds, -1);
  // Likewise, load_use() brings the charges of removed files.
  if (key::tag_of(key) == Tag::kFile && indexes_.groups.counts_row(must_parse(key)))
    indexes_.usage.account_charges(value, -1, journal_.now());
  guard_ = guard;
}

void RowStore::load_facts(FileHandle file, uint32_t pins, InodeId unsealed_in) {
  for (uint32_t i = 0; i < pins; ++i) indexes_.leases.account_pin(file, 1);
  if (unsealed_in) indexes_.usage.load_unsealed(file, unsealed_in);
}

}  // namespace dogfs::metadata
