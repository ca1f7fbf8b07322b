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

// "2026-12-18T07:40:00Z".
std::string utc(WallTime time);
// "-rw-r-----"; only the first letter if no mode is set.
std::string mode_text(const metadata::Attributes& attributes);
// "0640".
std::string octal_mode(uint16_t mode);
// A name as one line, if stdout is a terminal. Output escapes all controls but line breaks itself;
// this is for lists, where a line break would forge an entry, and for text that bypasses Output.
std::string printable(std::string name);
// Printable: "photos/", "latest -> v2" for a symbolic link, or else the name alone.
std::string marked_name(const std::string& name, const metadata::Attributes& attributes);
// Only valid UTF-8 can be put into JSON.
using metadata::is_utf8;

// {"type", "bytes", "blocks", "inline", "policy", "modified"}, and "appending", "owner", "group",
// "mode", "file_type", "target", "links" where they apply.
Row entry_row(const metadata::Attributes& attributes);

}  // namespace dogfs::tool
