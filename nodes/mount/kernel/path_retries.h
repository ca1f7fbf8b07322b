#pragma once
// PathRetries: decides which requests get ESTALE (README.md). Linux then repeats the system call
// once, with fresh lookups, and a second ESTALE would reach the program. So this class follows each
// thread through its retry. Owned by the FileSystem; one thread; any number of calls at a time.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "nodes/mount/cluster_calls.h"
#include "nodes/mount/kernel/rename_sources.h"
#include "nodes/mount/translation/inode_numbers.h"

namespace dogfs::mount {

class PathRetries {
 public:
  PathRetries(MountParts& parts, ClusterCalls& calls, const InodeNumbers& numbers)
      : parts_(parts), calls_(calls), numbers_(numbers) {}

  struct Lookup {
    uint32_t thread = 0;
    KernelName name;
    Instant asked;
    Instant sent;  // by the kernel, at the earliest
    // The node that the kernel has under the name. If it is not 0, the kernel discards any other
    // answer, ESTALE included, and sends the lookup again.
    NodeNumber revalidated = 0;
  };
  Lookup begin_lookup(const Caller& caller, KernelName name);
  // Turns the result of a lookup into the kernel's answer.
  Task<MountResult<InodePointer>> end_lookup(Lookup lookup, MountResult<InodePointer> found);
  // Whether the thread's lookups must be current.
  bool is_retrying(uint32_t thread) const;
  // Whether the thread's retry may end without a request. The kernel must then cache none of its
  // names, or a later call would pass for the retry.
  bool may_end_unseen(uint32_t thread) const {
    return is_retrying(thread) && !retries_.at(thread).is_open;
  }
  // Whether the kernel must not cache a name of the node. A later call with that name could not be
  // told from a retry that has looked the node up.
  bool forbids_caching(NodeNumber node) const;

  // Whether the thread may get ESTALE for this node. If so, it counts as retrying from now on.
  bool begin_retry(uint32_t thread, NodeNumber node);
  // Returns ESTALE for the first attempt of an open. `node` is the file, or a creation's directory.
  std::unexpected<MountFailure> retry_open(uint32_t thread, NodeNumber node);
  // These two end the thread's retry. True: the request is part of it, so its lookups were current.
  bool end_at_open(uint32_t thread, NodeNumber file);
  bool end_at_create(uint32_t thread);
  // For any other request that ends a system call with a path. Returns the errno for the kernel.
  int end_call(uint32_t thread, NodeNumber node, int error);

 private:
  struct Retry {
    Instant begun;
    Instant until;
    NodeNumber stale = 0;  // the node of the request that got ESTALE
    // `stale` outlived that answer, so its later removal is news to the thread's later calls.
    bool has_stale_survived = false;
    bool is_open = false;  // the system call is known to be an open
    NodeNumber opens = 0;  // the file that the retry may open without a further lookup
    std::set<NodeNumber> ancestors = {};  // of `stale`
    std::set<NodeNumber> found = {};
    uint32_t lookups = 0;
    KernelName moved = {};                // the name whose lookup got ESTALE, if it had been moved
    std::optional<KernelName> last = {};  // the name that ended the path: a file, or a missing name
    bool may_repeat_last = false;
    bool has_passed_moved = false;  // the retry has looked `moved` up again
    // `moved` got ESTALE in what seemed a revalidation. The thread's next lookup shows if it was.
    bool is_unconfirmed = false;
    bool is_over = false;  // the thread has begun another system call
    // ThreadCall::paths at the first lookup, which is sure to belong to the retry.
    std::optional<std::string> paths = {};
    KernelName latest = {};     // the name that was found last
    NodeNumber reached = 0;     // the node of `latest`
    bool seeks_target = false;  // a rename or link has found its source, and looks up its target
    NodeNumber source = 0;      // the file at the end of the first path

    bool has_two_paths() const { return paths && !paths->empty(); }
  };

  Retry* retry_of(uint32_t thread);
  Retry& add(uint32_t thread, NodeNumber node);
  bool is_first_for_hidden_threads(const KernelName& name);
  bool is_on_retried_path(NodeNumber directory) const;
  bool would_retry_help(const ThreadCall& call, const KernelName& name) const;
  Task<MountResult<InodePointer>> refuse_lookup(Lookup lookup, MountFailure failure);
  Task<bool> is_any_gone(std::map<KernelName, Instant> names, InodePointer inode);
  bool has_fresh_source(const Lookup& lookup, const ThreadCall& call, NodeNumber node,
                        const RenameSources::Names& others) const;
  Task<bool> may_mislead_unknown_call(Lookup lookup, InodePointer inode);
  Task<bool> may_mislead_rename(Lookup lookup, InodePointer inode);
  void suspect_retry(const Lookup& lookup, const ThreadCall& call);
  Task<> recognise_call(uint32_t thread);
  Task<> follow(Lookup lookup, InodePointer inode);
  Task<> outlast_other_names(KernelName name, NodeNumber node);

  MountParts& parts_;
  ClusterCalls& calls_;
  const InodeNumbers& numbers_;
  RenameSources sources_{parts_};
  std::map<uint32_t, Retry> retries_;  // by thread
  std::map<NodeNumber, Instant> uncached_until_;
  // Until then, a caller without a thread id may be in the retry after an ESTALE for the name.
  std::map<KernelName, Instant> hidden_retries_;
};

}  // namespace dogfs::mount
