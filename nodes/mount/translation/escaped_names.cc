#include "nodes/mount/translation/escaped_names.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include "core/base/limits.h"
#include "core/namespace/api/path.h"
#include "core/s3/checksums/digest.h"

namespace dogfs::mount {
namespace {

constexpr std::string_view kPercentPrefix = "%dogfs%";
constexpr std::string_view kDensePrefix = "%dogfs64%";

std::string escaped_form(std::string_view name) {
  std::string out(kPercentPrefix);
  for (std::string_view rest = name; !rest.empty();) {
    const size_t length = metadata::utf8_length(rest);
    if (length == 0 || rest[0] == '%')
      out += fmt::format("%{:02X}", static_cast<uint8_t>(rest[0]));
    else
      out += rest.substr(0, length);
    rest.remove_prefix(std::max<size_t>(length, 1));
  }
  if (out.size() <= limits::kNameBytesMax) return out;
  out = std::string(kDensePrefix) + s3::to_base64(name);
  std::ranges::replace(out, '/', '_');
  return out;
}

// Decodes an escaped name leniently. The caller validates the result by escaping it again.
std::optional<std::string> unescaped_form(std::string_view name) {
  if (name.starts_with(kDensePrefix)) {
    std::string digits(name.substr(kDensePrefix.size()));
    std::ranges::replace(digits, '_', '/');
    return s3::from_base64(digits);
  }
  if (!name.starts_with(kPercentPrefix)) return std::nullopt;
  std::string out;
  for (size_t at = kPercentPrefix.size(); at < name.size(); ++at) {
    auto byte = static_cast<uint8_t>(name[at]);
    if (byte == '%' && at + 2 < name.size()) {
      std::from_chars(name.data() + at + 1, name.data() + at + 3, byte, 16);
      at += 2;
    }
    out += static_cast<char>(byte);
  }
  return out;
}

// True for a name that is not UTF-8, and for such a name escaped any number of times.
bool needs_escape(std::string_view name) {
  if (!metadata::is_utf8(name)) return !name.contains('/') && !name.contains('\0');
  const auto inner = unescaped_form(name);
  return inner && escaped_form(*inner) == name && needs_escape(*inner);
}

}  // namespace

std::string stored_name(std::string_view local) {
  return needs_escape(local) ? escaped_form(local) : std::string(local);
}

std::string local_name(std::string_view stored) {
  const auto inner = unescaped_form(stored);
  return inner && needs_escape(stored) ? *inner : std::string(stored);
}

}  // namespace dogfs::mount
