#pragma once
// The marks of conversions and the generations of blocks in the lines of an export. The readers
// throw as those of row_text.h do.

#include <nlohmann/json_fwd.hpp>

#include "core/namespace/store/schema.h"
#include "nodes/client/procedures/recovery/row_text.h"

namespace dogfs::procedures::row_text {

void add_conversion(const metadata::DirectoryRow& row, nlohmann::json& line);
void add_conversion(const metadata::BlockRow& row, nlohmann::json& line);
void read_conversion(const Line& line, metadata::DirectoryRow& row);
void read_conversion(const Line& line, metadata::BlockRow& row);

// The generation of a recoded block is a text, since tools round such large numbers.
nlohmann::json generation_to_json(Generation generation);
Generation generation_of(const nlohmann::json& value);

}  // namespace dogfs::procedures::row_text
