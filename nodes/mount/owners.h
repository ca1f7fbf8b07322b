#pragma once
// Owners: turns the ids of a machine into the names that the cluster stores, and back. So machines
// whose users have different ids share files. An id without an account is stored as "#1000", which
// no user can be called. Owned by the FileSystem; one thread.

#include "nodes/mount/cluster_calls.h"

namespace dogfs::mount {

class Owners {
 public:
  using Kind = Accounts::Kind;
  // For names that this machine has no account for.
  static constexpr uint32_t kNobody = 65534;

  Owners(const MountParts& parts, Accounts& accounts) : parts_(parts), accounts_(accounts) {}

  std::string name_of(Kind kind, uint32_t id) const;
  uint32_t id_of(Kind kind, const std::string& name) const;

 private:
  // The name that the ids of MountOptions stand for in a user's mount; else null.
  const std::string* own_name(Kind kind) const;
  uint32_t own_id(Kind kind) const;

  const MountParts& parts_;
  Accounts& accounts_;
};

}  // namespace dogfs::mount
