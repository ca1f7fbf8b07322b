#include "sim/check/mixed/inventory.h"

#include <algorithm>
#include <deque>
#include <set>
#include <utility>

#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/partition/join.h"
#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/tables.h"

namespace dogfs::sim::mixed {
namespace {

using metadata::NamedDentry;
using metadata::Tables;

template <class Condition>
const InventoryItem* first_item(const std::vector<InventoryItem>& items, Condition condition) {
  const auto found = std::ranges::find_if(items, condition);
  return found == items.end() ? nullptr : &*found;
}

// Reads each row from the group that owns it. Joining the groups for each step would be too slow.
class OwnedRows {
 public:
  explicit OwnedRows(const GroupTables& groups) {
    for (const Tables* group : groups)
      groups_.emplace_back(group->local().slots(),
                           group->local().groups().locks().empty()
                               ? &group->local().tree()
                               : &settled_.emplace_back(rows_after_decisions(*group, groups)));
  }

  template <class Row>
  std::optional<Row> read(const std::string& key) const {
    for (const auto& [slots, rows] : groups_)
      if (is_owned(*rows, slots, *metadata::key::parse(key)))
        if (const auto value = rows->find(key)) return *metadata::decode<Row>(*value);
    return std::nullopt;
  }
  std::optional<metadata::FileRow> file(metadata::FileHandle handle) const {
    return read<metadata::FileRow>(metadata::key::file(handle));
  }

  std::vector<NamedDentry> entries_in(InodeId directory) const {
    const std::string prefix = metadata::key::dentry(directory, "");
    std::vector<NamedDentry> entries;
    for (const auto& [slots, rows] : groups_)
      for (auto at = rows->seek(prefix); at.valid() && at.key().starts_with(prefix); at.next())
        if (const auto key = *metadata::key::parse(at.key()); is_owned(*rows, slots, key))
          entries.push_back(
              {std::string(key.tail), *metadata::decode_dentry(at.value(), directory)});
    std::ranges::sort(entries, {}, &NamedDentry::name);
    return entries;
  }

 private:
  std::deque<metadata::BTree> settled_;
  std::vector<std::pair<metadata::SlotRange, const metadata::BTreeView*>> groups_;
};

// Returns the server losses that the block counts as tolerating. A file's replicated append log
// counts as its target policy, unlike a pack's log. A decided conversion to a weaker policy counts
// at once.
uint32_t losses_of_block(const OwnedRows& rows, const metadata::BlockRow& block) {
  uint32_t losses = block.policy.parity_shards();
  if (block.has_log()) {
    const auto owner = rows.file(block.append->file);
    const uint32_t target = block.append->target.parity_shards();
    losses = losses == 0 || (owner && owner->pack) ? std::min(losses, target) : target;
  }
  if (!block.converts_to || block.unchecked_from) return losses;
  return std::min(losses, block.converts_to->parity_shards());
}

void add_storage(const OwnedRows& rows, const metadata::FileRow& row, InventoryItem& item) {
  for (const metadata::Extent& extent : row.extents) {
    const auto block = rows.read<metadata::BlockRow>(metadata::key::block(extent.block));
    item.losses = std::min(item.losses, block ? losses_of_block(rows, *block) : 0);
  }
  if (row.pieces.empty() && row.segments.empty()) item.plain_bytes += row.stored_length();
  for (const metadata::Piece& piece : row.pieces) {
    if (piece.has_bytes() && !piece.sealed) item.plain_bytes += piece.length;
    if (piece.kind != metadata::PieceKind::kSpan) continue;
    if (const auto span = rows.file(piece.span)) add_storage(rows, *span, item);
  }
}

// A hard link has the labels of its own version, and the bytes of the file that it names.
void add_item(const OwnedRows& rows, const NamedDentry& entry, std::string path,
              std::vector<InventoryItem>& items) {
  const auto name = rows.file(entry.dentry.file());
  if (!name || has_label(name->attributes.labels, metadata::kMarkerLabel)) return;
  const metadata::FileHandle file = name->identity(entry.dentry.file());
  const metadata::FileRow row = name->posix.link ? rows.file(file).value_or(*name) : *name;
  const metadata::Labels& labels = name->attributes.labels;
  InventoryItem item{
      .path = std::move(path),
      .version = find_label(labels, metadata::LabelKind::kXattr, metadata::kVersionLabel)
                     .value_or(std::string(kUnversioned)),
      .noncurrent = metadata::is_version_name(entry.name),
      .file = file.file,
      .linked = row.posix.is_linked(),
      .length = row.length(),
      .appending = row.unsealed(),
      .modified = row.modified,
      .owner = row.attributes.owner,
      .mode = row.attributes.mode,
      .retained = has_label(labels, metadata::kRetentionLabel)};
  add_storage(rows, row, item);
  if (item.plain_bytes == item.length)
    item.plain_zeros = static_cast<uint64_t>(std::ranges::count(row.content, '\0'));
  items.push_back(std::move(item));
}

// Adds all files below `directory`, except reserved "%" names (uploads and directory markers).
void add_tree(const OwnedRows& rows, InodeId directory, const std::string& path, Inventory& out) {
  for (const NamedDentry& entry : rows.entries_in(directory)) {
    const std::string name(metadata::visible_name(entry.name));
    if (name.starts_with('%')) continue;
    if (entry.dentry.kind == metadata::EntryKind::kDirectory)
      add_tree(rows, entry.dentry.id, path + '/' + name, out);
    else
      add_item(rows, entry, path + '/' + name, out.items);
  }
}

}  // namespace

const InventoryItem* Inventory::current(std::string_view path) const {
  return first_item(
      items, [&](const InventoryItem& item) { return !item.noncurrent && item.path == path; });
}

const InventoryItem* Inventory::current(InodeId file) const {
  return first_item(
      items, [&](const InventoryItem& item) { return !item.noncurrent && item.file == file; });
}

const InventoryItem* Inventory::version(std::string_view path, std::string_view id) const {
  return first_item(
      items, [&](const InventoryItem& item) { return item.version == id && item.path == path; });
}

const InventoryItem* Inventory::in_trash(InodeId file) const {
  return first_item(trash, [&](const InventoryItem& item) { return item.file == file; });
}

uint64_t Inventory::bytes_below(std::string_view directory, bool linked) const {
  uint64_t bytes = 0;
  for (const InventoryItem& item : items)
    if (is_below(item.path, directory) && item.linked == linked) bytes += item.length;
  return bytes;
}

Inventory take_inventory(const GroupTables& groups, std::span<const std::string> buckets) {
  const OwnedRows rows(groups);
  Inventory out;
  for (const NamedDentry& top : rows.entries_in(metadata::kRootDirectory)) {
    const std::string path = '/' + top.name;
    if (std::ranges::count(buckets, path) > 0) add_tree(rows, top.dentry.id, path, out);
    if (path != "/.trash") continue;
    for (const NamedDentry& entry : rows.entries_in(top.dentry.id))
      if (entry.dentry.removed &&
          std::ranges::count(buckets, bucket_of(entry.dentry.removed->path)) > 0)
        add_item(rows, entry, "/.trash/" + entry.name, out.trash);
  }
  std::set<metadata::FileHandle> open;
  for (const metadata::Tables* group : groups)
    for (const auto& [lease, upload] : group->local().leases().uploads()) {
      if (upload.kind != metadata::LeaseKind::kClaim) continue;
      const metadata::FileRow claim = *group->file(lease);
      const auto row = group->file(*claim.holds);
      if (row && out.current(claim.holds->file) == nullptr &&
          std::ranges::count(buckets, bucket_of(claim.posix.claimed_path)) > 0 &&
          open.insert(*claim.holds).second)
        out.removed_open_bytes += row->length();
    }
  return out;
}

bool is_in_bucket(std::string_view path) { return !path.starts_with("/."); }

bool is_below(std::string_view path, std::string_view directory) {
  return path.starts_with(directory) && path.substr(directory.size()).starts_with('/');
}

std::string directory_of(std::string_view path) {
  return std::string(path.substr(0, path.rfind('/')));
}

std::string bucket_of(std::string_view path) {
  return std::string(path.substr(0, path.find('/', 1)));
}

}  // namespace dogfs::sim::mixed
