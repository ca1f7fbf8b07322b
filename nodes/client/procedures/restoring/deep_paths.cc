#include "nodes/client/procedures/restoring/deep_paths.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "core/base/limits.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/path.h"
#include "nodes/client/procedures/deep_directories.h"
#include "nodes/client/procedures/paths.h"
#include "nodes/client/procedures/restoring/live_entries.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/transport/session.h"

namespace dogfs::procedures {
namespace {

constexpr std::string_view kHolderOriginLabel = "s3.restore-origin";

// Returns the path's first directory beyond half of the path limits; empty for a shorter path.
std::string_view anchor_of_path(std::string_view path) {
  for (size_t end = 0, depth = 1; end < path.size(); ++depth) {
    end = std::min(path.find('/', end + 1), path.size());
    if (depth > limits::kPathDepthMax / 2 || end > limits::kPathBytesMax / 2)
      return path.substr(0, end);
  }
  return {};
}

std::string holder_path(std::string_view anchor, size_t number) {
  return fmt::format("{}/.dogfs-deep-{}", anchor, number);
}

}  // namespace

DeepPaths::DeepPaths(Env& env, nodes::Client& client, std::string top, bool dry_run)
    : client_(client), top_(std::move(top)), dry_run_(dry_run), turn_(env, 1) {}

bool DeepPaths::is_below_anchor(std::string_view path) {
  return !anchor_of_path(path.substr(0, path.rfind('/'))).empty();
}

Task<Result<void>> DeepPaths::visit(std::string directory,
                                    std::function<Task<Result<void>>()> walk) {
  const std::string anchor(anchor_of_path(directory));
  if (dry_run_ || anchor.empty() || (directory != anchor && directory != top_))
    co_return co_await walk();
  co_await turn_.take(1);
  auto done = co_await move_back(anchor);
  if (done) done = co_await walk();
  turn_.give_back(1);
  co_return done;
}

Task<Result<void>> DeepPaths::reach(Paths paths, Step step) {
  if (std::ranges::none_of(paths, is_below_anchor)) co_return co_await step(paths);
  const bool has_turn = is_below_anchor(paths.front());
  if (!has_turn) co_await turn_.take(1);
  Paths anchors;
  auto done = co_await shorten(paths, anchors);
  if (done) done = co_await step(paths);
  // If a directory cannot be moved back, kUnknown stops the restore, since the tree is incomplete.
  for (const std::string& anchor : anchors)
    if (const auto back = co_await move_back(anchor); !back)
      done = fail(back.error().as(Code::kUnknown));
  if (!has_turn) turn_.give_back(1);
  co_return done;
}

// Moves directories up until `paths` are within the limits. `anchors` gets where each move went.
Task<Result<void>> DeepPaths::shorten(Paths& paths, Paths& anchors) {
  for (;;) {
    const auto deep = std::ranges::find_if(paths, exceeds_path_limits);
    if (deep == paths.end()) co_return Result<void>();
    std::string origin = *deep;
    while (exceeds_path_limits(origin)) origin.resize(origin.rfind('/'));
    const std::string anchor(anchor_of_path(origin));
    const std::string holder = holder_path(anchor, std::ranges::count(anchors, anchor));
    CO_TRY(occupant, co_await live_entry_if_any(client_, holder));
    if (occupant)
      co_return fail(Code::kExists, "a restore of deep paths needs the name {}; rename that entry",
                     holder.substr(anchor.size() + 1));
    CO_TRY(inherited, co_await client_.attributes(parent_path(origin)));
    metadata::RestoreEntry make{.path = holder, .image = {.is_directory = true}};
    make.image.attributes.owner = "root";
    make.image.attributes.mode = 0700;
    make.image.layout.policy = inherited.policy;
    make.image.layout.encryption_key = inherited.encryption_key;
    set_label(make.image.attributes.labels, metadata::LabelKind::kXattr, kHolderOriginLabel,
              origin.substr(anchor.size() + 1));
    anchors.push_back(anchor);
    ++moves_;
    CO_TRY_VOID(co_await client_.put_parts().session.execute(std::move(make)));
    const metadata::Rename up{origin, holder + "/moved", true};
    CO_TRY_VOID(co_await client_.rename(up));
    for (std::string& path : paths)
      if (path == origin || is_below(path, origin)) path.replace(0, origin.size(), up.to);
  }
}

// Undoes the temporary moves into the directory `anchor`, the last move first.
Task<Result<void>> DeepPaths::move_back(std::string anchor, size_t number) {
  const std::string holder = holder_path(anchor, number);
  CO_TRY(found, co_await live_entry_if_any(client_, holder));
  if (!found) co_return Result<void>();
  const auto origin =
      find_label(found->image.attributes.labels, metadata::LabelKind::kXattr, kHolderOriginLabel);
  if (!origin) co_return Result<void>();
  CO_TRY_VOID(co_await move_back(anchor, number + 1));
  const metadata::Rename back{holder + "/moved", path_below(anchor, *origin), true};
  if (const auto moved = co_await client_.rename(back);
      !moved && !moved.error().is(Code::kNotFound))
    co_return fail(moved.error().in("a deep directory cannot return from .dogfs-deep-*"));
  const metadata::RestoreEntry remove{
      .path = holder, .step = metadata::RestoreStep::kRemove, .image = {.is_directory = true}};
  CO_TRY_VOID(co_await client_.put_parts().session.execute(remove));
  co_return Result<void>();
}

}  // namespace dogfs::procedures
