#pragma once
// Text as one word of a command that a person may paste into a shell. Pure.
// Plain words stay as they are; all others get single quotes.

#include <string>
#include <string_view>

namespace dogfs::tool {

inline std::string as_shell_word(std::string_view text) {
  constexpr std::string_view kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.:/@+";
  if (!text.empty() && text.find_first_not_of(kPlain) == std::string_view::npos)
    return std::string(text);
  std::string quoted = "'";
  for (const char letter : text) quoted += letter == '\'' ? "'\\''" : std::string(1, letter);
  return quoted + "'";
}

}  // namespace dogfs::tool
