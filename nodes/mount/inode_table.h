#pragma once
// InodeTable: what a mount knows of the inodes that its kernel holds: the path of each, its last
// status, and whether the kernel's pages of it are outdated. Owned by the FileSystem; one thread.

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/env/env.h"
#include "nodes/mount/caches/directory_lease.h"
#include "nodes/mount/errors.h"
#include "nodes/mount/kernel/kernel_generation.h"
#include "nodes/mount/requests.h"

namespace dogfs::mount {

struct OpenState;

// When a request was sent, by the clock and in the order of this mount's own changes.
struct RequestTime {
  Instant when;
  uint64_t own_changes = 0;
};

// What the kernel has of a file, as far as the mount can tell (page_cache.h).
struct KernelView {
  WallTime modified;
  uint64_t length = 0;
  std::array<uint32_t, 3> rights = {};  // mode, owner and group
  uint64_t outdatings = 0;              // Inode::outdatings() when the kernel got these attributes
  uint64_t sparing_replies = 0;    // replies that may still hide a new mtime, to keep pages cached
  bool has_suspect_pages = false;  // the pages may be stale; the next new mtime must drop them
  bool may_have_last_page = false;
};

struct Inode {
  metadata::FileHandle file;
  std::shared_ptr<const KernelGeneration> generation = nullptr;  // the mount's
  uint64_t first_generation = 0;  // the earliest in which the kernel may have heard of the inode
  // The last known parent. A directory that another client has moved has `own_path` instead.
  std::shared_ptr<Inode> parent = nullptr;
  std::string name = {};
  std::string own_path = {};
  metadata::Opening ticket = {};  // proves to the cluster that a user has opened the file
  bool removed = false;
  bool has_unknown_end = false;  // its open append block is out of reach; see ClusterCalls::take()
  uint64_t stand_in_length = 0;  // shown for that end; 0 once the kernel has the true length

  std::optional<metadata::InodeStatus> status = {};
  bool may_be_lost = false;  // the status is from before a recovery or an import
  Instant fresh_until = {};
  uint64_t own_change = 0;  // the sequence number of this mount's last change to the inode
  std::optional<metadata::WriteLayout> layout = {};
  Instant layout_asked = {};
  std::string target = {};                   // the target, if the inode is a symbolic link
  std::optional<WallTime> unsent_time = {};  // unsent mtime of a directory that spans groups

  uint64_t foreign_changes = 0;      // by other clients, as far as the mount has seen them
  uint64_t invalidated_changes = 0;  // the outdatings() that the kernel's caches reflect
  Instant changed_until = {};        // suspect_until(), as far as changes of this inode cause it
  KernelView in_kernel = {};
  std::optional<RequestTime> last_open = {};  // the last open for reading that the cluster allowed
  Instant files_renewed = {};   // when a listing last refreshed its files (caches/kept_opens.h)
  uint64_t unknown_change = 0;  // the last `own_change` whose effect the mount does not know

  std::unique_ptr<DirectoryLease> lease = nullptr;
  std::unique_ptr<DirectoryLease> home_lease = nullptr;  // covers only the files made in it
  Instant lease_refused_until = {};
  // A status from up to this time may count a concurrent own change twice, or not at all.
  Instant doubted_until = Instant::min();
  std::multiset<std::string> changing_names = {};  // names that this mount is changing right now
  std::vector<metadata::Label> xattrs = {};  // the "user.*" attributes, if `xattrs_asked` is set
  std::optional<RequestTime> xattrs_asked = {};

  uint64_t lock_changes = 0;       // the file's count of lock changes after this mount's last one
  uint64_t foreign_lock_uses = 1;  // how often other mounts may have used its locks
  uint64_t settled_lock_uses = 0;  // the lock_uses() that the caches reflect

  uint64_t lookups = 0;
  std::shared_ptr<OpenState> open = nullptr;  // while it is open, or has changes to commit

  bool is_directory() const { return !file.home; }
  // The beliefs about the kernel. Compare with these, since a new generation ends each of them.
  uint64_t generations_lived() const { return generation->number() - first_generation; }
  uint64_t outdatings() const { return foreign_changes + generations_lived(); }
  uint64_t stand_in_length_in_kernel() const {
    return has_unknown_end || invalidated_changes < outdatings() ? stand_in_length : 0;
  }
  uint64_t lock_uses() const { return foreign_lock_uses + generations_lived(); }
  // Until this time the kernel may open the file with a stale name, mode or length.
  Instant suspect_until() const;

  std::string path() const;
  std::string path_of(std::string_view child) const;
  metadata::InodeName full_name() const;
};
using InodePointer = std::shared_ptr<Inode>;

class InodeTable {
 public:
  InodeTable(Env& env, const MountOptions& options)
      : env_(env),
        cache_for_(options.cache_for),
        keep_for_(options.keep_for),
        generation_(std::make_shared<KernelGeneration>(options.cache_for, options.takes_over)),
        on_lease_use_(options.on_lease_use) {}
  ~InodeTable();
  InodeTable(const InodeTable&) = delete;
  InodeTable& operator=(const InodeTable&) = delete;

  KernelGeneration& generation() const { return *generation_; }
  void set_root(InodePointer root) { root_ = std::move(root); }
  // Returns the inode with this node number, or ESTALE if the kernel holds no reference to it.
  MountResult<InodePointer> held(NodeNumber node) const;
  NodeNumber number_of(const Inode& inode) const;
  // Returns null if the mount does not know the inode.
  InodePointer find(InodeId id) const;
  // Finds or creates the inode. It lives while the kernel references it, or it is open or a parent.
  InodePointer get(metadata::FileHandle file);
  // An inode that the table does not list.
  Inode new_inode(metadata::FileHandle file) const;
  size_t size() const { return known_->size(); }

  void hold(const InodePointer& inode);
  void forget(NodeNumber node, uint64_t lookups);
  static void place(Inode& inode, const InodePointer& parent, std::string name);
  // Like place(), for a name reported by the cluster, which another client may have set.
  void find_at(Inode& inode, const InodePointer& parent, std::string name);
  void note_foreign_change(Inode& inode);

  RequestTime now() const { return {env_.now(), own_changes_}; }
  // Takes a status, unless it is older than what the mount knows. True: it was taken.
  bool accept(Inode& inode, metadata::InodeStatus status, RequestTime asked);
  void accept(Inode& inode, metadata::WriteLayout layout, RequestTime asked) const;
  // Records that this mount changed the inode, so that replies to earlier queries are ignored.
  void note_own_change(Inode& inode) { inode.own_change = ++own_changes_; }
  // Like note_own_change(), when the mount does not know the new status.
  void outdate(Inode& inode);
  bool is_fresh(const Inode& inode) const { return cache_ttl(inode) > Duration(); }
  // How long the kernel may keep the status.
  Duration cache_ttl(const Inode& inode) const;
  Instant status_asked(const Inode& inode) const { return inode.fresh_until - cache_for_; }
  // Invalidates the cached replies to all queries so far.
  void invalidate_all() { cached_from_ = env_.now(); }
  bool may_cache(Instant asked) const { return asked >= cached_from_; }
  // Whether a reply is recent enough to also serve the program's next system call.
  bool is_recent(Instant asked) const;

  // Caches the inode's "user.*" attributes, unless they are large or may be outdated.
  void accept_xattrs(Inode& inode, std::vector<metadata::Label> xattrs, RequestTime asked) const;

  // --- When the world changes (world_changes.h) ---
  // Ends every cached answer, and begins a new generation.
  void forget_answers();
  // Lets the next status of each inode replace the known status, also if it seems older.
  void doubt_states();
  // Hears of each open file that does not have the state which the mount knew.
  void on_lost_state(std::function<void(Inode&)> handler) { on_lost_state_ = std::move(handler); }
  // Ends the doubt about an inode. `present` is null if the inode is gone.
  void settle_doubt(Inode& inode, const metadata::InodeStatus* present);

  // --- Leases on directories (caches/README.md) ---
  // The directory's lease, if it is valid now. Asking counts as a use, which keeps it renewed.
  const DirectoryLease* valid_lease(const Inode& directory) const;
  // The same for the older lease of either kind that covers the files made in this directory.
  const DirectoryLease* valid_lease_on_home(InodeId home) const;
  // Whether no other client can have changed the inode or its name from `asked` until now.
  bool is_leased_since(const Inode& inode, Instant asked) const;
  // Whether the cached status is as current as an answer of the cluster would be.
  bool is_leased(const Inode& inode) const;

  // --- For MountOptions::keep_for (caches/README.md) ---
  // How much longer the reply to a query sent at `asked` may be cached; 0 without that option.
  Duration extended_cache_ttl(Instant asked) const;
  // Whether an answer about the inode, or about the names in it, may still be used.
  bool keeps(const Inode& inode, RequestTime asked) const;
  void drop_cached() { kept_after_ = env_.now(); }

 private:
  using Known = std::map<InodeId, std::weak_ptr<Inode>>;

  const DirectoryLease* if_valid(const DirectoryLease* lease, InodeId directory) const;
  bool is_name_leased_since(const Inode& inode, Instant asked) const;

  Env& env_;
  const Duration cache_for_;
  const Duration keep_for_;
  const std::shared_ptr<KernelGeneration> generation_;
  const MountOptions::LeaseObserver on_lease_use_;
  std::function<void(Inode&)> on_lost_state_;
  // All inodes in memory, by id. Each removes its entry when it is destroyed.
  const std::shared_ptr<Known> known_ = std::make_shared<Known>();
  std::map<NodeNumber, InodePointer> held_;
  InodePointer root_;
  uint64_t own_changes_ = 0;
  uint64_t forgotten_change_ = 0;  // the last own change of an inode that the kernel has forgotten
  Instant cached_from_ = {};
  Instant kept_after_ = {};
};

}  // namespace dogfs::mount
