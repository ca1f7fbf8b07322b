#pragma once
// How the commands that list files show them: as text for a person, whose terminal must not obey
// control characters in a name, and as a row of JSON.

#include <string>
#include <string_view>

#include "core/base/time.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/queries.h"
#include "tools/dogfs/cli/text/row.h"

namespace dogfs::tool {

// Formats the time like "2026-12-18T07:40:00Z".
std::string utc(WallTime time);
// Formats the mode like "-rw-r-----". Returns only the type letter if no mode is set.
std::string mode_text(const metadata::Attributes& attributes);
// Formats the mode like "0640".
std::string octal_mode(uint16_t mode);
// Escapes control characters and line breaks if stdout is a terminal. Use it in lists, where a line
// break would forge an entry, and for text that bypasses the escaping of Output.
std::string printable(std::string name);
// The escaped name for a listing: "photos/" for a directory, "latest -> v2" for a symbolic link.
std::string marked_name(const std::string& name, const metadata::Attributes& attributes);
// Only valid UTF-8 can be put into JSON.
using metadata::is_utf8;

// An entry's JSON fields: {"type", "bytes", "blocks", "inline", "policy", "modified"}, and
// "appending", "owner", "group", "mode", "file_type", "target", "links" where they apply.
Row entry_row(const metadata::Attributes& attributes);

}  // namespace dogfs::tool
