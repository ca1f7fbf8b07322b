#pragma once
// LeasedNames: the names in the directories that a mount has leased (README.md). It learns them
// from answers, and follows the mount's own changes. It sends nothing. Beyond its share of the
// memory it drops the oldest leases. Owned by the FileSystem; one thread.

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/namespace/api/queries.h"
#include "nodes/mount/inode_table.h"

namespace dogfs::mount {

class LeasedNames {
 public:
  LeasedNames(Env& env, InodeTable& inodes, size_t memory_bytes);
  ~LeasedNames() { drop_all(nullptr); }
  LeasedNames(const LeasedNames&) = delete;
  LeasedNames& operator=(const LeasedNames&) = delete;

  // Identifies this mount as the holder of its leases.
  uint64_t token() const { return token_; }
  size_t directories() const { return oldest_first_.size(); }

  // Starts a lease without names, unless a recall may have overtaken the answer to `asked`.
  bool begin(const InodePointer& directory, std::shared_ptr<GroupLeases> group, Instant asked);
  void drop(InodeId directory);
  // Drops the leases in one group, or with null in all groups.
  void drop_all(const GroupLeases* group);
  // Drops all leases, and takes a new token. Requests with the old token then count as foreign.
  void abandon();

  // Nothing: the cluster must be asked. Null: the name is missing.
  std::optional<InodePointer> find(const Inode& directory, const std::string& name) const;
  // Up to `count` entries after the name `after`. An entry whose status is not current has none.
  std::optional<metadata::Listing> find_page(const Inode& directory, const std::string& after,
                                             size_t count) const;
  // Whether Inode::layout is current.
  bool has_layout(const Inode& inode) const;

  void keep_name(Inode& directory, const std::string& name, InodePointer inode, RequestTime asked);
  // `came_with_grant`: the page is older than DirectoryLease::since, and the lease still covers it.
  void keep_page(const InodePointer& directory, const std::string& after,
                 const metadata::Listing& page, RequestTime asked, bool came_with_grant = false);
  // Applies this mount's own change of a name, which it sent at `asked`.
  void set_name(Inode& directory, const std::string& name, InodePointer inode, Instant asked);
  void note_move_between_directories() { last_move_ = env_.now(); }

 private:
  void put(DirectoryLease& lease, const std::string& name, InodePointer inode);
  void trim(DirectoryLease& grown);

  Env& env_;
  InodeTable& inodes_;
  const size_t names_max_;
  uint64_t token_;
  size_t names_ = 0;
  Instant last_move_ = Instant::min();
  std::map<std::pair<Instant, InodeId>, InodePointer> oldest_first_;
};

}  // namespace dogfs::mount
