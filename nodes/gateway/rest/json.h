#pragma once
// What answers of the REST API have in common: entries of directories, and times, as JSON. Plain
// functions; names that users gave go in as they are.

#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "core/namespace/queries.h"

namespace dogfs::nodes::rest {

// {"name", "type", "bytes", "modified", "policy"}, and "was" and "removed" of what lies in the
// trash.
nlohmann::json entry_json(std::string_view name, const metadata::Attributes& attributes);
// Seconds are enough.
std::string time_text(WallTime time);

}  // namespace dogfs::nodes::rest
