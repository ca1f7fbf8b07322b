#include "core/s3/policy/policy_names.h"

#include <algorithm>
#include <optional>

#include "core/s3/acl.h"

namespace dogfs::s3 {
namespace {

constexpr std::string_view kIamPrefix = "arn:aws:iam::";

bool is_principal_name(std::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("_@+=,.-").contains(c);
  });
}

// Whether the text is a user id: "root", a single-sign-on id, or like "alice.5f3c8d10a2b4e697".
bool is_principal_id(std::string_view text) {
  constexpr size_t kDigits = 16;
  const size_t dot = text.rfind('.');
  return text == kRootName || is_person_id(text) ||
         (dot != text.npos && is_principal_name(text) && text.size() - dot - 1 == kDigits &&
          text.find_first_not_of("0123456789abcdef", dot + 1) == text.npos);
}

// The account in "arn:aws:iam::ACCOUNT:root".
std::optional<std::string_view> account_of_arn(std::string_view text) {
  constexpr std::string_view kRootSuffix = ":root";
  if (!text.starts_with(kIamPrefix)) return std::nullopt;
  text.remove_prefix(kIamPrefix.size());
  if (!text.ends_with(kRootSuffix)) return std::nullopt;
  return text.substr(0, text.size() - kRootSuffix.size());
}

// Finds the slash after the bucket in a resource path, skipping slashes inside ${variables}.
size_t end_of_bucket(std::string_view path) {
  size_t at = 0;
  while (at < path.size() && path[at] != '/')
    at = path.substr(at).starts_with("${") ? std::min(path.find('}', at), path.size()) : at + 1;
  return at;
}

}  // namespace

Result<NamedPrincipal> read_principal_name(std::string_view text) {
  const std::string_view id = account_of_arn(text).value_or(text);
  if (is_principal_id(id)) return NamedPrincipal{.name = name_of_id(id), .id = std::string(id)};
  const size_t colon = text.find(':', kIamPrefix.size());
  const std::string_view name = text.substr(text.rfind('/') + 1);
  if (text.starts_with(kIamPrefix) && colon != text.npos &&
      text.substr(colon).starts_with(":user/") && is_principal_name(name))
    return NamedPrincipal{.name = std::string(name)};
  return refuse(ErrorCode::kMalformedPolicy,
                "is an invalid principal; write arn:aws:iam:::user/NAME, the id of a user, or *");
}

bool is_foreign_account(std::string_view text) {
  const auto account = account_of_arn(text);
  return account && is_principal_name(*account) && !is_principal_id(*account);
}

Result<std::string> read_resource_path(std::string_view arn) {
  const auto invalid = [] {
    return refuse(
        ErrorCode::kMalformedPolicy,
        "is an invalid resource; write arn:aws:s3:::BUCKET, arn:aws:s3:::BUCKET/KEY or *");
  };
  if (arn != "*" && !arn.starts_with("arn:")) return invalid();
  for (const std::string_view expected : {"arn", "aws", "s3", "", ""}) {
    const size_t colon = arn.find(':');
    const std::string_view field = arn.substr(0, colon);
    if (!PolicyPattern(field, PolicyPattern::Kind::kWild).matches(expected)) return invalid();
    if (colon == arn.npos) return field.ends_with('*') ? Result<std::string>("*") : invalid();
    arn.remove_prefix(colon + 1);
  }
  if (arn.empty() || arn.starts_with(':') || arn.starts_with('/')) return invalid();
  return std::string(arn);
}

bool can_name_bucket(std::string_view path) { return end_of_bucket(path) == path.size(); }

bool can_name_object(std::string_view path) {
  const size_t end = end_of_bucket(path);
  return path.find_first_of("*?$") < end || end + 1 < path.size();
}

bool names_bucket(std::string_view path, std::string_view bucket) {
  const std::string_view pattern = path.substr(0, end_of_bucket(path));
  return PolicyPattern(pattern, PolicyPattern::Kind::kWild).matches(bucket);
}

// A bucket pattern with * becomes just *, because its wildcard could also match the start of keys.
std::string moved_to_bucket(std::string_view path, std::string_view bucket) {
  const size_t end = end_of_bucket(path);
  const bool wild = path.substr(0, end).contains('*') || bucket.contains('$');
  return fmt::format("{}{}", wild ? "*" : bucket, path.substr(end));
}

}  // namespace dogfs::s3
