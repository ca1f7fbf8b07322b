#include "nodes/mount/page_cache.h"

#include <array>
#include <memory>
#include <utility>

namespace dogfs::mount {
namespace {

// Hiding a new mtime preserves the kernel's pages, but costs a request per read(2). One such reply
// is allowed per this many file bytes, so the cost stays near that of reading the file again.
constexpr uint64_t kBytesPerSparingReply = 2 * limits::kKiB;

std::array<uint32_t, 3> rights_in(const Stat& stat) { return {stat.mode, stat.uid, stat.gid}; }

// Whether the reply must hide the new mtime from the kernel.
bool withholds_time(Inode& inode, const Stat& stat) {
  KernelView& view = inode.in_kernel;
  if (view.sparing_replies == 0 || inode.lookups == 0 || stat.modified == view.modified ||
      view.outdatings != inode.outdatings() || view.rights != rights_in(stat))
    return false;
  --view.sparing_replies;
  return true;
}

}  // namespace

Stat PageCache::after_change(Inode& inode, Stat stat) {
  KernelView& view = inode.in_kernel;
  view = {.modified = stat.modified,
          .length = stat.length,
          .rights = rights_in(stat),
          .outdatings = inode.outdatings(),
          .may_have_last_page = view.may_have_last_page};
  return stat;
}

Stat PageCache::for_kernel(Inode& inode, Stat stat) {
  if (!withholds_time(inode, stat)) return after_change(inode, stat);
  stat.modified = inode.in_kernel.modified;
  stat.valid_for = {};
  return stat;
}

Stat PageCache::for_program(Inode& inode, Stat stat) {
  if (!withholds_time(inode, stat)) return after_change(inode, stat);
  parts_.kernel.outdate(parts_.inodes.number_of(inode));
  return stat;
}

void PageCache::keep_pages(Inode& inode, uint64_t length) {
  if (!inode.in_kernel.has_suspect_pages)
    inode.in_kernel.sparing_replies = length / kBytesPerSparingReply;
}

void PageCache::drop_cached_pages(Inode& inode) {
  inode.in_kernel.sparing_replies = 0;
  inode.in_kernel.has_suspect_pages = true;
}

bool PageCache::hides_remote_change(const Inode& inode) {
  return inode.open && inode.invalidated_changes != inode.outdatings() &&
         (inode.status->length != inode.in_kernel.length ||
          inode.status->modified != inode.in_kernel.modified);
}

// A new mtime alone is not enough. Linux sets the length before it drops the pages, and a reader
// may come between. It also discards a reply that an invalidation overtook, and reads stale pages.
Task<> PageCache::reveal_remote_change(InodePointer inode) {
  if (hides_remote_change(*inode)) co_await calls_.settle_caches(std::move(inode));
}

// Only earlier reads can have cached a stale last page: later reads include the appended bytes.
Task<> PageCache::drop_last_page(InodePointer inode, uint64_t old_length) {
  if (!std::exchange(inode->in_kernel.may_have_last_page, false)) co_return;
  struct RevealChangeGuard {
    InodePointer inode;
    std::shared_ptr<OpenState> state;
    bool is_dropped = false;
    ~RevealChangeGuard() {
      state->length_shown_max = UINT64_MAX;
      if (!is_dropped) inode->in_kernel.may_have_last_page = true;
    }
  } uncover{inode, inode->open};
  uncover.state->length_shown_max = old_length;
  // Wait for the running read here. Blocking on it inside the kernel would make the worker
  // unkillable.
  if (const std::shared_ptr<Event> read = uncover.state->last_read) co_await read->wait();
  co_await parts_.kernel.invalidate(parts_.inodes.number_of(*inode), old_length);
  uncover.is_dropped = true;
}

}  // namespace dogfs::mount
