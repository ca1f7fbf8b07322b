#include "core/s3/known_parameters.h"

#include <algorithm>
#include <cstdint>

#include <fmt/format.h>

namespace dogfs::s3 {
namespace {

constexpr std::string_view kAmazonPrefix = "x-amz-";
constexpr std::string_view kSigningHeaders =
    "x-amz-algorithm x-amz-credential x-amz-date x-amz-expires x-amz-signedheaders "
    "x-amz-signature x-amz-security-token x-amz-content-sha256";
// Headers that are safe to ignore. Java's SDK only offers a trailing MD5 with x-amz-te.
constexpr std::string_view kTracingHeaders =
    "x-amz-user-agent x-amz-api-version x-amz-te x-amz-cf-id x-amz-request-id x-amz-id-2";
// Query parameters of presigned URLs, in lower case. Some SDKs repeat signed content headers there.
constexpr std::string_view kSigningParameters =
    "awsaccesskeyid signature expires content-type content-md5 cache-control";
constexpr std::string_view kWriteConditions =
    "if-match if-none-match if-unmodified-since content-range";

enum class Listed : uint8_t { kNo, kWithOtherValues, kYes };

Listed listed_in(std::string_view words, std::string_view name, std::string_view value) {
  Listed out = Listed::kNo;
  while (!words.empty()) {
    const std::string_view word = words.substr(0, words.find(' '));
    words.remove_prefix(std::min(word.size() + 1, words.size()));
    if (word.ends_with('*') && !word.contains('=')) {
      if (name.starts_with(word.substr(0, word.size() - 1))) return Listed::kYes;
      continue;
    }
    const size_t equals = word.find('=');
    if (word.substr(0, equals) != name) continue;
    if (equals == std::string_view::npos || word.substr(equals + 1) == value) return Listed::kYes;
    out = Listed::kWithOtherValues;
  }
  return out;
}

Listed listed_header(const KnownParameters& known, std::string_view name, std::string_view value) {
  Listed out =
      std::max(listed_in(kSigningHeaders, name, value), listed_in(kTracingHeaders, name, value));
  for (const std::string_view words : known.headers)
    out = std::max(out, listed_in(words, name, value));
  return out;
}

Listed listed_parameter(const KnownParameters& known, std::string_view name,
                        std::string_view value) {
  const std::string lower = http::lower_case(name);
  if (lower.starts_with(kAmazonPrefix))
    return http::is_token(lower) ? listed_header(known, lower, value) : Listed::kNo;
  if (lower.starts_with("x-")) return Listed::kYes;
  return std::max(listed_in(kSigningParameters, lower, value),
                  listed_in(known.parameters, name, value));
}

UnknownName unknown_name(bool header, const std::string& name, const std::string& value,
                         Listed listed) {
  UnknownName out{.header = header, .name = name};
  if (listed == Listed::kWithOtherValues) out.value = value;
  return out;
}

}  // namespace

std::string UnknownName::text() const {
  constexpr size_t kShownBytesMax = 100;
  const auto shown = [](std::string_view text) {
    return http::percent_encode(text.substr(0, kShownBytesMax));
  };
  return fmt::format("the {} {}{}", header ? "header" : "query parameter", shown(name),
                     value ? fmt::format(" with the value '{}'", shown(*value)) : "");
}

bool understands_parameter(const KnownParameters& known, std::string_view name,
                           std::string_view value) {
  return listed_parameter(known, name, value) == Listed::kYes;
}

std::optional<UnknownName> find_unknown(const KnownParameters& known, std::string_view method,
                                        const http::Query& query, const http::Headers& headers) {
  for (const auto& [name, value] : query)
    if (const Listed listed = listed_parameter(known, name, value); listed != Listed::kYes)
      return unknown_name(false, name, value, listed);
  const bool writes = method != "GET" && method != "HEAD";
  for (const auto& [name, value] : headers) {
    const bool matters = name.starts_with(kAmazonPrefix) ||
                         (writes && listed_in(kWriteConditions, name, value) == Listed::kYes);
    if (!matters) continue;
    if (const Listed listed = listed_header(known, name, value); listed != Listed::kYes)
      return unknown_name(true, name, value, listed);
  }
  return std::nullopt;
}

}  // namespace dogfs::s3
