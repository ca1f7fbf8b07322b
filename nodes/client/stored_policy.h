#pragma once
// StoredPolicy: the storage policy that a file's blocks have, beside that of its directory. A plain
// value. The two differ after a rename, or after a change of the directory's storage policy.

#include <optional>
#include <string>

#include "nodes/client/client.h"

namespace dogfs::nodes {

struct StoredPolicy {
  std::optional<placement::Policy> weakest = {};   // absent: the file has no blocks
  std::optional<placement::Policy> demanded = {};  // absent: not known, as in the trash

  // Takes a block into account. An append log counts as having the file's storage policy `of_file`,
  // the weakest policy that it will be converted to.
  void add(const metadata::LocatedBlock& block, std::optional<placement::Policy> of_file);
  bool is_weak() const { return weakest && demanded && weakest->is_weaker_than(*demanded); }
  // Describes a file for which is_weak() holds: "rep-1, weaker than its directory's rep-3".
  std::string text() const;
};

// Finds the storage policy of a file's blocks from the metadata alone. If the caller may not read
// the file, the policy in its attributes is used. kNotFound.
Task<Result<StoredPolicy>> find_stored_policy(Client& client, std::string path);
// Finds the stored policy in one round trip, for a caller that has the attributes of the file.
Task<Result<StoredPolicy>> find_stored_policy(Client& client, std::string path,
                                              metadata::Attributes file);

}  // namespace dogfs::nodes
