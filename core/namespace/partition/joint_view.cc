#include "core/namespace/partition/joint_view.h"

#include <algorithm>
#include <utility>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/pack_path.h"
#include "core/namespace/partition/row_locks.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/groups/holding_groups.h"
#include "core/namespace/store/groups/step_size.h"
#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

constexpr size_t kBlocksWantedAhead = 512;
constexpr size_t kBacklogAhead = 64;

std::string mark_key(const key::Parsed& key) {
  if (key.tag == Tag::kDirectory) return key::shared(InodeId(key.id));
  return key.tag == Tag::kFile ? key::shared(file_in(key)) : "";
}

WantedLock want_block(BlockId block) {
  return {SlotRange::of(slot_of(block)),
          WantedLock::Kind::kRows,
          {key::block(block), key::all_of(block.value, Tag::kReferrer).end}};
}

}  // namespace

std::array<KeyInterval, 4> keys_of_name(InodeId directory, const std::string& name) {
  return {KeyInterval::of(key::dentry(directory, name)),
          KeyInterval::of(key::dentry(directory, dormant_name(name))),
          key::all_of(directory.value, Tag::kDentry, std::string(kVersionSign) + name + '\0'),
          key::all_of(directory.value, Tag::kVersionId, name + '\0')};
}

JointView::JointView(const RowSources& sources, Tables& tables)
    : sources_(sources), tables_(&tables) {
  known_.insert(key::settings());
  tables_->store().set_guard(this);
}

bool JointView::is_fresh(const key::Parsed& key) const {
  if (key.tag == Tag::kBlock) return fresh_blocks_.contains(key.id);
  const bool names_file = is_file_key(key) || key.tag == Tag::kReferrer;
  if (names_file && fresh_inodes_.contains(key::file_of(key.tail).value)) return true;
  return (key.tag == Tag::kReferrer ? fresh_blocks_ : fresh_inodes_).contains(key.id);
}

void JointView::read(const std::string& key) {
  if (known_.contains(key)) return;
  const auto parsed = key::parse(key);
  if (!parsed && key == key::tunables()) require_readable(sources_.own(), key);
  if (!parsed || is_fresh(*parsed)) return;
  const InodeId id(parsed->id);
  if (parsed->tag == Tag::kShared)
    return read(parsed->tail.empty() ? key::directory(id) : key::file(file_in(*parsed)));
  if (is_name_key(*parsed)) read(key::directory(id));
  const SharedDirectory* shared = is_name_key(*parsed) ? tables_->unguarded().shared(id) : nullptr;
  const Slot owner = owning_slot(*parsed, shared);
  const std::string mark = mark_key(*parsed);
  const auto found = sources_.find(key, mark, owner, is_everywhere(*parsed, shared));
  if (!found) throw_conflict({.wants = locks_wanted_for(*parsed, owner)});
  // A stale read may see a dangling reference, on which the query would crash. Abort it instead.
  if (sources_.stale() && !found->value && (!mark.empty() || parsed->tag == Tag::kBlock))
    throw_conflict({.changed = true});
  known_.insert(key);
  if (found->mark) tables_->store().load(mark, *found->mark);
  if (found->value) load(*parsed, key, *found->value);
}

void JointView::load(const key::Parsed& parsed, const std::string& key, std::string_view value) {
  tables_->store().load(key, value);
  if (parsed.tag == Tag::kFile) {
    const FileRow row = *decode<FileRow>(value);
    for (const Extent& extent : row.extents) blocks_of_files_.push_back(extent.block);
    if (!row.posix.links.empty()) kin_.push_back(row.posix.links);
    if (auto spans = row.spans(); !spans.empty()) kin_.push_back(std::move(spans));
  }
  if (parsed.tag != Tag::kDentry) return;
  const InodeId parent(parsed.id);
  const DentryRow entry = *decode_dentry(value, parent);
  if (entry.kind == EntryKind::kDirectory) {
    const auto above = levels_.find(parent);
    const size_t depth = above == levels_.end() ? 1 : above->second.depth + 1;
    levels_[entry.id] = {parent, std::string(name_in(parsed)), depth};
  }
  // Load the row of /.packs with its name, because only that row marks the directory as special.
  if (parent == kRootDirectory && parsed.tail == kPacksDirectory.substr(1))
    read(key::directory(entry.id));
}

// The locks for a missing row, with prefetching: a name's versions, a block's neighbours in its
// file, or a file's other hard links and extent-tree rows.
std::vector<WantedLock> JointView::locks_wanted_for(const key::Parsed& key, Slot owner) {
  const SlotRange slots = SlotRange::of(owner);
  std::vector<WantedLock> out{{slots, WantedLock::Kind::kRows, KeyInterval::of(key::of(key))}};
  if (is_name_key(key)) {
    for (const KeyInterval& keys : keys_of_name(InodeId(key.id), std::string(name_in(key))))
      out.push_back({slots, WantedLock::Kind::kRows, keys});
  } else if (key.tag == Tag::kFile) {
    for (const std::vector<FileHandle>& kin : kin_) {
      if (std::ranges::find(kin, file_in(key)) == kin.end()) continue;
      for (const FileHandle file : kin)
        if (const std::string row = key::file(file); !known_.contains(row))
          out.push_back(
              {SlotRange::of(slot_of(file.file)), WantedLock::Kind::kRows, KeyInterval::of(row)});
    }
  } else if (key.tag == Tag::kSlot) {
    // An id counter is read only to be incremented, so request its write lock at once.
    out.push_back({slots, WantedLock::Kind::kWrite, out.front().keys});
    if (shares_work(sources_.own())) out.push_back(intent_lock_of(slots, {}));
  } else if (key.tag == Tag::kBlock || key.tag == Tag::kReferrer) {
    // Fetching a block brings only its first back-references, so request this reference explicitly.
    const auto want = [&key](BlockId block) -> WantedLock {
      if (key.tag == Tag::kBlock) return want_block(block);
      return {SlotRange::of(slot_of(block)), WantedLock::Kind::kRows,
              KeyInterval::of(key::referrer(block, key::file_of(key.tail)))};
    };
    out.push_back(want(BlockId(key.id)));
    // Only read_ahead() continues after a missing block, and it requests the neighbours itself.
    if (std::exchange(has_missed_block_, true)) return out;
    // Prefetch in both directions: files are freed from the end, and read from the front.
    const auto at = std::ranges::find(blocks_of_files_, BlockId(key.id)) - blocks_of_files_.begin();
    const size_t first = static_cast<size_t>(at) - std::min<size_t>(at, kBacklogAhead);
    for (size_t i = first; i < std::min(blocks_of_files_.size(), first + kBlocksWantedAhead); ++i)
      if (WantedLock more = want(blocks_of_files_[i]); !known_.contains(more.keys.begin))
        out.push_back(std::move(more));
  }
  return out;
}

void JointView::read_first(const KeyInterval& keys, SlotRange slots) {
  const key::Parsed where{.id = key::id_of(keys.begin), .tag = key::tag_of(keys.begin), .tail = {}};
  if ((where.tag == Tag::kReferrer ? fresh_blocks_ : fresh_inodes_).contains(where.id)) return;
  if (is_name_key(where) && is_everywhere(where, tables_->unguarded().shared(InodeId(where.id))))
    slots = sources_.own().local().slots();
  for (KeyInterval left = keys;;) {
    const auto next = sources_.first_key(left, slots);
    if (!next) return;
    read(*next);
    if (tables_->unguarded().tree().find(*next)) return;
    left.begin = *next + '\0';  // the operation has erased that row
  }
}

void JointView::read_sum(InodeId directory) {
  read(key::directory(directory));
  if (fresh_inodes_.contains(directory.value) || summed_.contains(directory)) return;
  const SharedDirectory* shared = tables_->unguarded().shared(directory);
  const Use sum = sources_.sum(
      directory, shared != nullptr ? shared->scope : SlotRange::of(slot_of(directory)));
  tables_->store().load_use(directory, summed_[directory] = sum);
}

Use JointView::loaded_use(InodeId directory) const {
  const auto found = summed_.find(directory);
  return found == summed_.end() ? Use() : found->second;
}

void JointView::read_facts(FileHandle file) {
  if (fresh_inodes_.contains(file.file.value) || with_facts_.contains(file)) return;
  const ReadSet::Facts facts = sources_.facts(file);
  tables_->store().load_facts(file, facts.pins, facts.unsealed_in);
  with_facts_.insert(file);
}

void JointView::read_backlog() {
  if (std::exchange(has_backlog_, true)) return;
  const Tables& own = sources_.own();
  size_t removals = 0;
  for (const std::string& removal : own.backlog().removals) {
    if (++removals > kBacklogAhead) break;
    read(removal);
  }
  size_t retentions = 0;
  size_t bytes = 0;
  for (const auto& [end, directory] : own.backlog().retentions) {
    bytes += kTransactionRowBytes + own.unguarded().tree().find(key::file(end.second))->size();
    if (retentions > 0 && bytes > kTransactionStepBytes) break;
    ++retentions;
  }
  tables_->store().load_retentions(own.backlog().retentions, retentions);
  for (const InodeId holder : own.backlog().old_version_holders)
    if (own.bucket(holder).versioning != Versioning::kNever)
      read(key::dentry(holder, kOldVersions));
}

void JointView::write(const std::string& key, InodeId resized_in) {
  const auto known = former_.find(key);
  if (known != former_.end()) {
    if (resized_in) known->second.resized_in = resized_in;
    return;
  }
  read(key);
  known_.insert(key);
  const auto before = tables_->unguarded().tree().find(key);
  former_[key] = {key, before ? std::optional(std::string(*before)) : std::nullopt, resized_in};
  if (before && key::tag_of(key) == Tag::kFile && peek_pin(*before))
    read_facts(*decode<FileRow>(*before)->holds);
}

void JointView::link(const DentryRow& entry) {
  if (entry.kind == EntryKind::kFile) return read(key::file(entry.file()));
  read_sum(entry.id);
}

void JointView::count(InodeId directory) {
  if (counted_.contains(directory)) return;
  read(key::directory(directory));
  counted_.insert(directory);
}

void JointView::note_allocated_id(uint64_t id, Tag kind) {
  (kind == Tag::kBlock ? fresh_blocks_ : fresh_inodes_).insert(id);
}

}  // namespace dogfs::metadata
