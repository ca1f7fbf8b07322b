#include "core/namespace/partition/read_set.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/namespace/partition/row_locks.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/groups/holding_groups.h"
#include "core/namespace/store/tables.h"
#include "core/namespace/store/trash_names.h"

namespace dogfs::metadata {
namespace {

constexpr size_t kFewRows = 8;
constexpr size_t kBlockAndReferrers = 3;
constexpr size_t kBlocksAhead = 64;
constexpr size_t kBytesAheadMax = 256 * limits::kKiB;
constexpr int kLevelsAhead = 8;
constexpr size_t kChainRows = 2;         // one name, plus a row to prove that it is the only name
constexpr size_t kChainStepsMax = 1024;  // single-entry directories prefetched per request

class LockSetPlanner {
 public:
  LockSetPlanner(const Tables& tables, PrefetchLimits reach) : tables_(tables), reach_(reach) {}

  void add(const WantedLock& want) {
    if (want.kind == WantedLock::Kind::kWrite) return exclusive_.push_back(want.keys);
    if (want.kind == WantedLock::Kind::kSum) return take_sums(want.directory);
    if (want.kind == WantedLock::Kind::kAll) return shared_.push_back(all_keys());
    const bool scans = want.kind == WantedLock::Kind::kScan;
    rows_left_ = scans ? reach_.rows : kFewRows;
    take(want.keys, scans ? kLevelsAhead : 0);
  }

  LockSet finish() && {
    LockSet claim;
    claim.add({.shared = {std::move(shared_)},
               .exclusive = {std::move(exclusive_)},
               .sums = std::move(sums_)});
    return claim;
  }

 private:
  // Adds rows to the lock set within the budget, but at least one, so each round makes progress.
  void take(KeyInterval keys, int levels) {
    for (Cursor at = tables_.unguarded().tree().seek(keys.begin); at.valid() && at.key() < keys.end;
         at.next()) {
      rows_left_ -= rows_left_ > 0 ? 1 : 0;
      bytes_ += at.key().size() + at.value().size();
      follow(*key::parse(at.key()), at.value(), levels);
      if (rows_left_ > 0 && bytes_ < kBytesAheadMax) continue;
      keys.end = std::string(at.key()) + '\0';
      break;
    }
    shared_.push_back(std::move(keys));
  }

  void follow(const key::Parsed& key, std::string_view value, int levels) {
    if (key.tag == Tag::kFile) return take_blocks(value);
    if (key.tag != Tag::kDentry) return;
    const DentryRow entry = *decode_dentry(value, InodeId(key.id));
    const bool is_file = entry.kind == EntryKind::kFile;
    const std::string target = is_file ? key::file(entry.file()) : key::directory(entry.id);
    const auto row = tables_.unguarded().tree().find(target);
    if (!row) return;
    shared_.push_back(KeyInterval::of(target));
    bytes_ += 3 * target.size() + row->size();
    if (is_file && (levels == 0 || reach_.blocks)) take_blocks(*row);
    if (is_file) return;
    const bool in_page = levels > 0 && tables_.unguarded().shared(entry.id) == nullptr;
    if (!in_page && !reach_.chains) return;
    if (followed_.contains({entry.id, levels})) return;
    if (levels > 0) sums_.push_back(entry.id);
    // A deep key is a chain of directories with one name each. Follow it, to save rounds.
    if (followed_.size() < kChainStepsMax && bytes_ < kBytesAheadMax && only_name(entry.id)) {
      followed_.emplace(entry.id, levels);
      rows_left_ += kChainRows;
      take_below(entry.id, levels);
      rows_left_ -= std::min(rows_left_, kChainRows - 1);
    } else if (in_page && levels > 1 && rows_left_ > 0) {
      take_below(entry.id, levels - 1);
    }
  }

  void take_sums(InodeId directory) {
    sums_.push_back(directory);
    while (reach_.chains && summed_.size() < kChainStepsMax && summed_.insert(directory).second) {
      const auto name = only_name(directory);
      if (!name || name->kind != EntryKind::kDirectory) return;
      sums_.push_back(directory = name->id);
    }
  }

  // Returns the directory's only entry in this metadata group; nothing if it has none or several.
  std::optional<DentryRow> only_name(InodeId directory) const {
    const KeyInterval names = key::all_of(directory.value, Tag::kDentry);
    Cursor at = tables_.unguarded().tree().seek(names.begin);
    if (!at.valid() || at.key() >= names.end) return std::nullopt;
    const DentryRow first = *decode_dentry(at.value(), directory);
    at.next();
    return at.valid() && at.key() < names.end ? std::nullopt : std::optional(first);
  }

  // Prefetches only a few entries of a subdirectory, because they may not be needed at all.
  void take_below(InodeId directory, int levels) {
    const size_t allowed = std::min(rows_left_, kFewRows);
    const size_t others = rows_left_ - allowed;
    rows_left_ = allowed;
    take(key::all_of(directory.value, Tag::kDentry), levels);
    rows_left_ += others;
  }

  void take_blocks(std::string_view file) {
    const std::vector<Extent> extents = decode<FileRow>(file)->extents;
    const size_t rows_left = rows_left_;
    for (size_t i = 0; i < std::min(extents.size(), kBlocksAhead) && bytes_ < kBytesAheadMax; ++i) {
      const BlockId block = extents[i].block;
      if (!tables_.local().slots().contains(slot_of(block))) continue;
      rows_left_ = kBlockAndReferrers;
      take({key::block(block), key::all_of(block.value, Tag::kReferrer).end}, 0);
    }
    rows_left_ = rows_left;
  }

  const Tables& tables_;
  const PrefetchLimits reach_;
  size_t rows_left_ = 0;
  size_t bytes_ = 0;
  std::vector<KeyInterval> shared_;
  std::vector<KeyInterval> exclusive_;
  std::vector<InodeId> sums_;
  // Visited directories. A retried transaction requests every level of a path; each is walked once.
  std::set<std::pair<InodeId, int>> followed_;  // directory, and remaining prefetch depth
  std::set<InodeId> summed_;
};

void add_read_set(const Tables& tables, std::string_view key, std::string_view value,
                  ReadSet& out) {
  out.rows.push_back({std::string(key), std::string(value)});
  const key::Parsed parsed = *key::parse(key);
  if (parsed.tag != Tag::kFile && parsed.tag != Tag::kDirectory) return;
  const std::string mark =
      parsed.tag == Tag::kFile ? key::shared(file_in(parsed)) : key::shared(InodeId(parsed.id));
  if (const auto marked = tables.unguarded().tree().find(mark))
    out.rows.push_back({mark, std::string(*marked)});
  if (parsed.tag != Tag::kFile) return;
  const ReadSet::Facts facts = facts_of(tables, file_in(parsed));
  if (facts.pins > 0 || facts.unsealed_in) out.facts.push_back(facts);
}

}  // namespace

void ReadSet::set_sums(const Tables& tables, const std::vector<Use>& parts) {
  sums = parts;
  const auto has_more = [](const Use& use) {
    return use.plain + use.links + use.unfinished + use.open_bytes > 0;
  };
  if (!has_admission(tables) || std::ranges::none_of(parts, has_more)) return;
  for (const Use& part : parts)
    sums.push_back({part.plain, part.links, part.unfinished, part.open_bytes});
}

Use ReadSet::sum(size_t index) const {
  const size_t second = claim.sums.size() + index;
  const Use more = second < sums.size() ? sums[second] : Use();
  Use out = sums[index];
  std::tie(out.plain, out.links, out.unfinished) = std::tie(more.bytes, more.entries, more.locked);
  out.open_bytes = more.versions;
  return out;
}

KeyInterval all_keys() { return {"", std::string(sizeof(uint64_t) + 1, '\xff')}; }

LockSet plan_claim(const Tables& tables, const std::vector<WantedLock>& wants,
                   PrefetchLimits reach) {
  LockSetPlanner planner(tables, reach);
  for (const WantedLock& want : wants)
    if (want.slots.meets(tables.local().slots())) planner.add(want);
  return std::move(planner).finish();
}

ReadSet gather_read_sets(const Tables& tables, LogIndex applied, LogIndex since, LockSet claim) {
  ReadSet out{.slots = tables.local().slots(),
              .since = since,
              .clock = stamp_clock(tables),
              .order = applied.value + tables.local().group().order_offset,
              .claim = std::move(claim),
              .rows = {},
              .sums = {},
              .facts = {}};
  if (out.claim.shared.intervals == std::vector{all_keys()}) return out;
  for (const auto& [begin, end] : out.claim.shared.intervals)
    for (Cursor at = tables.unguarded().tree().seek(begin); at.valid() && at.key() < end; at.next())
      add_read_set(tables, at.key(), at.value(), out);
  std::vector<Use> sums;
  sums.reserve(out.claim.sums.size());
  for (const InodeId directory : out.claim.sums)
    sums.push_back(tables.unguarded().usage().below(directory));
  out.set_sums(tables, sums);
  return out;
}

ReadSet read_without_locks(const Tables& tables, const ReadPoint& moment,
                           const std::vector<WantedLock>& wants, PrefetchLimits reach) {
  require_covered(tables, moment);
  LockSet claim = plan_claim(tables, wants, reach);
  for (const auto& [begin, end] : claim.shared.intervals)
    require_steady(tables, moment, begin, end);
  for (const InodeId directory : claim.sums) require_steady_sum(tables, moment, directory);
  return gather_read_sets(tables, {}, {}, std::move(claim));
}

ReadSet::Facts facts_of(const Tables& tables, FileHandle file) {
  ReadSet::Facts out{
      .file = file, .pins = tables.unguarded().leases().pins_on(file), .unsealed_in = {}};
  if (const auto named = tables.unguarded().usage().unsealed().find(file);
      named != tables.unguarded().usage().unsealed().end())
    out.unsealed_in = named->second;
  else if (const auto shared = tables.unguarded().shared(file))
    out.unsealed_in = shared->directory;
  return out;
}

}  // namespace dogfs::metadata
