#pragma once
// Whether an export fits the keys of the cluster that imports it. Users' secrets are stored for the
// root keys of their time, so the export of a secure cluster names these keys in its first line. It
// names only public halves.

#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "core/trust/root_keys.h"
#include "nodes/client/client.h"

namespace dogfs::tool {

struct ExportKeys {
  std::string first_authority;  // a fingerprint, which no key replacement changes
  uint64_t authorities = 0;     // how many authorities the cluster has had
  uint64_t retired_authorities = 0;
  trust::RootKeys root;
  uint64_t access_keys = 0;  // the number of users' access keys

  void add_to(nlohmann::json& header) const;
  // Returns nothing for an export of an open cluster or an earlier release, or a damaged field.
  static std::optional<ExportKeys> of(const nlohmann::json& header);
};

// Returns nothing if the cluster is open, or does not tell this caller.
Task<std::optional<ExportKeys>> ask_export_keys(Env& env, nodes::Client& client,
                                                nodes::ClientOptions options);

// The harm of importing `exported` into `cluster`, and its remedy; a line for each. Both have the
// same first authority.
std::vector<std::string> import_conflicts(const ExportKeys& exported, const ExportKeys& cluster);

// A note for an import whose keys could not be compared; nothing if no user has an access key.
Task<std::optional<std::string>> root_key_reminder(nodes::Client& client);

}  // namespace dogfs::tool
