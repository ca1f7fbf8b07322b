#pragma once
// Parses sizes and rates as disk data sheets give them: "20TB", "2%". Pure; errors are kInvalid and
// name the option.

#include <string>
#include <string_view>

#include "core/base/error.h"

namespace dogfs::tool {

// kB, MB, GB, TB and PB are powers of 1000; KiB to PiB of 1024. The size must be above 0.
Result<double> parse_size_with_unit(std::string_view option, std::string_view text);
// Parses "2%" as 0.02. The value must be above 0% and at most 100%.
Result<double> parse_percent(std::string_view option, std::string_view text);
// Formats a size in decimal units, such as "14.0 TB".
std::string decimal_size_text(double bytes);

}  // namespace dogfs::tool
