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

// May add fields to the first line.
using AmendHeader = std::function<void(nlohmann::json&)>;
// `snapshot`: as for Client::export_namespace().
Task<Result<ExportedText>> export_text(nodes::Client& client, nodes::ByteSink& file,
                                       AmendHeader amend = {}, std::string snapshot = {});

struct ImportOptions {
  std::string name;           // the export file's name, for messages
  uint64_t stripe_names = 0;  // as for ImportPlan::finish
  // Sees the first line before anything is changed. An error ends the import.
  std::function<Task<Result<void>>(const nlohmann::json&)> check_header = {};
};

// Returns the number of rows. kInvalid: the text is damaged or cut short.
Task<Result<uint64_t>> import_text(nodes::Client& client, nodes::ByteSource& file,
                                   ImportOptions options);

}  // namespace dogfs::procedures
