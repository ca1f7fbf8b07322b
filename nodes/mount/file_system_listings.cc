// FileSystem: listings. A listing continues by name, so removals skip nothing, and it holds one
// page however large the directory is.

#include "core/namespace/api/reserved_names.h"
#include "nodes/mount/errors.h"
#include "nodes/mount/file_system.h"
#include "nodes/mount/translation/escaped_names.h"

namespace dogfs::mount {
namespace {

constexpr uint64_t kDotEntries = 2;
// Small, so that a program that looks at a few names gets them at once.
constexpr uint32_t kFirstPageEntries = 256;

}  // namespace

struct FileSystem::Listing {
  InodePointer directory;
  std::map<uint64_t, std::string> starts = {{0, ""}};  // of each page: its index, the name before
  uint64_t first = 0;                                  // the index of the page's first entry
  std::optional<metadata::Listing> page;
  Asked asked = {};

  bool has(uint64_t index) const {
    return page && index >= first && (index - first < page->entries.size() || !page->more);
  }
};

Task<Outcome<HandleNumber>> FileSystem::open_directory(NodeNumber node) {
  CO_TRY(directory, parts_.inodes.held(node));
  if (!directory->is_directory()) co_return refuse(ENOTDIR);
  if (parts_.is_users()) CO_TRY_VOID(co_await calls_.inspect(directory, {.access = 4}));
  listings_.emplace(++last_handle_,
                    std::make_shared<Listing>(Listing{.directory = std::move(directory)}));
  co_return last_handle_;
}

Task<Outcome<>> FileSystem::fetch_page(std::shared_ptr<Listing> listing, uint64_t index) {
  while (!listing->has(index)) {
    const auto [first, after] = *std::prev(listing->starts.upper_bound(index));
    const Asked asked = parts_.inodes.now();
    CO_TRY(page, co_await calls_.list(listing->directory, after,
                                      first == 0 ? kFirstPageEntries : limits::kListPageMax));
    listing->starts.erase(listing->starts.upper_bound(first), listing->starts.end());
    page.more = page.more && !page.entries.empty();
    std::string last = page.more ? page.entries.back().name : "";
    std::erase_if(page.entries, [&](const metadata::ListEntry& entry) {
      return (entry.name.starts_with('.') || entry.name.starts_with('%')) &&
             metadata::is_bookkeeping(listing->directory->path_of(entry.name));
    });
    if (page.more) listing->starts[first + page.entries.size()] = std::move(last);
    listing->first = first;
    listing->page = std::move(page);
    listing->asked = asked;
  }
  co_return Outcome<>();
}

// A page that is older than a change of its directory must not bring back a name.
Entry FileSystem::listed_entry(const Listing& listing, const metadata::ListEntry& listed,
                               InodePointer& inode) {
  const metadata::Attributes& attributes = listed.attributes;
  const Duration age = parts_.env.now() - listing.asked.when;
  if (!attributes.status || attributes.appending || age >= parts_.options.cache_for ||
      listing.asked.own_changes < listing.directory->own_change)
    return {};
  // A listing does not wait for the name service. The kernel's lookup of the name does.
  if (!owners_.shown_id(Owners::Kind::kUser, attributes.status->owner) ||
      !owners_.shown_id(Owners::Kind::kGroup, attributes.status->group))
    return {};
  InodePointer found = parts_.inodes.get(attributes.status->file);
  if (parts_.inodes.number_of(*found) == kRootNode) return {};
  inode = std::move(found);
  parts_.inodes.find_at(*inode, listing.directory, listed.name);
  parts_.inodes.accept(*inode, *attributes.status, listing.asked);
  if (!attributes.link_target.empty()) inode->target = attributes.link_target;
  Entry entry = entry_of(*inode);
  entry.valid_for -= age;
  return entry;
}

Task<Outcome<>> FileSystem::read_directory(HandleNumber handle, uint64_t offset, bool plus,
                                           EntryTaker add) {
  const auto found = listings_.find(handle);
  if (found == listings_.end()) co_return refuse(EBADF);
  const std::shared_ptr<Listing> listing = found->second;
  const Inode& directory = *listing->directory;
  if (offset == 0) listing->page.reset();
  const uint64_t index = std::max(offset, kDotEntries) - kDotEntries;
  if (const auto fetched = co_await fetch_page(listing, index); !fetched)
    co_return refuse(fetched.error() == ESTALE ? ENOENT : fetched.error());

  for (; offset < kDotEntries; ++offset) {
    const Inode& meant = offset == 1 && directory.parent ? *directory.parent : directory;
    const Stat stat{.inode = numbers_.of(meant.file.file), .is_directory = true};
    if (!add({offset == 0 ? "." : "..", {.stat = stat}, offset + 1})) co_return Outcome<>();
  }
  const std::vector<metadata::ListEntry>& entries = listing->page->entries;
  for (uint64_t at = index - listing->first; at < entries.size(); ++at) {
    const metadata::Attributes& attributes = entries[at].attributes;
    InodePointer inode;
    Entry entry = plus ? listed_entry(*listing, entries[at], inode) : Entry();
    entry.stat.inode = numbers_.of(attributes.id);
    entry.stat.is_directory = attributes.kind == metadata::EntryKind::kDirectory;
    entry.stat.type = attributes.type;
    if (!add({local_name(entries[at].name), entry, ++offset})) break;
    if (!inode) continue;
    parts_.inodes.hold(inode);
    calls_.settle_caches_soon(inode);
  }
  co_return Outcome<>();
}

}  // namespace dogfs::mount
