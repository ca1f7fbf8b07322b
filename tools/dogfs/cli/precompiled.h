#pragma once
// Precompiled for the programs, never included: the headers of the command line and of JSON beside
// what the nodes have.

#include <filesystem>
#include <thread>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "nodes/client/precompiled.h"
#include "tools/client/client_program.h"
#include "tools/client/profile.h"
#include "tools/dogfs/cli/output.h"

namespace dogfs::precompiled {

inline std::string use_json(const std::string& text, uint64_t number) {
  nlohmann::json value = nlohmann::json::parse(text, nullptr, false);
  value[text] = {{"text", value.get<std::string>()}, {text, number}, true, value.get<uint64_t>()};
  return value.dump();
}

}  // namespace dogfs::precompiled
