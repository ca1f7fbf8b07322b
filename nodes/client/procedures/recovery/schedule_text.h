#pragma once
// A schedule as a line of an export (namespace_text.h), and back.
// The reader throws as those of row_text.h do.

#include <string_view>

#include "core/namespace/api/commands.h"
#include "nodes/client/procedures/recovery/row_text.h"

namespace dogfs::procedures::row_text {

Result<json> schedule_line(std::string_view tail, std::string_view value);
metadata::ImportedRow schedule_row(const Line& line);

}  // namespace dogfs::procedures::row_text
