#include "core/s3/cors.h"

#include <algorithm>
#include <array>

#include <pugixml.hpp>

#include "core/base/error.h"
#include "core/s3/xml.h"
#include "core/s3/xml_reader.h"

namespace dogfs::s3 {
namespace {

constexpr size_t kRulesMax = 100;
constexpr std::array<std::string_view, 5> kMethods = {"GET", "PUT", "POST", "DELETE", "HEAD"};

std::unexpected<Error> invalid_cors_rule(std::string_view why) {
  return refuse(ErrorCode::kInvalidRequest, "The CORS configuration is not valid: {}", why);
}

// Matches a CORS pattern, in which a single "*" stands for any text.
bool matches_wildcard(std::string_view pattern, std::string_view text) {
  const size_t star = pattern.find('*');
  if (star == pattern.npos) return pattern == text;
  const std::string_view before = pattern.substr(0, star);
  const std::string_view behind = pattern.substr(star + 1);
  return text.size() + 1 >= pattern.size() && text.starts_with(before) && text.ends_with(behind);
}

// The header names in lower case, or nothing if there are more than a request may have.
std::optional<std::vector<std::string>> requested_header_names(std::string_view names) {
  std::vector<std::string> out;
  while (!names.empty()) {
    const size_t comma = std::min(names.find(','), names.size());
    const std::string_view name = http::trimmed(names.substr(0, comma));
    names.remove_prefix(std::min(comma + 1, names.size()));
    if (!name.empty()) out.push_back(http::lower_case(name));
    if (out.size() > http::kHeadersMax) return std::nullopt;
  }
  return out;
}

bool allows_headers(const CorsRule& rule, std::vector<std::string_view> names) {
  for (const std::string& header : rule.headers) {
    const std::string pattern = http::lower_case(header);
    std::erase_if(names, [&](std::string_view name) { return matches_wildcard(pattern, name); });
  }
  return names.empty();
}

std::string join_words(const std::vector<std::string>& words) {
  std::string out;
  for (const std::string& word : words) out += (out.empty() ? "" : ", ") + word;
  return out;
}

Result<> check(const CorsRule& rule) {
  const auto stars = [](const std::string& text) { return std::ranges::count(text, '*') > 1; };
  if (rule.origins.empty() || rule.methods.empty())
    return invalid_cors_rule("a rule needs an AllowedOrigin and an AllowedMethod");
  if (std::ranges::any_of(rule.origins, stars) || std::ranges::any_of(rule.headers, stars))
    return invalid_cors_rule("an origin or a header may have one * at most");
  for (const std::string& method : rule.methods)
    if (std::ranges::count(kMethods, method) == 0)
      return invalid_cors_rule(
          fmt::format("the method {} is not GET, PUT, POST, DELETE or HEAD", method));
  return {};
}

CorsRule read_rule(const pugi::xml_node& node) {
  CorsRule rule;
  for (const pugi::xml_node& field : node.children()) {
    const std::string_view name = without_prefix(field.name());
    std::string text = field.text().as_string();
    if (name == "ID")
      rule.id = std::move(text);
    else if (name == "AllowedOrigin")
      rule.origins.push_back(std::move(text));
    else if (name == "AllowedMethod")
      rule.methods.push_back(std::move(text));
    else if (name == "AllowedHeader")
      rule.headers.push_back(std::move(text));
    else if (name == "ExposeHeader")
      rule.exposed.push_back(std::move(text));
    else if (name == "MaxAgeSeconds")
      rule.max_age = field.text().as_uint();
  }
  return rule;
}

}  // namespace

Result<std::vector<CorsRule>> read_cors(std::string_view text) {
  pugi::xml_document document;
  TRY(root, xml::parse(document, text, "CORSConfiguration"));
  TRY_VOID(xml::check_supported(root, {"CORSRule"}));
  std::vector<CorsRule> rules;
  for (const pugi::xml_node& node : root.children()) {
    if (without_prefix(node.name()) != "CORSRule") continue;
    TRY_VOID(xml::check_supported(node, {"ID", "AllowedOrigin", "AllowedMethod", "AllowedHeader",
                                         "ExposeHeader", "MaxAgeSeconds"}));
    rules.push_back(read_rule(node));
    if (auto checked = check(rules.back()); !checked) return std::unexpected(checked.error());
  }
  if (rules.empty() || rules.size() > kRulesMax)
    return invalid_cors_rule(fmt::format("it must have 1 to {} rules", kRulesMax));
  return rules;
}

std::string write_cors(const std::vector<CorsRule>& rules) {
  XmlWriter xml("CORSConfiguration");
  for (const CorsRule& rule : rules) {
    const auto element = xml.in("CORSRule");
    if (!rule.id.empty()) xml.text("ID", rule.id);
    for (const std::string& header : rule.headers) xml.text("AllowedHeader", header);
    for (const std::string& method : rule.methods) xml.text("AllowedMethod", method);
    for (const std::string& origin : rule.origins) xml.text("AllowedOrigin", origin);
    for (const std::string& header : rule.exposed) xml.text("ExposeHeader", header);
    if (rule.max_age) xml.number("MaxAgeSeconds", *rule.max_age);
  }
  return std::move(xml).end();
}

const CorsRule* find_rule(const std::vector<CorsRule>& rules, const CorsRequest& request) {
  const auto names = requested_header_names(request.headers);
  if (!names) return nullptr;
  const auto found = std::ranges::find_if(rules, [&](const CorsRule& rule) {
    return std::ranges::count(rule.methods, request.method) > 0 &&
           std::ranges::any_of(
               rule.origins,
               [&](const std::string& one) { return matches_wildcard(one, request.origin); }) &&
           allows_headers(rule, {names->begin(), names->end()});
  });
  return found == rules.end() ? nullptr : &*found;
}

http::Headers cors_headers(const CorsRule& rule, const CorsRequest& request) {
  http::Headers out;
  const bool any = std::ranges::count(rule.origins, "*") > 0;
  out.add("access-control-allow-origin", any ? "*" : request.origin);
  out.add("access-control-allow-methods", join_words(rule.methods));
  if (!request.headers.empty()) out.add("access-control-allow-headers", request.headers);
  if (!rule.exposed.empty()) out.add("access-control-expose-headers", join_words(rule.exposed));
  if (rule.max_age) out.add("access-control-max-age", std::to_string(*rule.max_age));
  if (!any) out.add("access-control-allow-credentials", "true");
  out.add("vary", "Origin, Access-Control-Request-Headers, Access-Control-Request-Method");
  return out;
}

}  // namespace dogfs::s3
