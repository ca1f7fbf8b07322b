#include "nodes/gateway/sso/sts_request.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "core/http/headers.h"
#include "core/oidc/encoding.h"
#include "core/s3/policy/policy.h"

namespace dogfs::nodes {
namespace {

constexpr int64_t kStsSecondsMin = 900;
constexpr int64_t kStsSecondsUsual = 3600;
constexpr int64_t kSessionTokenSecondsMax = int64_t{36} * 3600;
constexpr auto kStsActions = std::to_array<std::string_view>(
    {"GetCallerIdentity", "AssumeRoleWithWebIdentity", "AssumeRole", "GetSessionToken"});
constexpr size_t kSessionPolicyBytesMax = 2048;
constexpr size_t kSessionNameMax = 64;

std::unexpected<StsError> invalid_parameter(std::string message) {
  return std::unexpected(StsError{.code = "ValidationError", .message = std::move(message)});
}

// Ignores the signature parameters of a presigned URL, and session tags, which no policy can test.
bool is_ignored_parameter(std::string_view name) {
  return name.starts_with("X-Amz-") || name == "Tags" || name.starts_with("Tags.member.") ||
         name == "TransitiveTagKeys" || name.starts_with("TransitiveTagKeys.member.");
}

StsResult<> check_names(const http::Query& parameters, std::set<std::string_view> known) {
  for (const auto& [name, value] : parameters)
    if (known.erase(name) == 0 && !is_ignored_parameter(name))
      return invalid_parameter(fmt::format("The parameter {} is not supported, or is given twice",
                                           oidc::quoted_for_message(name)));
  return {};
}

// Accepts only the role "sso". A caller who names another expects other rights than it would get.
StsResult<> check_role(std::string_view arn) {
  constexpr std::string_view kBefore = "arn:aws:iam::";
  const size_t account_end = arn.find_first_not_of("0123456789", kBefore.size());
  if (arn.starts_with(kBefore) && account_end != arn.npos && arn.substr(account_end) == ":role/sso")
    return {};
  return invalid_parameter(
      "RoleArn must be arn:aws:iam:::role/sso. The rights come from the groups in the token.");
}

StsResult<std::string> read_session_name(std::string_view name) {
  constexpr std::string_view kLetters =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_+=,.@-";
  if (name.size() >= 2 && name.size() <= kSessionNameMax &&
      name.find_first_not_of(kLetters) == name.npos)
    return std::string(name);
  return invalid_parameter(
      fmt::format("RoleSessionName must have 2 to {} letters, digits and the characters _+=,.@-",
                  kSessionNameMax));
}

StsResult<int64_t> read_duration(std::optional<std::string_view> text, int64_t seconds_max) {
  if (!text) return std::min(kStsSecondsUsual, seconds_max);
  const int64_t seconds = http::parse_integer(*text).value_or(0);
  const int64_t least = std::min(kStsSecondsMin, seconds_max);
  if (seconds >= least && seconds <= seconds_max) return seconds;
  return invalid_parameter(
      fmt::format("DurationSeconds must be a number from {} to {}", least, seconds_max));
}

bool concerns_other_services(const nlohmann::json& statement) {
  const auto actions = oidc::string_list_member(statement, "Action");
  return !actions.empty() && !statement.contains("NotAction") &&
         std::ranges::all_of(actions, [](const std::string& action) {
           return action.starts_with("kms:") || action.starts_with("glue:");
         });
}

// Drops a policy's statements for other AWS services. Data catalogs add them; they match nothing
// here.
std::string without_other_services(std::string_view text) {
  auto policy = oidc::read_object(text, "the policy");
  if (!policy || !(*policy)["Statement"].is_array()) return std::string(text);
  auto& statements = (*policy)["Statement"].get_ref<nlohmann::json::array_t&>();
  return std::erase_if(statements, concerns_other_services) > 0 ? policy->dump()
                                                                : std::string(text);
}

StsResult<std::string> read_session_policy(std::optional<std::string_view> text) {
  if (!text) return std::string();
  if (text->size() > kSessionPolicyBytesMax)
    return std::unexpected(StsError{
        .code = "PackedPolicyTooLarge",
        .message = fmt::format("A session policy has at most {} bytes", kSessionPolicyBytesMax)});
  // The parser stops at a zero byte, and would leave the rest unchecked.
  std::string kept = text->contains('\0') ? "" : without_other_services(*text);
  const auto policy = s3::Policy::parse_user_policy(kept);
  if (policy) return kept;
  return std::unexpected(
      StsError{.code = "MalformedPolicyDocument", .message = policy.error().message});
}

// Trims a token. SDKs send a token file as it is, often with a final line break.
std::string without_blanks(std::string_view token) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  constexpr std::string_view kBlanks = " \t\r\n";
  if (token.starts_with(kByteOrderMark)) token.remove_prefix(kByteOrderMark.size());
  token.remove_prefix(std::min(token.find_first_not_of(kBlanks), token.size()));
  return std::string(token.substr(0, token.find_last_not_of(kBlanks) + 1));
}

// There are no roles: a session has the rights of the key that signs. SDKs demand some RoleArn, and
// the clients of MinIO send neither that nor a name.
StsResult<StsRequest> read_key_session(StsAction action, const http::Query& parameters) {
  const auto value = [&](std::string_view name) { return http::find(parameters, name); };
  const bool of_role = action == StsAction::kAssumeRole;
  std::set<std::string_view> known = {"Action", "Version", "DurationSeconds", "Policy"};
  if (of_role) known.insert({"RoleArn", "RoleSessionName", "ExternalId", "SourceIdentity"});
  if (value("PolicyArns") == "") known.insert("PolicyArns");  // this is an empty list of ARNs
  TRY_VOID(check_names(parameters, std::move(known)));
  TRY(name, read_session_name(value("RoleSessionName").value_or("session")));
  TRY(seconds, read_duration(value("DurationSeconds"),
                             of_role ? kSessionSecondsMax : kSessionTokenSecondsMax));
  if (!of_role && !value("DurationSeconds")) seconds = kSessionSecondsMax;
  TRY(policy, read_session_policy(value("Policy")));
  return StsRequest{.action = action, .wish = {seconds, std::move(name), std::move(policy)}};
}

}  // namespace

std::string_view sts_action_name(StsAction action) {
  return kStsActions.at(std::to_underlying(action));
}

StsResult<StsRequest> read_sts_request(const http::Query& parameters, int64_t seconds_max) {
  const auto value = [&](std::string_view name) { return http::find(parameters, name); };
  const auto* const named = std::ranges::find(kStsActions, value("Action").value_or(""));
  if (named == kStsActions.end() || value("Version") != "2011-06-15")
    return std::unexpected(StsError{
        .code = "InvalidAction",
        .message = fmt::format("The gateway has these actions of STS, with Version=2011-06-15: {}",
                               fmt::join(kStsActions, ", "))});
  const auto action = static_cast<StsAction>(named - kStsActions.begin());
  if (action == StsAction::kGetCallerIdentity) {
    TRY_VOID(check_names(parameters, {"Action", "Version"}));
    return StsRequest();
  }
  if (action != StsAction::kAssumeRoleWithWebIdentity) return read_key_session(action, parameters);
  TRY_VOID(check_names(parameters, {"Action", "Version", "RoleArn", "RoleSessionName",
                                    "WebIdentityToken", "DurationSeconds", "Policy"}));
  if (const auto role = value("RoleArn")) TRY_VOID(check_role(*role));
  TRY(name, read_session_name(value("RoleSessionName").value_or("session")));
  TRY(seconds, read_duration(value("DurationSeconds"), seconds_max));
  TRY(policy, read_session_policy(value("Policy")));
  return StsRequest{.action = action,
                    .token = without_blanks(value("WebIdentityToken").value_or("")),
                    .wish = {seconds, std::move(name), std::move(policy)}};
}

}  // namespace dogfs::nodes
