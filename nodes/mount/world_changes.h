#pragma once
// WorldChanges: makes a mount forget what it has learned, when the metadata get another history or
// the mount's key gets other rights (README.md). Owned by the FileSystem; one thread.

#include <functional>

#include "nodes/mount/locks/cache_barrier.h"
#include "nodes/mount/locks/mount_registration.h"
#include "nodes/transport/world/known_world.h"

namespace dogfs::mount {

class WorldChanges {
 public:
  WorldChanges(MountParts& parts, ClusterCalls& calls, OpenFileLeases& claims,
               CacheBarrier& barrier, MountRegistration& registration);

  // Call at the start, when the root group has answered. False: a crashed worker has left its open
  // files and its writes in another history, and this worker cannot tell which of them still hold.
  bool continues_last_worker();

 private:
  void forget(nodes::WorldChange change);
  Task<> learn_user();
  Task<> confirm_open_files();

  MountParts& parts_;
  ClusterCalls& calls_;
  OpenFileLeases& claims_;
  CacheBarrier& barrier_;
  MountRegistration& registration_;
  const nodes::KnownWorld::Watch watch_;
};

}  // namespace dogfs::mount
