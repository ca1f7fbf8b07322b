#include "core/oidc/encoding.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "core/s3/checksums/digest.h"
#include "core/s3/json_reader.h"

namespace dogfs::oidc {

std::string to_base64url(std::string_view bytes) {
  std::string out = s3::to_base64(bytes);
  std::erase(out, '=');
  std::ranges::replace(out, '+', '-');
  std::ranges::replace(out, '/', '_');
  return out;
}

std::optional<std::string> from_base64url(std::string_view text) {
  constexpr std::string_view kAlphabet =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  if (text.size() % 4 == 1 || text.find_first_not_of(kAlphabet) != text.npos) return std::nullopt;
  std::string padded(text);
  std::ranges::replace(padded, '-', '+');
  std::ranges::replace(padded, '_', '/');
  padded.append((4 - text.size() % 4) % 4, '=');
  auto bytes = s3::from_base64(padded);
  if (!bytes || to_base64url(*bytes) != text) return std::nullopt;
  return bytes;
}

Result<nlohmann::json> read_object(std::string_view text, std::string_view subject) {
  auto object = s3::read_json_object(text);
  if (!object) return fail(Code::kInvalid, "{} {}", subject, object.error());
  return Result<nlohmann::json>(std::in_place, *std::move(object));
}

std::string text_member(const nlohmann::json& object, std::string_view name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

std::vector<std::string> string_list_member(const nlohmann::json& object, std::string_view name) {
  const auto found = object.find(name);
  if (found == object.end()) return {};
  if (found->is_string()) return {found->get<std::string>()};
  std::vector<std::string> out;
  if (!found->is_array()) return out;
  for (const nlohmann::json& item : *found)
    if (item.is_string()) out.push_back(item.get<std::string>());
  return out;
}

std::string form_text(const http::Query& fields) {
  std::string out;
  for (const auto& [name, value] : fields)
    out += fmt::format("{}{}={}", out.empty() ? "" : "&", name, http::percent_encode(value));
  return out;
}

std::string quoted_for_message(std::string_view text) {
  constexpr size_t kCitedBytesMax = 200;
  std::string out = "\"";
  for (const char c : text.substr(0, kCitedBytesMax)) {
    const bool plain = c >= ' ' && c <= '~' && c != '"' && c != '\\';
    out += plain ? std::string(1, c) : fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
  }
  return out + (text.size() > kCitedBytesMax ? "...\"" : "\"");
}

}  // namespace dogfs::oidc
