#include "nodes/mount/caches/kept_opens.h"

#include <cstdint>

#include "nodes/mount/open_state.h"

namespace dogfs::mount {
namespace {

// For this many lease renewal intervals, an open may rely on a cached status. That is safe: a
// removed file is kept for six intervals, and an open file gets its lease within two.
constexpr int kRenewalsUnconfirmed = 2;
constexpr uint32_t kRenewedSiblingsMax = 256;

// Whether the last open's result may be reused. Never for a file that was locked: a lock on a
// replaced file would exclude nobody.
bool keeps_last_open(const MountParts& parts, const Inode& inode) {
  return inode.last_open && parts.inodes.keeps(inode, *inode.last_open) &&
         parts.inodes.is_fresh(inode) && parts.env.now() >= inode.suspect_until() &&
         inode.lock_changes == 0 && !inode.status->appending &&
         (!inode.open || inode.open->batches.empty());
}

// Refreshes a directory's files by one listing. If that fails, each open queries its own file.
Task<> renew_files_in(MountParts& parts, ClusterCalls& calls, InodePointer directory) {
  const RequestTime asked = parts.inodes.now();
  directory->files_renewed = asked.when;
  const auto page = co_await calls.list(directory, "", kRenewedSiblingsMax);
  if (!page) co_return;
  for (const metadata::ListEntry& listed : page->entries) {
    const auto& status = listed.attributes.status;
    if (!status || status->is_directory() || listed.attributes.appending) continue;
    const InodePointer inode = parts.inodes.find(status->file.file);
    if (!inode || inode->parent != directory || inode->name != listed.name) continue;
    parts.inodes.accept(*inode, *status, asked);
    calls.settle_caches_soon(inode);
  }
}

}  // namespace

Task<bool> may_reopen(MountParts& parts, ClusterCalls& calls, InodePointer inode) {
  const auto is_overdue = [&parts](Instant asked) {
    return parts.env.now() - asked >= kRenewalsUnconfirmed * parts.options.renew_every;
  };
  if (!keeps_last_open(parts, *inode)) co_return false;
  if (is_overdue(parts.inodes.status_asked(*inode)) && inode->parent &&
      is_overdue(inode->parent->files_renewed))
    co_await renew_files_in(parts, calls, inode->parent);
  co_return keeps_last_open(parts, *inode) && !is_overdue(parts.inodes.status_asked(*inode));
}

}  // namespace dogfs::mount
