#pragma once
// Exports the namespace as text (namespace_text.h), and imports such a text into a new cluster.
// An import that was cut off is started again from its first line.

#include <cstdint>
#include <functional>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "nodes/client/client.h"

namespace dogfs::procedures {

struct ExportedText {
  uint64_t rows = 0;
  std::string master_key;  // the fingerprint of the ring's master key; empty without a ring
};

// A callback that may add fields to the export's header line.
using AmendHeader = std::function<void(nlohmann::json&)>;
// Writes the namespace to `file` as JSON lines. For `snapshot`, see Client::export_namespace().
Task<Result<ExportedText>> export_text(nodes::Client& client, nodes::ByteSink& file,
                                       AmendHeader amend = {}, std::string snapshot = {});

struct ImportOptions {
  std::string name;           // the export file's name, for messages
  uint64_t stripe_names = 0;  // as for ImportPlan::finish
  // Called with the export's header line before anything is changed. An error ends the import.
  std::function<Task<Result<void>>(const nlohmann::json&)> check_header = {};
};

// Returns the number of rows. kInvalid: the text is damaged or cut short.
Task<Result<uint64_t>> import_text(nodes::Client& client, nodes::ByteSource& file,
                                   ImportOptions options);

}  // namespace dogfs::procedures
