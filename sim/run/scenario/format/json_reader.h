#pragma once
// JSON as people type it: with comments ("//", "/* */" and "#"), trailing commas, a byte order mark
// and any line ends. A key that comes twice in an object is refused. Every error has its line and
// column, and says in plain words what to change. Pure.

#include <cstddef>
#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "core/base/error.h"

namespace dogfs::sim {

inline constexpr size_t kJsonBytesMax = 4 << 20;
inline constexpr size_t kJsonDepthMax = 32;

// Fails with kInvalid and a message like "line 3, column 7: a comma is missing ...".
Result<nlohmann::json> read_json(std::string_view text);

// Returns the position, like "line 3, column 7", of a member such as "$.faults[2].for", or of its
// nearest enclosing member. read_json() must have accepted `text`.
std::string position_in_json(std::string_view text, std::string_view path);

}  // namespace dogfs::sim
