#include "nodes/mount/caches/dentry_cache.h"

#include <algorithm>

namespace dogfs::mount {
namespace {

// The cache holds one name per this much mount memory. A name and its inode take about a tenth.
constexpr size_t kBudgetBytesPerName = 16 * limits::kKiB;

}  // namespace

DentryCache::DentryCache(const InodeTable& inodes, size_t memory_bytes)
    : inodes_(inodes), names_max_(memory_bytes / kBudgetBytesPerName) {}

std::optional<DentryCache::Answer> DentryCache::find(const Inode& directory, Kind kind,
                                                     const std::string& name) const {
  if (places_.empty()) return {};
  const auto found = places_.find({directory.file.file, kind, name});
  if (found == places_.end() || !is_kept(*found->second)) return {};
  return found->second->answer;
}

// Serves only the name that the inode was last seen under, since an open validates only that name.
std::optional<DentryCache::Answer> DentryCache::find_name(const Inode& directory,
                                                          const std::string& name) const {
  auto answer = find(directory, Kind::kName, name);
  if (!answer || !answer->inode) return answer;
  const Inode& inode = *answer->inode;
  if (inode.parent.get() != &directory || inode.name != name || !inodes_.is_fresh(inode) ||
      !inodes_.keeps(inode, answer->asked))
    return {};
  return answer;
}

std::optional<DentryCache::Answer> DentryCache::find_page(const Inode& directory,
                                                          const std::string& after) const {
  return find(directory, Kind::kPage, after);
}

// Also drops a cached listing page that the answer contradicts.
void DentryCache::keep_name(const InodePointer& directory, const std::string& name,
                            const Answer& answer) {
  keep(directory, Kind::kName, name, answer);
  if (places_.empty()) return;
  const auto end = places_.lower_bound({directory->file.file, Kind::kPage, name});
  for (auto next = places_.lower_bound({directory->file.file, Kind::kPage, ""}); next != end;) {
    const Place place = next++->second;
    const metadata::Listing& page = place->answer.page;
    const auto listed =
        std::ranges::lower_bound(page.entries, name, {}, &metadata::ListEntry::name);
    if (listed == page.entries.end() && page.more) continue;
    const bool is_listed = listed != page.entries.end() && listed->name == name;
    if (answer.inode ? !is_listed || listed->attributes.id != answer.inode->file.file : is_listed)
      drop(place);
  }
}

// Also drops cached "not found" results for the listed names, so that a program can open them.
void DentryCache::keep_page(const InodePointer& directory, const std::string& after,
                            const Answer& answer) {
  keep(directory, Kind::kPage, after, answer);
  if (places_.empty()) return;
  for (const metadata::ListEntry& listed : answer.page.entries) {
    const auto found = places_.find({directory->file.file, Kind::kName, listed.name});
    if (found != places_.end() && !found->second->answer.inode) drop(found->second);
  }
}

void DentryCache::keep(const InodePointer& directory, Kind kind, const std::string& name,
                       const Answer& answer) {
  if (!inodes_.keeps(*directory, answer.asked)) return;
  const Key key{directory->file.file, kind, name};
  if (const auto found = places_.find(key); found != places_.end()) {
    if (found->second->answer.asked.when > answer.asked.when) return;
    drop(found->second);
  }
  places_[key] = oldest_first_.insert(oldest_first_.end(), {key, directory, answer});
  names_ += 1 + answer.page.entries.size();
  while (!oldest_first_.empty()) {
    const Kept& oldest = oldest_first_.front();
    if (names_ <= names_max_ && is_kept(oldest)) return;
    drop(oldest_first_.begin());
  }
}

bool DentryCache::is_kept(const Kept& kept) const {
  RequestTime asked = kept.answer.asked;
  if (kept.answer.inode && asked.own_changes >= kept.directory->unknown_change)
    asked.own_changes = kept.directory->own_change;
  return inodes_.keeps(*kept.directory, asked);
}

void DentryCache::forget_name(const Inode& directory, const std::string& name) {
  if (places_.empty()) return;
  const auto found = places_.find({directory.file.file, Kind::kName, name});
  if (found != places_.end()) drop(found->second);
}

void DentryCache::drop(Place place) {
  names_ -= 1 + place->answer.page.entries.size();
  places_.erase(place->key);
  oldest_first_.erase(place);
}

}  // namespace dogfs::mount
