#include "nodes/metadata/leader/unreadable_files.h"

#include <algorithm>
#include <utility>

#include "core/env/env.h"
#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/tables.h"
#include "nodes/metadata/leader/repair.h"
#include "nodes/metadata/state/metadata_group.h"

namespace dogfs::nodes {
namespace {

using metadata::EntryKind;
using metadata::Tag;

constexpr int kRestPerScan = 4;        // the pause between scans, as a multiple of their duration
constexpr size_t kFileRowsMax = 1000;  // more than kFilesMax: other groups name some of these files

}  // namespace

Task<> UnreadableFiles::turn(Term term) {
  std::set<BlockId> blocks = repair_.unreadable();
  const metadata::SlotRange own = current().tables().local().slots();
  for (const BlockId block : of_all_groups_)
    if (!own.contains(slot_of(block))) blocks.insert(block);
  if (blocks == blocks_ || (!blocks.empty() && env_.now() < next_scan_)) co_return;
  const Instant begun = env_.now();
  co_await find(term, std::move(blocks));
  next_scan_ = env_.now() + std::min<Duration>(kRestPerScan * (env_.now() - begun), 1min);
}

Task<> UnreadableFiles::find(Term term, std::set<BlockId> blocks) {
  DamagedRows harmed;
  const DamagePredicate has_block = [&blocks](const metadata::FileRow& row) {
    return std::ranges::any_of(row.extents,
                               [&](const auto& extent) { return blocks.contains(extent.block); });
  };
  if (!blocks.empty()) co_await find_harmed(term, has_block, harmed);
  // Follow spans (rows that hold parts of files) up to their files, one scan per level. Use the
  // name stored with such a file, since the group that has its directory entry knows no spans.
  harmed.remembered.clear();
  while (!harmed.spans.empty() && group_.leads(term)) {
    const DamagePredicate has_span = [spans = std::exchange(harmed.spans, {})](
                                         const metadata::FileRow& row) {
      return std::ranges::any_of(row.spans(), [&](auto span) { return spans.contains(span.file); });
    };
    co_await find_harmed(term, has_span, harmed);
  }
  const std::set<InodeId>& files = harmed.files;
  places_.clear();
  if (!files.empty()) co_await find_places(term, EntryKind::kFile, files);
  std::set<InodeId> above;
  const auto& tables = current().tables();
  for (const auto& [file, place] : places_)
    for (InodeId directory = place.directory; directory && directory != metadata::kRootDirectory;
         directory = tables.parent(directory))
      above.insert(directory);
  if (!above.empty()) co_await find_places(term, EntryKind::kDirectory, above);
  paths_.clear();
  for (const InodeId file : files) {
    if (paths_.size() == kFilesMax) break;
    if (places_.contains(file))
      paths_.push_back(path_of(file));
    else if (const auto last = harmed.remembered.find(file); last != harmed.remembered.end())
      paths_.push_back(fmt::format(".../{}", metadata::visible_name(last->second.name)));
  }
  std::ranges::sort(paths_);
  blocks_ = std::move(blocks);
}

Task<> UnreadableFiles::find_harmed(Term term, DamagePredicate harms, DamagedRows& found) {
  const InodeId packs = current().tables().local().usage().packs();
  co_await scan(term, [&](const metadata::key::Parsed& key, std::string_view bytes) {
    if (key.tag != Tag::kFile || InodeId(key.id) == packs) return;
    const bool is_span = metadata::peek_file_state(bytes) == metadata::FileState::kSpan;
    std::set<InodeId>& rows = is_span ? found.spans : found.files;
    if (rows.size() >= kFileRowsMax) return;
    const auto row = metadata::decode<metadata::FileRow>(bytes);
    if (!row || !harms(*row)) return;
    const InodeId id = metadata::key::file_of(key.tail);
    rows.insert(id);
    for (const metadata::FileHandle link : row->posix.links) rows.insert(link.file);
    if (const auto& place = row->posix.place)
      found.remembered[id] = {place->directory, place->name};
  });
}

// Visits all rows, and stops early if this server loses the leadership.
Task<> UnreadableFiles::scan(Term term, Visit visit) {
  for (std::string next;;) {
    const auto& rows = current().tables().local().tree();
    auto at = rows.seek(next);
    for (const auto budget = group_.budget(); budget.left() && at.valid(); at.next())
      if (const auto key = metadata::key::parse(at.key())) visit(*key, at.value());
    if (!at.valid()) co_return;
    next = at.key();
    co_await rest();
    if (!group_.leads(term)) co_return;
  }
}

Task<> UnreadableFiles::find_places(Term term, EntryKind kind, std::set<InodeId> wanted) {
  co_await scan(term, [&](const metadata::key::Parsed& key, std::string_view bytes) {
    if (key.tag != Tag::kDentry) return;
    const InodeId directory(key.id);
    const auto entry = metadata::decode_dentry(bytes, directory);
    if (entry && entry->kind == kind && wanted.contains(entry->id))
      places_[entry->id] = {directory, std::string(key.tail)};
  });
}

// A path that was renamed during the scans may lack its first names.
std::string UnreadableFiles::path_of(InodeId file) const {
  std::string path;
  for (auto at = places_.find(file); at != places_.end(); at = places_.find(at->second.directory))
    path.insert(0, fmt::format("/{}", metadata::visible_name(at->second.name)));
  return metadata::is_version_name(places_.at(file).name) ? path + " (a noncurrent version)" : path;
}

}  // namespace dogfs::nodes
