#include "nodes/mount/world_changes.h"

#include <algorithm>
#include <tuple>

#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/session.h"

namespace dogfs::mount {

WorldChanges::WorldChanges(MountParts& parts, ClusterCalls& calls, OpenFileLeases& claims,
                           CacheBarrier& barrier, MountRegistration& registration)
    : parts_(parts),
      calls_(calls),
      claims_(claims),
      barrier_(barrier),
      registration_(registration),
      watch_(parts.puts.session.calls().world(),
             [this](nodes::WorldChange change) { forget(change); }) {}

bool WorldChanges::continues_last_worker() {
  const Incarnation now = parts_.world().incarnation(kRootGroup);
  Incarnation& confirmed = parts_.handover.incarnation;
  if (!confirmed) confirmed = now;
  const bool has_old_servers = !now && parts_.world().history() == 0;
  if (has_old_servers || now == confirmed) return true;
  parts_.records.revoke_inherited();
  parts_.spawn(confirm_open_files());
  return false;
}

void WorldChanges::forget(nodes::WorldChange change) {
  const bool is_of_history = change == nodes::WorldChange::kHistory;
  parts_.env.log().warning("{}; the mount forgets what it has cached",
                           is_of_history ? "the metadata were recovered, imported or rolled back"
                                         : "the rights of the mount's key have changed");
  parts_.leased.abandon();
  parts_.inodes.forget_answers();
  if (is_of_history) {
    parts_.inodes.doubt_states();
    parts_.written.clear();
    parts_.records.revoke_inherited();
    parts_.spawn(confirm_open_files());
  }
  // Mappings and sendfile(2) use the kernel's pages without asking.
  for (const auto& [id, inode] : claims_.open_files()) {
    inode->open->places = nullptr;
    calls_.settle_caches_soon(inode);
  }
  parts_.doubts_user = true;
  parts_.spawn(learn_user());
  parts_.spawn(barrier_.pass(nullptr));
}

// If the cluster refuses this query, the next query that it answers names the user.
Task<> WorldChanges::learn_user() {
  if (const InodePointer root = parts_.inodes.held(kRootNode).value_or(nullptr))
    std::ignore = co_await calls_.inspect(root);
}

// Until this has ended, a crash of the worker costs all open files and accepted writes.
Task<> WorldChanges::confirm_open_files() {
  const uint64_t history = parts_.world().history();
  const auto is_in_doubt = [](const auto& file) { return file.second->may_be_lost; };
  for (Backoff backoff = ClusterCalls::kOutageBackoff; parts_.world().history() == history;
       co_await parts_.env.sleep(backoff.next())) {
    const auto files = claims_.open_files();
    for (const auto& [id, inode] : files) std::ignore = co_await calls_.confirm_state(inode);
    if (parts_.puts.session.snapshot() != 0) co_return;
    if (!parts_.journal.inherited().empty() ||
        std::ranges::any_of(claims_.open_files(), is_in_doubt))
      continue;
    // The cluster may have lost the mount's registration.
    if (!co_await registration_.announce() || parts_.world().history() != history) continue;
    parts_.handover.incarnation = parts_.world().incarnation(kRootGroup);
    co_return;
  }
}

}  // namespace dogfs::mount
