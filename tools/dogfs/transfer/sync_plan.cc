#include "tools/dogfs/transfer/sync_plan.h"

#include <array>

namespace dogfs::tool {
namespace {

// Timestamp resolutions in nanoseconds: NTFS, network file systems, exFAT, old file systems.
constexpr std::array<int64_t, 4> kSteps{100, 1'000, 10'000'000, 1'000'000'000};

bool is_truncation_of(int64_t coarse, int64_t fine) {
  return std::ranges::any_of(kSteps, [&](int64_t step) {
    const int64_t rest = (fine % step + step) % step;
    return coarse == fine - rest;
  });
}

bool is_same(const TreeEntry& a, const TreeEntry& b) {
  const auto& [x, y] = std::pair(a.attributes.modified, b.attributes.modified);
  return a.bytes == b.bytes && x && y && is_same_time(*x, *y);
}

// Compares only modes that are both known. A sync never copies the setuid or setgid bit.
bool has_other_mode(const TreeEntry& a, const TreeEntry& b) {
  const auto& [x, y] = std::pair(a.attributes.mode, b.attributes.mode);
  // Ignore group bits that the target's ACL withholds, since chmod cannot grant them.
  return x && y && ((*x ^ *y) & 0777 & ~b.attributes.mask_only_bits) != 0;
}

class Planner {
 public:
  Planner(const Tree& to, const SyncRules& rules) : to_(to), rules_(rules) {}

  SyncPlan plan(const Tree& from) {
    for (const TreeEntry& entry : from) {
      if (!blocked_.empty() && is_below(entry.path, blocked_)) continue;
      skip_before(entry.path);
      const bool there = next_ < to_.size() && to_[next_].path == entry.path;
      if (there)
        meet(entry, to_[next_++]);
      else
        add(entry);
    }
    while (next_ < to_.size()) leave(to_[next_++]);
    return std::move(plan_);
  }

 private:
  void skip_before(const std::string& path) {
    while (next_ < to_.size() && in_tree_order(to_[next_].path, path)) leave(to_[next_++]);
  }

  // Handles an entry that only the target tree has.
  void leave(const TreeEntry& entry) {
    if (!rules_.remove || entry.kept) return;
    if (is_below(entry.path, removed_) || is_below(entry.path, blocked_)) return;
    removed_ = entry.path;
    plan_.extra.push_back(entry);
  }

  void add(const TreeEntry& entry) {
    const bool replaces =
        !replaced_.empty() && (entry.path == replaced_ || is_below(entry.path, replaced_));
    if (replaces)
      plan_.instead.push_back(entry);
    else
      (entry.directory ? plan_.directories : plan_.files).push_back(entry);
  }

  void meet(const TreeEntry& entry, const TreeEntry& there) {
    if (entry.directory != there.directory) return replace(entry, there);
    if (entry.type != there.type || entry.target != there.target)
      return plan_.files.push_back(entry);
    if (entry.type == metadata::FileType::kSymlink) {
      ++plan_.same;
      return;
    }
    if (has_other_mode(entry, there)) plan_.modes.push_back(entry);
    if (entry.directory) return;
    if (rules_.compare_bytes && entry.bytes == there.bytes)
      plan_.compared.push_back(entry);
    else if (!rules_.compare_bytes && is_same(entry, there))
      ++plan_.same;
    else
      plan_.files.push_back(entry);
  }

  void replace(const TreeEntry& entry, const TreeEntry& there) {
    if (!rules_.remove || there.kept) {
      plan_.blocked.push_back(entry);
      blocked_ = entry.path;
      return;
    }
    plan_.conflicting.push_back(there);
    removed_ = replaced_ = there.path;
    add(entry);
  }

  const Tree& to_;
  const SyncRules rules_;
  SyncPlan plan_;
  size_t next_ = 0;       // the index of the target tree's next unprocessed entry
  std::string removed_;   // the last removed path, which covers its subtree
  std::string replaced_;  // the last path added to SyncPlan::conflicting
  std::string blocked_;   // the last path added to SyncPlan::blocked
};

}  // namespace

bool is_same_time(WallTime a, WallTime b) {
  return a == b || is_truncation_of(a.nanoseconds, b.nanoseconds) ||
         is_truncation_of(b.nanoseconds, a.nanoseconds);
}

size_t count_removals(const SyncPlan& plan, const Tree& to) {
  size_t count = 0;
  for (const Tree* tops : {&plan.conflicting, &plan.extra}) {
    for (const TreeEntry& top : *tops) {
      auto entry = std::ranges::lower_bound(to, top.path, in_tree_order, &TreeEntry::path);
      for (; entry != to.end() && (entry->path == top.path || is_below(entry->path, top.path));
           ++entry)
        if (entry + 1 == to.end() || !is_below(entry[1].path, entry->path)) ++count;
    }
  }
  return count;
}

SyncPlan plan_sync(const Tree& from, const Tree& to, const SyncRules& rules) {
  return Planner(to, rules).plan(from);
}

}  // namespace dogfs::tool
