#pragma once
// CacheBarrier: makes the caches of a mount and of its kernel show every change that the cluster
// has committed so far, in any file. For that it remembers the names and attributes that the kernel
// may still have cached. Owned by the FileSystem; one thread; any number of calls at a time.

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "nodes/mount/write_back.h"

namespace dogfs::mount {

class CacheBarrier {
 public:
  CacheBarrier(MountParts& parts, ClusterCalls& calls, OpenFileLeases& claims, WriteBack& writes)
      : parts_(parts), calls_(calls), claims_(claims), writes_(writes) {}

  // Each entry for the kernel passes through here. Names are in their stored form. An entry that
  // was `asked` for before the latest barrier is valid for no time.
  KernelEntry lend(NodeNumber directory, std::string name, KernelEntry entry, Instant asked);
  // Records that the kernel has been given the node's attributes.
  void note_stat(NodeNumber node) { note_name(node, "", node); }
  // The kernel makes these changes in its own cache.
  void note_removal(NodeNumber directory, std::string name) {
    note_name(directory, std::move(name), 0);
  }
  void note_move(NodeNumber directory, const std::string& name, NodeNumber to_directory,
                 std::string to_name);

  // `current`: an open file that the caller brings up to date.
  Task<> pass(InodePointer current);

 private:
  using Name = std::pair<NodeNumber, std::string>;  // without a name: the node's attributes
  struct Cached {
    NodeNumber node = 0;
    Instant until;
  };
  using Checks = std::vector<std::function<Task<>()>>;

  void note_name(NodeNumber directory, std::string name, NodeNumber node);
  void drop_expired();
  Task<> run_until(Instant deadline, Checks checks);
  Task<> check_names();
  Task<> check_name(Name name, Cached cached);
  Task<> check_open_files(InodePointer current);
  Task<> check_open_file(InodePointer inode, std::map<InodeId, InodePointer>* unchecked);

  MountParts& parts_;
  ClusterCalls& calls_;
  OpenFileLeases& claims_;
  WriteBack& writes_;
  std::map<Name, Cached> cached_;
  Instant swept_ = {};
};

}  // namespace dogfs::mount
