#pragma once
// The version of a file as text: its id in hexadecimal digits, a dash, and how often it was
// changed.

#include <optional>
#include <string>
#include <string_view>

#include "core/namespace/api/inode.h"

namespace dogfs {

std::string file_version_text(const metadata::FileVersion& version);
std::optional<metadata::FileVersion> parse_file_version(std::string_view text);

}  // namespace dogfs
