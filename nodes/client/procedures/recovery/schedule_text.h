#pragma once
// Converts a snapshot or backup schedule to and from a line of a namespace export
// (namespace_text.h). On bad input the parser throws Malformed (row_text.h) or a JSON exception.

#include <string_view>

#include "core/namespace/api/commands.h"
#include "nodes/client/procedures/recovery/row_text.h"

namespace dogfs::procedures::row_text {

Result<json> schedule_line(std::string_view tail, std::string_view value);
metadata::ImportedRow schedule_row(const Line& line);

}  // namespace dogfs::procedures::row_text
