#pragma once
// File names that are reserved for the cluster and its gateway. A path that is typed out reaches
// them; patterns, and walks that copy or remove, leave them out. Pure.

#include <string_view>

#include "core/base/error.h"
#include "core/namespace/api/reserved_names.h"

namespace dogfs::tool {

using metadata::is_bookkeeping;
using metadata::is_reserved;

// For a destination whose last name comes from the source. kInvalid: `to` is bookkeeping.
Result<void> check_not_bookkeeping(std::string_view from, std::string_view to);

}  // namespace dogfs::tool
