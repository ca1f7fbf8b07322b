#include "sim/check/groups/bucket_timeline.h"

#include <algorithm>
#include <functional>
#include <numeric>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "core/base/check.h"

namespace dogfs::sim {
namespace {

// Returns the listing entry (key or common prefix) for a name that has the page's prefix.
std::string_view entry_for_name(const BucketTimeline::Page& page, std::string_view name) {
  const size_t slash = page.delimited ? name.find('/', page.prefix.size()) : std::string_view::npos;
  if (slash != std::string_view::npos) return name.substr(0, slash + 1);
  return page.versions ? name : name.substr(0, name.find(kRankSeparator));
}

bool page_covers(const BucketTimeline::Page& page, std::string_view name) {
  if (name.empty() || !name.starts_with(page.prefix)) return false;
  const std::string_view entry = entry_for_name(page, name);
  return entry > page.after && (!page.more || entry <= page.entries.back());
}

std::optional<std::string> fault_of_form(const BucketTimeline::Page& page) {
  if (page.entries.empty())
    return page.more ? std::optional("it is empty, and goes on") : std::nullopt;
  const auto late = std::ranges::adjacent_find(page.entries, std::greater_equal());
  if (late != page.entries.end()) return fmt::format("{} is repeated or out of order", late[1]);
  if (page.entries.front() > page.after) return std::nullopt;
  return fmt::format("{} belongs to an earlier page", page.entries.front());
}

}  // namespace

BucketTimeline::File BucketTimeline::create(std::string name) {
  files_.emplace_back();
  rename(files_.size() - 1, std::move(name));
  return files_.size() - 1;
}

void BucketTimeline::rename(File file, std::string name) {
  std::vector<Change>& changes = files_[file];
  CHECK(changes.empty() || changes.back().answered != kUnanswered);
  const bool fresh = name.empty() || names_.emplace(name, Naming{file, changes.size()}).second;
  CHECK(fresh, "{} is used twice", name);
  changes.push_back({.name = std::move(name), .asked = ++now_});
}

void BucketTimeline::done(File file) { files_[file].back().answered = ++now_; }

void BucketTimeline::refused(File file) {
  names_.erase(files_[file].back().name);
  files_[file].pop_back();
}

BucketTimeline::Span BucketTimeline::span_possibly_present(Naming naming) const {
  const std::vector<Change>& changes = files_[naming.file];
  const bool last = naming.change + 1 == changes.size();
  return {changes[naming.change].asked, last ? kUnanswered : changes[naming.change + 1].answered};
}

BucketTimeline::Span BucketTimeline::span_surely_present(Naming naming) const {
  const std::vector<Change>& changes = files_[naming.file];
  const bool last = naming.change + 1 == changes.size();
  return {changes[naming.change].answered, last ? kUnanswered : changes[naming.change + 1].asked};
}

// Returns when `page` may have been right about `file`: it was absent, out of range or listed.
BucketTimeline::Spans BucketTimeline::when_page_fits(File file, const Page& page) const {
  const std::vector<Change>& changes = files_[file];
  Spans spans{{0, changes.front().answered}};
  for (size_t i = 0; i < changes.size(); ++i) {
    const std::string& name = changes[i].name;
    if (!page_covers(page, name) ||
        std::ranges::binary_search(page.entries, entry_for_name(page, name), std::less<>()))
      spans.push_back(span_possibly_present({file, i}));
  }
  return spans;
}

std::optional<std::string> BucketTimeline::page_contradiction(Moment asked,
                                                              const Page& page) const {
  if (auto fault = fault_of_form(page)) return fault;
  std::vector<Moment> moments(now_ - asked + 1);
  std::iota(moments.begin(), moments.end(), asked);
  const auto some_moment_in = [&moments](const Spans& spans) {
    std::erase_if(moments, [&](Moment moment) {
      return std::ranges::none_of(spans, [&](const Span& span) { return span.contains(moment); });
    });
    return !moments.empty();
  };

  std::map<std::string_view, Spans> existed;  // when each entry may have existed
  std::set<File> shown;
  for (auto at = names_.lower_bound(std::max(page.prefix, page.after)); at != names_.end(); ++at) {
    const auto& [name, naming] = *at;
    if (!name.starts_with(page.prefix)) break;
    const std::string_view entry = entry_for_name(page, name);
    if (entry <= page.after) continue;
    if (!page_covers(page, name)) break;
    existed[entry].push_back(span_possibly_present(naming));
    const bool listed = std::ranges::binary_search(page.entries, entry, std::less<>());
    if (listed && !entry.ends_with('/') && !shown.insert(naming.file).second)
      return fmt::format("it shows {} and that file's other name", name);
    if (!some_moment_in(when_page_fits(naming.file, page)))
      return fmt::format("it lacks {}, or that file's other name", name);
  }
  for (const std::string& entry : page.entries)
    if (!some_moment_in(existed[entry]))
      return fmt::format("it shows {}, which did not exist while its other entries did", entry);
  return std::nullopt;
}

std::vector<BucketTimeline::Bounds> BucketTimeline::entry_bounds(Moment asked) const {
  struct Life {
    Spans surely, possibly;
  };
  std::vector<Bounds> bounds(now_ - asked + 1);
  uint64_t lasting = 0;
  const auto add = [&](const Life& life) {
    const auto lasts = [&](const Span& span) {
      return span.contains(asked) && span.contains(now_);
    };
    if (std::ranges::any_of(life.surely, lasts)) {
      ++lasting;
      return;
    }
    for (size_t i = 0; i < bounds.size(); ++i) {
      const auto has_it = [&](const Span& span) { return span.contains(asked + i); };
      bounds[i].least += std::ranges::any_of(life.surely, has_it) ? 1 : 0;
      bounds[i].most += std::ranges::any_of(life.possibly, has_it) ? 1 : 0;
    }
  };

  for (const std::vector<Change>& changes : files_) {
    if (changes.empty()) continue;
    const Change removal = changes.back().name.empty() ? changes.back() : Change{"", kUnanswered};
    add({{{changes.front().answered, removal.asked}}, {{changes.front().asked, removal.answered}}});
  }
  std::map<std::string_view, Life> folders;
  for (const auto& [name, naming] : names_)
    for (size_t end = name.find('/'); end != std::string::npos; end = name.find('/', end + 1)) {
      Life& life = folders[std::string_view(name).substr(0, end)];
      life.surely.push_back(span_surely_present(naming));
      life.possibly.push_back(span_possibly_present(naming));
    }
  for (const auto& [folder, life] : folders) add(life);
  for (Bounds& each : bounds) each = {each.least + lasting, each.most + lasting};
  return bounds;
}

std::optional<std::string> BucketTimeline::contradiction_of_sum(Moment asked,
                                                                uint64_t entries) const {
  const std::vector<Bounds> bounds = entry_bounds(asked);
  const auto fits = [&](const Bounds& at) { return at.least <= entries && entries <= at.most; };
  if (std::ranges::any_of(bounds, fits)) return std::nullopt;
  return fmt::format("it counts {} entries, and there were between {} and {}", entries,
                     std::ranges::min(bounds, {}, &Bounds::least).least,
                     std::ranges::max(bounds, {}, &Bounds::most).most);
}

uint64_t BucketTimeline::entries_max(Moment asked) const {
  return std::ranges::max(entry_bounds(asked), {}, &Bounds::most).most;
}

}  // namespace dogfs::sim
