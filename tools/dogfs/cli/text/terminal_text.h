#pragma once
// Escapes text so that a terminal does not interpret it. Names, owners and labels are untrusted:
// they could clear the screen, set the window's title, or reverse the words around them. Pure.

#include <cstdint>
#include <string>
#include <string_view>

namespace dogfs::tool {

enum class LineBreaks : uint8_t { kKept, kEscaped };

// Writes C0 controls, DEL and bytes that are not UTF-8 as \x1b, and C1 controls, bidirectional
// controls and Unicode's line and paragraph separators as \u009b. All other text is unchanged, so a
// second pass changes nothing.
std::string terminal_text(std::string_view text, LineBreaks line_breaks);

}  // namespace dogfs::tool
