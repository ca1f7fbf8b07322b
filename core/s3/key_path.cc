#include "core/s3/key_path.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/namespace/path.h"

namespace dogfs::s3 {
namespace {

// The end of a key, and a part of its end that more follows.
constexpr std::string_view kLast = "%s3-key:";
constexpr std::string_view kMore = "%s3-key+";
constexpr size_t kPieceBytes = limits::kNameBytesMax - kLast.size();
// Below the bucket; what a key has beyond them is written together.
constexpr size_t kPlainLevelsMax = 200;
static_assert(kPlainLevelsMax + 2 + 2 * kKeyBytesMax / (kPieceBytes - 4) <= limits::kPathDepthMax);

bool is_plain(std::string_view name) {
  return !name.empty() && name != "." && name != ".." && name.size() <= limits::kNameBytesMax &&
         !name.starts_with(kReservedName);
}

// Neither a slash nor a name of dots; the order stays: "." and "/" follow each other in ASCII.
std::string escaped(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '.')
      out += ".1";
    else if (c == '/')
      out += ".2";
    else
      out += c;
  }
  return out;
}

std::string unescaped(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool escape = text[i] == '.' && i + 1 < text.size();
    out += escape && text[i + 1] == '2' ? '/' : text[i];
    if (escape) ++i;
  }
  return out;
}

// Where a piece may end: between two characters, and not within an escape.
size_t piece_end(std::string_view text) {
  size_t end = 0;
  while (end < text.size()) {
    const size_t next = end + (text[end] == '.' ? 2 : metadata::utf8_length(text.substr(end)));
    if (next > kPieceBytes) break;
    end = next;
  }
  return end;
}

Result<> check_key(std::string_view key) {
  if (key.empty()) return refuse(ErrorCode::kInvalidArgument, "The key is empty");
  if (key.size() > kKeyBytesMax)
    return refuse(ErrorCode::kKeyTooLongError, "Your key has {} bytes; at most {} are allowed",
                  key.size(), kKeyBytesMax);
  for (std::string_view rest = key; !rest.empty();) {
    const size_t length = metadata::utf8_length(rest);
    if (length == 0 || rest[0] == '\0')
      return refuse(ErrorCode::kInvalidArgument, "The key {} is not UTF-8, or has a NUL byte",
                    metadata::shown(key));
    rest.remove_prefix(length);
  }
  return {};
}

}  // namespace

std::string path_of_last(std::string_view rest) {
  const std::string text = escaped(rest);
  std::string path;
  std::string_view left = text;
  while (left.size() > kPieceBytes) {
    const size_t end = piece_end(left);
    path += fmt::format("/{}{}", kMore, left.substr(0, end));
    left.remove_prefix(end);
  }
  return path + fmt::format("/{}{}", kLast, left);
}

Result<KeyPlace> place_of(std::string_view key) {
  if (auto checked = check_key(key); !checked) return std::unexpected(checked.error());
  KeyPlace out;
  size_t levels = 0;
  for (std::string_view rest = key;;) {
    const size_t slash = rest.find('/');
    const std::string_view name = rest.substr(0, slash);
    if (!is_plain(name) || levels == kPlainLevelsMax) {
      out.path += path_of_last(rest);
      return out;
    }
    out.path += '/';
    out.path += name;
    ++levels;
    if (slash == rest.npos) return out;
    rest.remove_prefix(slash + 1);
    out.directory = rest.empty();
    if (out.directory) return out;
  }
}

NamePart part_of_key(std::string_view name) {
  if (!name.starts_with(kReservedName)) return {.text = std::string(name)};
  if (name.starts_with(kLast)) return {.text = unescaped(name.substr(kLast.size()))};
  if (name.starts_with(kMore))
    return {.text = unescaped(name.substr(kMore.size())), .continued = true};
  return {.text = {}, .reserved = true};
}

}  // namespace dogfs::s3
