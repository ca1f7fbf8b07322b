#include "nodes/gateway/rest/rest_input.h"

#include <algorithm>
#include <optional>

#include <nlohmann/json.hpp>

#include "core/namespace/api/path.h"
#include "core/s3/known_parameters.h"

namespace dogfs::nodes {
namespace {

constexpr std::string_view kSeeDescription = "/api/v1/openapi.json lists what the route takes";

std::optional<std::string_view> type_of_member(std::string_view members, std::string_view name) {
  while (!members.empty()) {
    const std::string_view member = members.substr(0, members.find(' '));
    members.remove_prefix(std::min(member.size() + 1, members.size()));
    const size_t colon = member.find(':');
    if (member.substr(0, colon) == name) return member.substr(colon + 1);
  }
  return std::nullopt;
}

bool has_type(const nlohmann::json& value, std::string_view type) {
  if (type != value.type_name()) return false;
  return !value.is_structured() ||
         std::all_of(value.begin(), value.end(), [](const auto& item) { return item.is_string(); });
}

}  // namespace

Result<void> check_request(const RestInput& known, const HttpRequest& request,
                           const http::Query& query) {
  if (request.method == "GET" || request.method == "HEAD") return {};
  if (request.method == "PUT" && request.headers.has("content-range"))  // RFC 9110, 14.5
    return fail(Code::kInvalid,
                "a PUT cannot have Content-Range; send the whole file, or use /api/v1/uploads");
  const auto unknown =
      s3::find_unknown({known.parameters, {known.headers}}, request.method, query, request.headers);
  if (!unknown) return {};
  return fail(Code::kUnsupported, "{} is not supported here; {}", unknown->text(), kSeeDescription);
}

Result<void> check_members(const RestInput& known, nlohmann::json& body) {
  std::erase_if(body.get_ref<nlohmann::json::object_t&>(),
                [](const auto& member) { return member.second.is_null(); });
  for (const auto& [name, value] : body.items()) {
    const auto type = type_of_member(known.members, name);
    if (!type)
      return fail(Code::kUnsupported, "the member {} is not supported here; {}",
                  metadata::shown(name), kSeeDescription);
    if (has_type(value, *type)) continue;
    if (*type == "array" || *type == "object")
      return fail(Code::kInvalid, "the member \"{}\" must be an {} of strings", name, *type);
    return fail(Code::kInvalid, "the member \"{}\" must be a {}", name, *type);
  }
  return {};
}

}  // namespace dogfs::nodes
