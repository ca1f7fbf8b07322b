#pragma once
// Registration: keeps a mount in the cluster's list of mounts, and ends the locks of its crashed
// worker. Owned by the FileSystem, which runs run(); one thread.

#include "nodes/mount/locks/claims.h"

namespace dogfs::mount {

class Registration {
 public:
  Registration(MountParts& parts, Claims& claims, const LockTable& table)
      : parts_(parts), claims_(claims), table_(table) {}

  Task<> run();
  // Removes the mount from the cluster's list, if the cluster answers.
  Task<> end();

 private:
  Task<Result<void>> announce();
  Task<> revoke(metadata::FileHandle claim);

  MountParts& parts_;
  Claims& claims_;
  const LockTable& table_;
  bool has_ended_ = false;
};

}  // namespace dogfs::mount
