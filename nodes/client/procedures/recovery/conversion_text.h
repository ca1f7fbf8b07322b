#pragma once
// Writes and parses the fields of a namespace export that track storage policy conversions and
// block generations. On bad input the parsers throw Malformed (row_text.h) or a JSON exception.

#include <nlohmann/json_fwd.hpp>

#include "core/namespace/store/schema.h"
#include "nodes/client/procedures/recovery/row_text.h"

namespace dogfs::procedures::row_text {

void add_conversion(const metadata::DirectoryRow& row, nlohmann::json& line);
void add_conversion(const metadata::BlockRow& row, nlohmann::json& line);
void read_conversion(const Line& line, metadata::DirectoryRow& row);
void read_conversion(const Line& line, metadata::BlockRow& row);

// A re-encoded block's generation becomes a string, since JSON tools round such large numbers.
nlohmann::json generation_to_json(Generation generation);
Generation generation_of(const nlohmann::json& value);

}  // namespace dogfs::procedures::row_text
