#include "sim/check/mixed/inventory.h"

#include <algorithm>
#include <utility>

#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/tables.h"

namespace dogfs::sim::mixed {
namespace {

using metadata::Tables;

template <class Condition>
const Item* first_item(const std::vector<Item>& items, Condition condition) {
  const auto found = std::ranges::find_if(items, condition);
  return found == items.end() ? nullptr : &*found;
}

std::vector<Tables::Entry> entries_in(const Tables& tables, InodeId directory) {
  std::vector<Tables::Entry> entries;
  for (auto entry = tables.first_entry(directory, ""); entry;
       entry = tables.first_entry(directory, entry->name + '\0'))
    entries.push_back(*entry);
  return entries;
}

void add_storage(const Tables& tables, const metadata::FileRow& row, Item& item) {
  for (const metadata::Extent& extent : row.extents) {
    const auto block = tables.block(extent.block);
    item.losses = std::min(item.losses, block ? block->policy.parity_shards() : 0);
    if (block && block->append)
      item.losses = std::min(item.losses, block->append->target.parity_shards());
  }
  if (row.pieces.empty() && row.segments.empty()) item.plain_bytes += row.stored_length();
  for (const metadata::Piece& piece : row.pieces) {
    if (piece.has_bytes() && !piece.sealed) item.plain_bytes += piece.length;
    if (piece.kind != metadata::PieceKind::kSpan) continue;
    if (const auto span = tables.file(piece.span)) add_storage(tables, *span, item);
  }
}

// A further name has the labels of its own version, and the bytes of the file that it leads to.
void add_item(const Tables& tables, const Tables::Entry& entry, std::string path,
              std::vector<Item>& items) {
  const auto name = tables.file(entry.dentry.file());
  if (!name || has_label(name->attributes.labels, metadata::kMarkerLabel)) return;
  const metadata::FileHandle file = name->identity(entry.dentry.file());
  const metadata::FileRow row = name->posix.link ? tables.file(file).value_or(*name) : *name;
  const metadata::Labels& labels = name->attributes.labels;
  Item item{.path = std::move(path),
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
  add_storage(tables, row, item);
  items.push_back(std::move(item));
}

// Reserved names hold multipart uploads and directory markers.
void add_tree(const Tables& tables, InodeId directory, const std::string& path, Inventory& out) {
  for (const Tables::Entry& entry : entries_in(tables, directory)) {
    const std::string name(metadata::visible_name(entry.name));
    if (name.starts_with('%')) continue;
    if (entry.dentry.kind == metadata::EntryKind::kDirectory)
      add_tree(tables, entry.dentry.id, path + '/' + name, out);
    else
      add_item(tables, entry, path + '/' + name, out.items);
  }
}

}  // namespace

const Item* Inventory::current(std::string_view path) const {
  return first_item(items, [&](const Item& item) { return !item.noncurrent && item.path == path; });
}

const Item* Inventory::current(InodeId file) const {
  return first_item(items, [&](const Item& item) { return !item.noncurrent && item.file == file; });
}

const Item* Inventory::version(std::string_view path, std::string_view id) const {
  return first_item(items,
                    [&](const Item& item) { return item.version == id && item.path == path; });
}

const Item* Inventory::in_trash(InodeId file) const {
  return first_item(trash, [&](const Item& item) { return item.file == file; });
}

uint64_t Inventory::bytes_below(std::string_view directory, bool linked) const {
  uint64_t bytes = 0;
  for (const Item& item : items)
    if (is_below(item.path, directory) && item.linked == linked) bytes += item.length;
  return bytes;
}

Inventory take_inventory(const Tables& tables, std::span<const std::string> buckets) {
  Inventory out;
  for (const std::string& bucket : buckets)
    if (const auto top = tables.dentry(metadata::kRootDirectory, bucket.substr(1)))
      add_tree(tables, top->id, bucket, out);
  const auto trash = tables.dentry(metadata::kRootDirectory, ".trash");
  if (!trash) return out;
  for (const Tables::Entry& entry : entries_in(tables, trash->id))
    if (entry.dentry.removed &&
        std::ranges::count(buckets, bucket_of(entry.dentry.removed->path)) > 0)
      add_item(tables, entry, "/.trash/" + entry.name, out.trash);
  return out;
}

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
