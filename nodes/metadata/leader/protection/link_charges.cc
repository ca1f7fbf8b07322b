#include "nodes/metadata/leader/protection/link_charges.h"

#include <algorithm>
#include <utility>

#include "core/namespace/rules/posix/inodes.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/trash_names.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kLinkedFilesPerEntry = 64;
constexpr size_t kLinkedFilesPerTransaction = 4;  // each file may cost rounds of locks
constexpr size_t kMovedTreesMax = 100'000;
constexpr Duration kLinkChargesIdleWait = 5s;
static_assert(kLinkedFilesPerEntry <= limits::kLingeringPerEntry);

// Whether this group's rows leave it possible that only further links of the file are live.
bool may_lack_live_first_name(const metadata::Tables& tables, metadata::FileHandle file) {
  const auto row = tables.file(file);
  if (!row) return true;
  if (!is_in_removal(tables, row->posix.place->directory)) return false;
  return std::ranges::any_of(row->posix.links, [&](metadata::FileHandle link) {
    const auto name = tables.file(link);
    return !name || tables.local().usage().find(name->posix.place->directory) == nullptr ||
           !is_in_removal(tables, name->posix.place->directory);
  });
}

}  // namespace

void LinkCharges::row_changed(const metadata::key::Parsed& key, std::string_view value, int sign) {
  if (key.tag != metadata::Tag::kDirectory || !in_term()) return;
  const InodeId directory(key.id);
  if (sign > 0 && directory != replaced_.directory) return;
  const InodeId parent = metadata::decode<metadata::DirectoryRow>(value)->parent;
  if (sign < 0) replaced_ = {directory, parent};
  // A tree without a former parent was not moved: an entry that removed it is being undone.
  if (!parent || !replaced_.former_parent || parent == replaced_.former_parent) return;
  if (moved_.size() < kMovedTreesMax)
    moved_.push_back(replaced_);
  else
    must_walk_trash_ = true;
  tree_moved_.notify();
}

void LinkCharges::visit_next_name() {
  const metadata::Tables& tables = current().tables();
  const auto name = tables.local().first_held_entry(walk_.back().directory, walk_.back().from);
  if (!name) return walk_.pop_back();
  walk_.back().from = name->name + '\0';
  if (name->dentry.kind == metadata::EntryKind::kDirectory)
    return walk_.push_back({name->dentry.id, ""});
  const auto row = tables.file(name->dentry.file());
  if (!row || !row->posix.is_linked()) return;
  // A removed link is left to the walk that meets the first name.
  if (row->posix.link && is_in_removal(tables, walk_.back().directory)) return;
  const metadata::FileHandle file = row->identity(name->dentry.file());
  if (may_lack_live_first_name(tables, file)) found_.push_back(file);
}

void LinkCharges::find_files() {
  const metadata::Tables& tables = current().tables();
  if (!fixes_protection(tables) || !tables.settings().serves_mounts ||
      tables.settings().importing) {
    walk_.clear();
    return moved_.clear();
  }
  if (std::exchange(must_walk_trash_, false))
    if (const auto trash = tables.dentry(metadata::kRootDirectory, metadata::kTrashName))
      walk_.push_back({trash->id, ""});
  const size_t most =
      tables.local().partitioned() ? kLinkedFilesPerTransaction : kLinkedFilesPerEntry;
  // The newest tree goes first, so that it does not wait for the walk of a large tree.
  for (auto budget = group_.budget(); budget.left() && found_.size() < most; budget.spend()) {
    if (moved_.empty() && walk_.empty()) return;
    if (moved_.empty()) {
      visit_next_name();
      continue;
    }
    const MovedTree tree = moved_.front();
    moved_.pop_front();
    if (is_in_removal(tables, tree.directory) || is_in_removal(tables, tree.former_parent))
      walk_.push_back({tree.directory, ""});
  }
}

Task<> LinkCharges::turn(Term /*term*/) {
  find_files();
  if (!found_.empty()) {
    const auto done = co_await current().propose(metadata::ChargeLiveLinks{found_});
    if (!done) env_.log().debug("hard links into the trash: {}", done.error());
    if (!done && !done.error().is(Code::kTooLarge)) co_return co_await env_.sleep(1s);
    found_.clear();
  }
  if (walk_.empty() && moved_.empty())
    co_await tree_moved_.wait_for(kLinkChargesIdleWait);
  else
    continue_soon();
}

}  // namespace dogfs::nodes
