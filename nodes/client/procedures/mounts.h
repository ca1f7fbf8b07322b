#pragma once
// Lists the mounts, leases and locks of all metadata groups, and evicts a mount. Both need an
// administrator's or a gateway's key.

#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "core/namespace/api/posix/lease_queries.h"
#include "nodes/client/client.h"

namespace dogfs::procedures {

struct LeaseScan {
  // A mount that has leases but has not announced itself, as those of older releases, has an empty
  // description.
  std::vector<metadata::ListedMount> mounts;
  std::vector<metadata::ListedLease> leases;
  std::vector<uint32_t> groups;  // the first slot of each group that has answered
  std::optional<Error> gap;      // why the leases of some group are missing
  std::map<uint64_t, uint64_t> leased_directories = {};  // their count, by MountDescription::token
};

// Fails only if the root group does not answer.
Task<Result<LeaseScan>> scan_leases(nodes::Client& client);

// Returns kInvalid if the text is not a mount id.
Result<ClientId> parse_mount_id(std::string_view text);

// Makes the cluster refuse the mount's changes, and then ends its leases. Gives the number of locks
// that have ended. It is safe to interrupt and to repeat: an evicted mount cannot renew its leases.
// kNotFound: no such mount is listed.
Task<Result<uint64_t>> evict_mount(nodes::Client& client, ClientId mount);

}  // namespace dogfs::procedures
