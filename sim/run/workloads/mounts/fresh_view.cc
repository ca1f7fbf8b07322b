#include "sim/run/workloads/mounts/fresh_view.h"

#include <cerrno>
#include <deque>
#include <map>
#include <tuple>
#include <utility>

#include <fmt/ranges.h>

#include "core/base/digest.h"

namespace dogfs::sim::posix {
namespace {

constexpr size_t kViewedPathsMax = 40;
constexpr uint64_t kViewedBytesMax = 256 << 10;
constexpr Duration kViewTakesAtMost = 2s;

// A description of each path that could be read.
using MountView = std::map<std::string, std::string>;

SystemCall<uint64_t> digest_of_start(Kernel& kernel, std::string path) {
  CO_TRY(file, co_await kernel.open(kernel.root(), std::move(path), {.mode = {.reads = true}}));
  const auto bytes = co_await kernel.read(file, 0, kViewedBytesMax);
  std::ignore = co_await kernel.close(file);
  CO_TRY_VOID(bytes);
  Digest digest;
  digest.add(*bytes);
  co_return digest.value();
}

// Adds the children of a directory to `children`.
SystemCall<std::string> describe_in_mount(Kernel& kernel, std::string path,
                                          std::deque<std::string>& children) {
  const auto node = co_await kernel.look_up(kernel.root(), path);
  if (!node && node.error() == ENOENT) co_return "nothing";
  CO_TRY_VOID(node);
  CO_TRY(stat, co_await kernel.stat(*node));
  std::string text = fmt::format("inode {}, mode {:o}, changed at {}", stat.inode, stat.mode,
                                 stat.changed.nanoseconds);
  if (stat.is_directory) {
    CO_TRY(entries, co_await kernel.list(*node));
    for (const auto& [name, entry] : entries) {
      text += fmt::format(", {:?}", name);
      children.push_back(fmt::format("{}/{}", path, name));
    }
  } else if (stat.type == metadata::FileType::kRegular) {
    CO_TRY(digest, co_await digest_of_start(kernel, path));
    text +=
        fmt::format(", {} links, {} bytes with the digest {:x}", stat.links, stat.length, digest);
  }
  co_return text;
}

Task<> take_view(Env& env, Kernel& kernel, std::deque<std::string> paths, bool descends,
                 MountView& view) {
  const Instant until = env.now() + kViewTakesAtMost;
  std::deque<std::string> ignored;
  for (; !paths.empty() && view.size() < kViewedPathsMax && env.now() < until; paths.pop_front()) {
    const std::string path = paths.front();
    if (auto text = co_await describe_in_mount(kernel, path, descends ? paths : ignored))
      view[path] = *std::move(text);
  }
}

Task<MountView> view_of_new_mount(FreshViewParts parts, std::deque<std::string> paths,
                                  bool descends) {
  parts.options.leases = false;
  Kernel kernel(parts.env, parts.client, parts.options);
  MountView view;
  std::ignore =
      co_await kernel.serve([&] { return take_view(parts.env, kernel, paths, descends, view); });
  co_return view;
}

}  // namespace

// A path that looks the same before and after has not changed between. The pause lets only those
// answers expire that the old mount may give without a lease.
Task<> compare_with_fresh_mount(FreshViewParts parts, Kernel& old, std::vector<std::string> tops) {
  const MountView before = co_await view_of_new_mount(parts, {tops.begin(), tops.end()}, true);
  std::deque<std::string> paths;
  for (const auto& [path, text] : before) paths.push_back(path);
  co_await parts.env.sleep(parts.options.cache_for + 10ms);
  MountView seen;
  co_await take_view(parts.env, old, paths, false, seen);
  std::erase_if(paths, [&](const std::string& path) {
    const bool agrees = seen.contains(path) && seen.at(path) == before.at(path);
    parts.tally["fresh_views_agreed"] += agrees ? 1 : 0;
    return agrees || !seen.contains(path);
  });
  if (paths.empty()) co_return;
  for (const auto& [path, text] : co_await view_of_new_mount(parts, paths, false))
    if (text == before.at(path))
      parts.violations.add(Oracle::kPosixModel,
                           "an old mount shows {:?} with {}; a new mount shows {}", path,
                           seen.at(path), text);
}

}  // namespace dogfs::sim::posix
