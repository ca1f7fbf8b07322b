#pragma once
// OwnerMapping: turns the ids of a machine into the names that the cluster stores, and back. So
// machines whose users have different ids share files. An id without an account is stored as
// "#1000", which no user can be called. Owned by the FileSystem; one thread.
//
// Only the first use of an account waits for the name service, and gives EIO if that fails. After a
// minute the answer is renewed in the background.

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "nodes/mount/cluster_calls.h"

namespace dogfs::mount {

class OwnerMapping {
 public:
  using Kind = Accounts::Kind;
  // The id shown for owners without an account on this machine. It is not the id of `nobody`, whose
  // processes would own those files. No account has 65535, yet the usual user namespaces map it.
  static constexpr uint32_t kUnknownId = 65535;

  OwnerMapping(const MountParts& parts, Accounts& accounts) : parts_(parts), accounts_(accounts) {}

  Task<MountResult<std::string>> name_of(Kind kind, uint32_t id);
  // Returns nothing if this machine has no such account.
  Task<MountResult<std::optional<uint32_t>>> id_of(Kind kind, std::string name);
  // The uid or gid to show for a name, without waiting. Returns nothing if id_of() must look it up.
  std::optional<uint32_t> shown_id(Kind kind, const std::string& name) const;
  // The caller's primary and supplementary groups.
  Task<std::vector<uint32_t>> groups_of(Caller caller);

 private:
  template <class Value>
  struct Answer {
    Value value;
    Instant renew_at;
  };

  // In a user's mount, the cluster's name for the mounting uid or gid; otherwise null.
  const std::string* own_name(Kind kind) const;
  uint32_t own_id(Kind kind) const;
  // Returns nothing if only the name service can resolve the name.
  std::optional<uint32_t> literal_id(Kind kind, const std::string& name) const;
  bool begins_renewal(Instant& renew_at) const;
  // These two query the name service. If that fails, the cached answer stays.
  Task<> fetch_name(Kind kind, uint32_t id);
  Task<> fetch_id(Kind kind, std::string name) const;

  const MountParts& parts_;
  Accounts& accounts_;
  std::map<std::pair<Kind, uint32_t>, Answer<std::string>> names_;
  mutable std::map<std::pair<Kind, std::string>, Answer<std::optional<uint32_t>>> ids_;
};

}  // namespace dogfs::mount
