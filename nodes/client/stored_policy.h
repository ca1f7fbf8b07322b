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

  // An append log counts as `of_file`, the least that it will be converted to.
  void add(const metadata::LocatedBlock& block, std::optional<placement::Policy> of_file);
  bool is_weak() const { return weakest && demanded && weakest->is_weaker_than(*demanded); }
  // For a weak file: "rep-1, weaker than its directory's rep-3".
  std::string text() const;
};

// Asks only metadata servers. Without the right to read the file, its attributes stand for its
// blocks. kNotFound.
Task<Result<StoredPolicy>> find_stored_policy(Client& client, std::string path);
// Finds the stored policy in one round trip, for a caller that has the attributes of the file.
Task<Result<StoredPolicy>> find_stored_policy(Client& client, std::string path,
                                              metadata::Attributes file);

}  // namespace dogfs::nodes
