#pragma once
// File names that are reserved for the cluster and its gateway. A path that is typed out reaches
// them; patterns, and walks that copy or remove, leave them out. Pure.

#include <string_view>

#include "core/base/error.h"
#include "core/namespace/api/reserved_names.h"

namespace dogfs::tool {

using metadata::is_bookkeeping;
using metadata::is_reserved;

// Fails with kInvalid if `to`, which is named after `from`, is an internal path such as /.trash.
Result<void> check_not_bookkeeping(std::string_view from, std::string_view to);

}  // namespace dogfs::tool
