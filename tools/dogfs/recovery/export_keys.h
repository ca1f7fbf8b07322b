#pragma once
// Whether an export fits the keys of the cluster that imports it. Users' secrets are encrypted for
// the root keys that were valid then, so the export of a secure cluster names these keys in its
// first line. It names only public keys.

#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "core/trust/root_keys.h"
#include "nodes/client/client.h"

namespace dogfs::tool {

struct ExportKeys {
  std::string first_authority;  // the first CA's fingerprint, which survives key replacements
  uint64_t authorities = 0;     // how many certificate authorities the cluster has had
  uint64_t retired_authorities = 0;
  trust::RootKeys root;
  uint64_t access_keys = 0;  // the number of users' access keys

  void add_to(nlohmann::json& header) const;
  // Returns nothing for an export of an open cluster or an earlier release, or a damaged field.
  static std::optional<ExportKeys> of(const nlohmann::json& header);
};

// Fetches the cluster's public keys. Returns nothing if it is unsecured, or does not reveal them.
Task<std::optional<ExportKeys>> ask_export_keys(Env& env, nodes::Client& client,
                                                nodes::ClientOptions options);

// Describes each key conflict that importing `exported` into `cluster` would cause, with its
// remedy. Both must have the same first certificate authority.
std::vector<std::string> import_conflicts(const ExportKeys& exported, const ExportKeys& cluster);

// A note for an import whose keys could not be compared; nothing if no user has an access key.
Task<std::optional<std::string>> root_key_reminder(nodes::Client& client);

}  // namespace dogfs::tool
