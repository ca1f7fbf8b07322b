#pragma once
// Text as people save it. Editors and shells choose the encoding and the line ends, and people add
// comments and quotes. Every reader of a key, token, profile, policy or certificate begins here.
// Pure functions; no error repeats the text, which may be secret.

#include <string>
#include <string_view>
#include <vector>

#include "core/base/error.h"

namespace dogfs {

// UTF-8 with line feeds and no byte order marks, from UTF-8, UTF-16 or UTF-32 with any line ends.
// Text in an 8-bit encoding keeps its bytes. kInvalid, with a message that follows a file's name.
Result<std::string> decode_saved_text(std::string_view bytes);

// Without blanks, line ends, no-break spaces and byte order marks at either end.
std::string_view without_padding(std::string_view text);

struct SavedLine {
  size_t number = 0;  // from 1 up
  std::string text;   // without padding
};
// Decodes the bytes, and leaves out empty lines and lines that hold only a comment.
Result<std::vector<SavedLine>> saved_lines(std::string_view bytes);

// A comment follows a blank, and begins with "#", "; " or "// ".
std::string_view without_comment(std::string_view line);
// The same for a secret, which may itself hold such characters: a comment counts only behind a
// single word or a closing quote. The quotes are removed.
std::string_view saved_value(std::string_view line);
// The value of a text that holds nothing else; empty if there is no value. kInvalid.
Result<std::string> saved_secret(std::string_view bytes);

// Decodes JSON, and blanks out "#", "//" and "/* */" comments. Lines and columns stay.
Result<std::string> saved_json(std::string_view bytes);

}  // namespace dogfs
