#pragma once
// Parsing of hand-edited text files. Editors and shells choose the encoding and the line ends, and
// people add comments and quotes. Every reader of a key, token, profile, policy or certificate
// begins here. Pure functions; no error repeats the text, which may be secret.

#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"

namespace dogfs {

// Converts UTF-8, UTF-16 or UTF-32 with any line ends to UTF-8 with line feeds and no byte order
// marks. 8-bit encodings keep their bytes. A kInvalid message is worded to follow a file name.
Result<std::string> decode_saved_text(std::string_view bytes);

// Strips blanks, line ends, no-break spaces and byte order marks at either end.
std::string_view without_padding(std::string_view text);

struct NumberedLine {
  size_t number = 0;  // line number, starting at 1
  std::string text;   // without surrounding whitespace
};
// Decodes the bytes, and leaves out empty lines and lines that hold only a comment.
Result<std::vector<NumberedLine>> parse_text_lines(std::string_view bytes);

// Strips a trailing comment, which follows a blank and begins with "#", "; " or "// ".
std::string_view without_comment(std::string_view line);
// Strips the quotes and the trailing comment of a secret. A secret may contain comment characters,
// so a comment is recognised only after a single word or a closing quote.
std::string_view trim_secret_value(std::string_view line);
// Parses a file that holds a single secret. Returns "" if it has no value; kInvalid if malformed.
Result<std::string> parse_secret_text(std::string_view bytes);

// Decodes JSON, and blanks out "#", "//" and "/* */" comments. Positions are preserved.
Result<std::string> saved_json(std::string_view bytes);

}  // namespace dogfs
