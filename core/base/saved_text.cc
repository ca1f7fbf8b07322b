#include "core/base/saved_text.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <ranges>

namespace dogfs {
namespace {

constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";
constexpr std::string_view kWordBreaks = " \t";

// UTF-16 or UTF-32.
struct WideEncoding {
  size_t unit_bytes = 0;
  bool big_endian = false;

  uint32_t code_unit_at(std::string_view bytes, size_t offset) const {
    uint32_t unit = 0;
    for (size_t i = 0; i < unit_bytes; ++i)
      unit =
          unit << 8 | static_cast<uint8_t>(bytes[offset + (big_endian ? i : unit_bytes - 1 - i)]);
    return unit;
  }
};

// Detects UTF-16 and UTF-32. Every supported file begins with a byte order mark or ASCII.
std::optional<WideEncoding> wide_encoding_of(std::string_view bytes) {
  for (const WideEncoding encoding : {WideEncoding{4, false}, {4, true}, {2, false}, {2, true}}) {
    if (bytes.size() < encoding.unit_bytes) continue;
    const uint32_t first = encoding.code_unit_at(bytes, 0);
    if (first == 0xfeff || (first > 0 && first < 0x80)) return encoding;
  }
  return std::nullopt;
}

// Detects ASCII that a shell appended to a UTF-16 file, which would decode as Chinese characters.
bool has_ascii_run(std::string_view bytes) {
  constexpr size_t kRunBytes = 40;
  size_t run = 0;
  for (const char byte : bytes) {
    run = byte == '\n' || byte == '\r' || (byte >= ' ' && byte <= '~') ? run + 1 : 0;
    if (run == kRunBytes) return true;
  }
  return false;
}

void append_code_point(std::string& text, uint32_t point) {
  constexpr std::array<uint32_t, 4> kLeads{0, 0xc0, 0xe0, 0xf0};
  size_t more = size_t{point >= 0x80} + size_t{point >= 0x800} + size_t{point >= 0x10000};
  text += static_cast<char>(kLeads[more] | point >> (6 * more));
  while (more-- > 0) text += static_cast<char>(0x80 | (point >> (6 * more) & 0x3f));
}

Result<std::string> decode_wide_text(std::string_view bytes, WideEncoding encoding) {
  const size_t step = encoding.unit_bytes;
  const auto damaged = [step] {
    return fail(Code::kInvalid,
                "it begins as UTF-{}, but is cut or goes on in another encoding; save it as UTF-8",
                8 * step);
  };
  if (bytes.size() % step != 0 || has_ascii_run(bytes)) return damaged();
  std::string text;
  for (size_t offset = 0; offset < bytes.size(); offset += step) {
    uint32_t point = encoding.code_unit_at(bytes, offset);
    const uint32_t next =
        offset + step < bytes.size() ? encoding.code_unit_at(bytes, offset + step) : 0;
    if (point >= 0xd800 && point < 0xdc00 && next >= 0xdc00 && next < 0xe000) {
      point = 0x10000 + ((point - 0xd800) << 10) + (next - 0xdc00);  // a surrogate pair
      offset += step;
    }
    if ((point >= 0xd800 && point < 0xe000) || point > 0x10ffff) return damaged();
    append_code_point(text, point);
  }
  return text;
}

// Normalises line ends, and drops the byte order marks that concatenated files have at line starts.
std::string with_line_feeds(std::string_view rest) {
  std::string text;
  while (!rest.empty()) {
    if (rest.starts_with(kUtf8Mark) && (text.empty() || text.back() == '\n')) {
      rest.remove_prefix(kUtf8Mark.size());
      continue;
    }
    text += rest.front() == '\r' ? '\n' : rest.front();
    rest.remove_prefix(rest.starts_with("\r\n") ? 2 : 1);
  }
  return text;
}

// "//" begins a comment only before a space, because a base64 secret may begin with two slashes.
bool begins_comment(std::string_view text) {
  return text.starts_with('#') || text.starts_with("; ") || text.starts_with("// ");
}

// The length of the comment at the start of the text, or 0 if there is none.
size_t json_comment_size(std::string_view text) {
  if (text.starts_with('#') || text.starts_with("//"))
    return std::min(text.find('\n'), text.size());
  if (!text.starts_with("/*")) return 0;
  const size_t end = text.find("*/", 2);
  return end == std::string_view::npos ? text.size() : end + 2;
}

}  // namespace

Result<std::string> decode_saved_text(std::string_view bytes) {
  const auto wide = wide_encoding_of(bytes);
  TRY(text, wide ? decode_wide_text(bytes, *wide) : Result<std::string>(std::string(bytes)));
  if (text.contains('\0'))
    return fail(Code::kInvalid,
                "it contains zero bytes, so it is binary or partly UTF-16; save it as UTF-8");
  return with_line_feeds(text);
}

std::string_view without_padding(std::string_view text) {
  constexpr std::array<std::string_view, 6> kPaddings{" ", "\t", "\r", "\n", "\xc2\xa0", kUtf8Mark};
  for (size_t before = 0; before != text.size();) {
    before = text.size();
    for (const std::string_view padding : kPaddings) {
      if (text.starts_with(padding)) text.remove_prefix(padding.size());
      if (text.ends_with(padding)) text.remove_suffix(padding.size());
    }
  }
  return text;
}

Result<std::vector<NumberedLine>> parse_text_lines(std::string_view bytes) {
  TRY(text, decode_saved_text(bytes));
  std::vector<NumberedLine> lines;
  size_t number = 0;
  for (const auto part : std::views::split(text, '\n')) {
    ++number;
    const std::string_view line = without_padding(std::string_view(part));
    if (!line.empty() && !begins_comment(line)) lines.push_back({number, std::string(line)});
  }
  return lines;
}

std::string_view without_comment(std::string_view line) {
  for (size_t i = 1; i < line.size(); ++i)
    if (kWordBreaks.contains(line[i - 1]) && begins_comment(line.substr(i)))
      return without_padding(line.substr(0, i));
  return without_padding(line);
}

std::string_view trim_secret_value(std::string_view line) {
  line = without_padding(line);
  const auto ends_at = [line](size_t end) {
    return end >= line.size() ||
           (kWordBreaks.contains(line[end]) && begins_comment(without_padding(line.substr(end))));
  };
  if (line.starts_with('"') || line.starts_with('\''))
    for (size_t i = 1; i < line.size(); ++i)
      if (line[i] == line.front() && ends_at(i + 1)) return line.substr(1, i - 1);
  const size_t end = line.find_first_of(kWordBreaks);
  return ends_at(end) ? line.substr(0, end) : line;
}

Result<std::string> parse_secret_text(std::string_view bytes) {
  TRY(text, decode_saved_text(bytes));
  // A single line is the secret even if it begins with "#".
  if (const std::string_view whole = without_padding(text);
      !whole.contains('\n') && !whole.starts_with("# "))
    return std::string(trim_secret_value(whole));
  TRY(lines, parse_text_lines(text));
  if (lines.size() > 1)
    return fail(Code::kInvalid, "lines {} and {} both hold a value; keep only the secret",
                lines[0].number, lines[1].number);
  return lines.empty() ? std::string() : std::string(trim_secret_value(lines.front().text));
}

Result<std::string> saved_json(std::string_view bytes) {
  TRY(text, decode_saved_text(bytes));
  bool in_string = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const size_t comment = in_string ? 0 : json_comment_size(std::string_view(text).substr(i));
    for (size_t blanked = i; blanked < i + comment; ++blanked)
      if (text[blanked] != '\n') text[blanked] = ' ';
    if (text[i] == '"') in_string = !in_string;
    if (text[i] == '\\' && in_string) ++i;
  }
  return text;
}

}  // namespace dogfs
