#include "core/namespace/api/objects/key_path.h"

#include <algorithm>
#include <charconv>

#include "core/namespace/api/path.h"

namespace dogfs::metadata {
namespace {

// The most directory levels below a bucket. The rest of a deeper key is escaped into long names.
constexpr size_t kPlainLevelsMax = 200;
static_assert(kPlainLevelsMax + 3 + 2 * limits::kKeyBytesMax / kPieceBytesMin <=
              limits::kPathDepthMax);

bool is_plain_name(std::string_view name) {
  return !name.empty() && name != "." && name != ".." && name.size() <= limits::kNameBytesMax &&
         !name.starts_with(kReservedName);
}

std::string unescape_key_component(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool escape = text[i] == '.' && i + 1 < text.size();
    out += escape && text[i + 1] == '2' ? '/' : text[i];
    if (escape) ++i;
  }
  return out;
}

// The length of the longest prefix that fits one name, and splits no character or escape.
size_t piece_end(std::string_view text) {
  size_t end = 0;
  while (end < text.size()) {
    const size_t next = end + (text[end] == '.' ? 2 : utf8_length(text.substr(end)));
    if (next > kPieceBytesMax) break;
    end = next;
  }
  return end;
}

void add_pieces(std::string_view rest, std::vector<std::string>& names) {
  const std::string text = escape_key_component(rest);
  std::string_view left = text;
  while (left.size() > kPieceBytesMax) {
    const size_t end = piece_end(left);
    names.push_back(fmt::format("{}{}", kMorePiece, left.substr(0, end)));
    left.remove_prefix(end);
  }
  names.push_back(fmt::format("{}{}", kLastPiece, left));
}

Result<> check_key_text(std::string_view key) {
  if (key.empty()) return fail(Code::kInvalid, "The key is empty");
  if (key.size() > limits::kKeyBytesMax)
    return fail(Code::kTooLarge, "Your key has {} bytes; at most {} are allowed", key.size(),
                limits::kKeyBytesMax);
  for (std::string_view rest = key; !rest.empty();) {
    const size_t length = utf8_length(rest);
    if (length == 0 || rest[0] == '\0')
      return fail(Code::kInvalid, "The key {} is not UTF-8, or has a NUL byte", shown(key));
    rest.remove_prefix(length);
  }
  return {};
}

}  // namespace

// "." and "/" are neighbours in ASCII, so ".1" and ".2" keep the sort order.
std::string escape_key_component(std::string_view text) {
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

Result<std::vector<std::string>> names_of_key(std::string_view key) {
  TRY_VOID(check_key_text(key));
  std::vector<std::string> names;
  for (std::string_view rest = key;;) {
    const size_t slash = rest.find('/');
    const std::string_view name = rest.substr(0, slash);
    if (!is_plain_name(name) || names.size() == kPlainLevelsMax) {
      add_pieces(rest, names);
      return names;
    }
    names.emplace_back(name);
    if (slash == std::string_view::npos) return names;
    rest.remove_prefix(slash + 1);
  }
}

Result<std::string> path_of_key(std::string_view bucket, std::string_view key) {
  TRY(names, names_of_key(key));
  std::string path = fmt::format("/{}", bucket);
  for (const std::string& name : names) path.append("/").append(name);
  return path;
}

std::optional<std::string_view> plain_key_of(std::string_view path) {
  const size_t slash = path.find('/', 1);
  if (slash == path.npos || !may_be_bucket(path.substr(1))) return std::nullopt;
  const std::string_view key = path.substr(slash + 1);
  if (key.size() > limits::kKeyBytesMax || key.contains(kReservedName) ||
      static_cast<size_t>(std::ranges::count(key, '/')) >= kPlainLevelsMax)
    return std::nullopt;
  return key;
}

std::optional<BucketKey> key_of_path(std::string_view path) {
  auto names = parse_path(path);
  if (names && !names->empty() && names->back() == kOwnObject) names->pop_back();
  if (!names || names->size() < 2 || !may_be_bucket(names->front())) return std::nullopt;
  BucketKey out{.bucket = std::string(names->front()), .key = {}};
  for (size_t i = 1; i < names->size(); ++i) {
    const NamePart part = part_of_key((*names)[i]);
    out.key += part.text;
    if (!part.continued && i + 1 < names->size()) out.key += '/';
  }
  const auto back = names_of_key(out.key);
  if (!back || !std::equal(back->begin(), back->end(), names->begin() + 1, names->end()))
    return std::nullopt;
  return out;
}

std::string uploads_name(uint16_t number) { return fmt::format("{}-{}", kUploads, number); }

bool is_uploads_name(std::string_view name) {
  return name.starts_with(kUploads) && (name == kUploads || name[kUploads.size()] == '-');
}

std::string part_name(uint32_t number) { return fmt::format("{:05}", number); }

std::optional<uint32_t> part_number(std::string_view name) {
  uint32_t number = 0;
  std::from_chars(name.begin(), name.end(), number);
  if (number == 0 || number > limits::kPartsMax || part_name(number) != name) return std::nullopt;
  return number;
}

NamePart part_of_key(std::string_view name) {
  if (!name.starts_with(kReservedName)) return {.text = std::string(name)};
  if (name.starts_with(kLastPiece))
    return {.text = unescape_key_component(name.substr(kLastPiece.size()))};
  if (name.starts_with(kMorePiece))
    return {.text = unescape_key_component(name.substr(kMorePiece.size())), .continued = true};
  return {.text = {}, .reserved = true};
}

}  // namespace dogfs::metadata
