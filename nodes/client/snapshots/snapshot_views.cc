#include "nodes/client/snapshots/snapshot_views.h"

#include <algorithm>

#include "core/env/nursery.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/snapshots/snapshot_hold.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kViewHeldAfterUse = 10min;
// A gateway's callers choose the snapshots, and must not stop all schedules from deleting.
constexpr int kHeldViewsMax = 32;

}  // namespace

Task<> SnapshotViews::hold_while_used(Env& env, SnapshotHold hold, std::shared_ptr<Use> use) {
  while (env.now() - use->last < kViewHeldAfterUse && co_await hold.renew()) {
    co_await hold.pause();
    if (!use->lasting.expired()) use->last = env.now();
  }
  use->is_held = false;
  co_await hold.release();
}

SnapshotViews::View& SnapshotViews::used_view(metadata::SnapshotNumber snapshot) {
  View& view = views_[snapshot];
  if (!view.client) view = {present_.at_snapshot(snapshot), std::make_shared<Use>()};
  const PutParts parts = present_.put_parts();
  view.use->last = parts.env.now();
  const auto is_held = [](const auto& other) { return other.second.use->is_held; };
  if (view.use->is_held || parts.background == nullptr ||
      std::ranges::count_if(views_, is_held) >= kHeldViewsMax)
    return view;
  view.use->is_held = true;
  parts.background->spawn(hold_while_used(
      parts.env, SnapshotHold(present_, snapshot, reader_, SnapshotHold::Strength::kYielding),
      view.use));
  return view;
}

std::shared_ptr<void> SnapshotViews::use(metadata::SnapshotNumber snapshot) {
  if (snapshot == 0) return nullptr;
  Use& use = *used_view(snapshot).use;
  std::shared_ptr<void> lasting = use.lasting.lock();
  if (!lasting) use.lasting = lasting = std::make_shared<bool>();
  return lasting;
}

}  // namespace dogfs::nodes
