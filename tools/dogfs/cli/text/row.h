#pragma once
// Row: one line of --json output, made without the JSON library's headers, which are slow to
// compile. Each key may be set once, in any order.

#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace dogfs::tool {

class Output;

using Value = std::variant<std::string, uint64_t, bool>;
using Row = std::vector<std::pair<std::string, Value>>;

// Prints the row, but only with --json.
void show_row(Output& output, const Row& row);

}  // namespace dogfs::tool
