#include "core/namespace/snapshots/snapshot_view.h"

#include <algorithm>
#include <cstdint>
#include <ranges>
#include <utility>
#include <variant>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/pack_path.h"
#include "core/namespace/api/path.h"
#include "core/namespace/partition/conflict.h"
#include "core/namespace/rules/cluster/preconditions.h"
#include "core/namespace/rules/objects/key_page.h"
#include "core/namespace/rules/objects/key_place.h"
#include "core/namespace/rules/objects/key_walk.h"
#include "core/namespace/rules/objects/object_reads.h"
#include "core/namespace/rules/objects/request_checks.h"
#include "core/namespace/rules/snapshots/records.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/access/id_allocation.h"
#include "core/namespace/store/access/object_rows.h"
#include "core/namespace/store/groups/packing.h"
#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

constexpr size_t kSnapshotWantsMax = 2048;

template <class... Kinds>
bool is_query_among(const Query& query) {
  return (std::holds_alternative<Kinds>(query) || ...);
}

}  // namespace

bool reads_tree(const Query& query) {
  return is_query_among<StatQuery, ListQuery, LocateQuery, UseQuery, BucketQuery, ObjectQuery,
                        ObjectsQuery, UploadsQuery, PartsQuery, InodeQuery, ImageQuery,
                        SnapshotFileQuery, SnapshotChangesQuery>(query);
}

SnapshotView::SnapshotView(SnapshotSource& source, const TreeSnapshot& record)
    : source_(source),
      record_(record),
      machine_(Tables::view_over(source.own(), source.own().settings().trash_clock), LogIndex()),
      tables_(machine_.tables()) {
  shown_.todays_bucket = std::bind_front(&SnapshotView::current_bucket_row, this);
  tables_.store().show(&shown_);
  tables_.store().set_guard(this);
}

Result<> SnapshotView::run(SnapshotSource& source, SnapshotNumber snapshot,
                           const std::function<void(SnapshotView&)>& read) {
  if (source.own().settings().importing)
    return fail(Code::kUnavailable, "an import is under way; try again later");
  const auto record = source.own().local().snapshots().records.find(snapshot);
  if (record == source.own().local().snapshots().records.end())
    return fail(no_such_snapshot(snapshot));
  SnapshotView view(source, record->second);
  const auto conflict = catch_conflict([&] { read(view); });
  if (!conflict) return {};
  if (conflict->changed)
    return fail(Code::kUnavailable, "the file's bytes are being moved; try again");
  if (conflict->locked)
    return fail(Code::kUnavailable, "the bucket's settings are being changed; try again");
  if (source.wants().empty())
    return fail(Code::kNotFound, "the file or directory is not in snapshot {}, or that was deleted",
                shown(record->second.name));
  view.request_neighbours(std::string(source.wants().front().keys.begin));
  for (const auto& [directory, scan] : view.scans_)
    catch_conflict([&] { view.request_next_entries(scan); });
  return {};
}

// --- Rows ---

void SnapshotView::find_path_from_root() {
  if (std::exchange(has_path_from_root_, true)) return;
  InodeId directory = kRootDirectory;
  const auto names = parse_path(record_.path);
  for (const std::string_view name : *names) {
    only_names_[directory] = {std::string(name)};
    const auto entry = tables_.dentry(directory, name);
    if (!entry || entry->kind != EntryKind::kDirectory) return;
    directory = entry->id;
  }
}

bool SnapshotView::shows(const key::Parsed& name) {
  find_path_from_root();
  const InodeId directory(name.id);
  if (directory == kRootDirectory && name.tail == kPacksDirectory.substr(1)) return false;
  if (const auto only = only_names_.find(directory); only != only_names_.end())
    return name.tag == Tag::kDentry && std::ranges::count(only->second, name.tail) > 0;
  return directory != shared_out_ ||
         tables_.local().owns_slot(owning_slot(name, tables_.unguarded().shared(directory)));
}

void SnapshotView::read(const std::string& key) {
  const auto parsed = key::parse(key);
  if (!parsed || (is_name_key(*parsed) && !shows(*parsed)) || known_.contains(key)) return;
  if (is_name_key(*parsed)) read(key::directory(InodeId(parsed->id)));
  if (parsed->tag == Tag::kRingKey)
    load(key, {std::string(source_.own().unguarded().tree().find(key).value_or(""))});
  else if (is_tree_row(parsed->tag) || parsed->tag == Tag::kBlock)
    load(key, source_.row(parsed->tag == Tag::kBlock ? 0 : snapshot(), key));
}

// A dangling name or extent would crash the query. Here it only aborts the read, because a snapshot
// can be deleted at any time.
void SnapshotView::load(const std::string& key, OldRow row) {
  if (!known_.insert(key).second) return;
  const Tag tag = key::tag_of(key);
  if (!row.exists()) {
    if (tag == Tag::kDirectory || tag == Tag::kFile || tag == Tag::kBlock) throw_conflict({});
    return;
  }
  // The rows of a file and of its block may come from two groups, and a move may lie between them.
  if (tag == Tag::kBlock && decode<BlockRow>(row.value)->is_garbage())
    throw_conflict({.changed = has_snapshot_references(tables_) && tables_.local().partitioned()});
  if (tag == Tag::kDirectory) {
    const InodeId id(key::id_of(key));
    if (const SharedDirectory* mark = source_.mark(snapshot(), id))
      tables_.store().load(key::shared(id), pack(*mark));
    if (!row.name.empty()) shown_.directory_names[id] = std::move(row.name);
  } else if (tag == Tag::kFile) {
    FileRow file = *decode<FileRow>(row.value);
    if (file.extents.size() + file.posix.links.size() > 1) files_.push_back(key);
    // A removed hard link's row may overstate the storage policy, so consult the linked file.
    if (file.posix.link && file.block_count() > 0) {
      const auto linked = source_.try_row(snapshot(), key::file(file.posix.link->file));
      if (linked && linked->exists() &&
          peek_file_policy(linked->value).is_weaker_than(file.policy)) {
        file.policy = peek_file_policy(linked->value);
        row.value = encode(file, true);
      }
    }
    if (file.unsealed()) {
      file.extents.pop_back();
      row.value = encode(file, true);
    }
  }
  tables_.store().load(key, row.value);
}

void SnapshotView::read_first(const KeyInterval& keys, SlotRange slots) {
  if (key::tag_of(keys.begin) != Tag::kDentry) return;
  find_path_from_root();
  const InodeId directory(key::id_of(keys.begin));
  if (const auto only = only_names_.find(directory); only != only_names_.end()) {
    for (const std::string& name : only->second) read(key::dentry(directory, name));
    return;
  }
  if (const SlotRange own = tables_.local().slots(); directory == shared_out_) {
    if (!slots.meets(own)) return;
    slots = own;
  }
  auto name = source_.first_name(snapshot(), keys, slots);
  if (name && !shows(*key::parse(name->key)))
    name = source_.first_name(snapshot(), {name->key + '\0', keys.end}, slots);
  if (!name) return;
  if (keys.end.size() == sizeof(directory.value) + 1)  // a scan to the directory's end
    scans_[directory] = {{name->key, keys.end}, slots};
  load(name->key, {std::move(name->value)});
}

std::optional<DirectoryRow> SnapshotView::current_bucket_row(std::string_view name, InodeId id) {
  const OldRow entry = source_.row(0, key::dentry(kRootDirectory, name));
  if (!entry.exists() || decode_dentry(entry.value, kRootDirectory)->id != id) return std::nullopt;
  const OldRow bucket = source_.row(0, key::directory(id));
  return bucket.exists() ? std::optional(*decode<DirectoryRow>(bucket.value)) : std::nullopt;
}

// --- Reading ahead, so that a read needs few rounds ---

// Prefetches the next blocks of a missing block's file, or the other hard links of a file.
void SnapshotView::request_neighbours(const std::string& missing) {
  const bool is_block = key::tag_of(missing) == Tag::kBlock;
  if (files_.empty() || (!is_block && key::tag_of(missing) != Tag::kFile)) return;
  const FileRow file = *decode<FileRow>(*tables_.unguarded().tree().find(files_.back()));
  if (!is_block) {
    for (const FileHandle link : file.posix.links) source_.try_row(snapshot(), key::file(link));
    return;
  }
  auto at = std::ranges::find(file.extents, BlockId(key::id_of(missing)), &Extent::block);
  for (size_t i = 0; at != file.extents.end() && i <= limits::kBlocksPerLocation; ++at, ++i)
    source_.try_row(0, key::block(at->block));
}

void SnapshotView::request_next_entries(Scan scan) {
  const bool wants_times = key::tag_of(source_.wants().front().keys.begin) == Tag::kTimes;
  for (uint32_t i = 0; i < source_.reach() && source_.wants().size() < kSnapshotWantsMax; ++i) {
    if (++names_ahead_ > 2 * kSnapshotWantsMax) return;
    const auto name = source_.first_name(snapshot(), scan.rest, scan.slots);
    if (!name) return;
    scan.rest.begin = name->key + '\0';
    const DentryRow entry = *decode_dentry(name->value, InodeId(key::id_of(name->key)));
    if (tables_.local().owns(entry.id)) continue;
    const bool is_file = entry.kind == EntryKind::kFile;
    const std::string named = is_file ? key::file(entry.file()) : key::directory(entry.id);
    if (!source_.try_row(snapshot(), named) || is_file) continue;
    if (wants_times) source_.try_row(snapshot(), key::times(entry.id));
    if (!source_.descends()) continue;
    catch_conflict([&] {
      source_.first_name(snapshot(), key::all_of(entry.id.value, Tag::kDentry),
                         slots_of_names(entry.id, source_.mark(snapshot(), entry.id)));
    });
  }
}

std::optional<Elsewhere> SnapshotView::better_group_for_query() const {
  if (source_.wants().size() != 1 || !scans_.empty()) return std::nullopt;
  const SnapshotRowRequest& want = source_.wants().front();
  if (want.snapshot == 0 || want.slots.size() > 1 || tables_.local().slots().meets(want.slots))
    return std::nullopt;
  if (known_.empty()) return Elsewhere{.slot = want.slots.first, .directory = {}};
  if (key::tag_of(want.keys.begin) != Tag::kDentry) return std::nullopt;
  const InodeId directory(key::id_of(want.keys.begin));
  const SlotRange names = slots_of_names(directory, tables_.unguarded().shared(directory));
  return Elsewhere{want.slots.first, directory, tables_.unguarded().usage().depth(directory),
                   names.first, names.last};
}

// --- Partial answers ---

// Hides all siblings on the path to the listed prefix, so that the walk needs no other groups.
std::optional<InodeId> SnapshotView::focus_on_keys(const ObjectsQuery& query) {
  source_.descend();
  const InodeId bucket = find_bucket(tables_, query.bucket).id;
  if (!bucket || (query.versions && tables_.bucket(bucket).versioning != Versioning::kNever &&
                  find_old_versions(tables_, bucket)))
    return std::nullopt;
  std::vector<std::string> names = directories_of_prefix(query.range.prefix);
  names.emplace_back(kLastPiece);
  const KeyPlace place = place_of(tables_, bucket, names);
  for (size_t i = 0; i < place.directories.size() && i + 1 < names.size(); ++i)
    only_names_.try_emplace(place.directories[i], std::vector{names[i], dormant_name(names[i])});
  return place.parent() ? std::optional(place.parent()) : std::nullopt;
}

std::optional<QueryFanOut> SnapshotView::focus(const Query& query) {
  if (!tables_.local().partitioned()) return std::nullopt;
  std::optional<InodeId> directory;
  if (const auto* keys = std::get_if<ObjectsQuery>(&query)) directory = focus_on_keys(*keys);
  if (const auto* list = std::get_if<ListQuery>(&query))
    if (const auto entry = entry_at(tables_, list->path);
        entry && entry->kind == EntryKind::kDirectory)
      directory = entry->id;
  if (!directory || only_names_.contains(*directory)) return std::nullopt;
  read(key::directory(*directory));
  const SlotRange slots = slots_of_names(*directory, tables_.unguarded().shared(*directory));
  if (slots.size() == 1) return std::nullopt;
  shared_out_ = *directory;
  return QueryFanOut{slots, *directory};
}

PartialAnswer SnapshotView::share_of_keys(ObjectsQuery query, const KeyPortion& portion) const {
  query.range.limit = std::min(query.range.limit, portion.usual);
  if (query.range.limit == 0) return {KeyListing{ObjectOutcome::kDone}};
  InodeId bucket = shared_out_;  // its ancestors are loaded; walk up to the bucket
  while (tables_.unguarded().usage().depth(bucket) > 1) bucket = tables_.parent(bucket);
  PartialAnswer share;
  KeyPage page(query.range);
  page.markers = &share.notes.markers;
  KeyWalk walk(tables_, bucket, query.versions);
  walk.skip_to(page.floor());
  while (const auto found = walk.next(query.range.prefix)) {
    // Every metadata group sees the directory's own key, but only its owner lists that key.
    const bool is_foreign =
        found->home.directory == shared_out_ &&
        !tables_.local().owns_slot(slot_of_name(tables_, shared_out_, found->home.name));
    if (!is_foreign && !list_key(tables_, query, *found, walk, page)) break;
  }
  share.answer = std::move(page.out);
  return share;
}

}  // namespace dogfs::metadata
