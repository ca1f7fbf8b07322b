#include "core/s3/policy.h"

#include <algorithm>
#include <array>
#include <optional>

#include <nlohmann/json.hpp>

#include "core/base/error.h"
#include "core/http/headers.h"
#include "core/s3/json_reader.h"
#include "core/s3/policy_condition.h"

namespace dogfs::s3 {

// Whom a statement is for.
struct PolicyPrincipals {
  bool everybody = false;
  std::vector<std::string> users;  // names
  std::vector<std::string> ids;

  bool has(const PolicyQuestion& question) const {
    if (everybody) return true;
    return (!question.user.empty() && std::ranges::count(users, question.user) > 0) ||
           (!question.user_id.empty() && std::ranges::count(ids, question.user_id) > 0);
  }
};

struct PolicyStatement {
  bool allows = false;
  std::optional<PolicyPrincipals> principals;  // absent: the policy is the user's own
  bool not_principals = false;                 // all but those
  std::vector<PolicyPattern> actions;          // in lower case
  bool not_actions = false;
  std::vector<PolicyPattern> resources;
  bool not_resources = false;
  std::vector<PolicyCondition> conditions;
};

namespace {

using Json = nlohmann::json;

constexpr size_t kStatementsMax = 100;
constexpr std::string_view kArn = "arn:aws:s3:::";

std::unexpected<Error> malformed_policy(std::string_view why) {
  return refuse(ErrorCode::kMalformedPolicy, "{}", why);
}

Result<Json> parse_policy(std::string_view text) {
  if (text.size() > kPolicyBytesMax)
    return refuse(ErrorCode::kMalformedPolicy, "A policy has {} bytes at most", kPolicyBytesMax);
  auto json = read_json_object(text);
  if (!json) return refuse(ErrorCode::kMalformedPolicy, "The policy {}", json.error());
  return *std::move(json);
}

// One text or a list of them.
std::optional<std::vector<std::string>> texts_of(const Json& json) {
  if (json.is_string()) return std::vector<std::string>{json.get<std::string>()};
  if (!json.is_array() || json.empty()) return std::nullopt;
  std::vector<std::string> out;
  for (const Json& one : json) {
    if (!one.is_string()) return std::nullopt;
    out.push_back(one.get<std::string>());
  }
  return out;
}

// The same; numbers and truth values are texts, too.
std::vector<std::string> values_of(const Json& json) {
  std::vector<std::string> out;
  const auto add = [&](const Json& one) {
    if (one.is_string()) out.push_back(one.get<std::string>());
    if (one.is_boolean() || one.is_number()) out.push_back(one.dump());
  };
  if (!json.is_array()) add(json);
  if (json.is_array()) std::ranges::for_each(json, add);
  return out;
}

// "arn:aws:iam::ANY:user/PATH/alice", "arn:aws:iam::ID:root", or the id alone.
void add_principal(const std::string& text, PolicyPrincipals& out) {
  constexpr std::string_view kIam = "arn:aws:iam::";
  const std::string_view all(text);
  if (all == "*") {
    out.everybody = true;
  } else if (!all.starts_with(kIam)) {
    out.ids.push_back(text);
  } else {
    const std::string_view rest = all.substr(kIam.size());
    const size_t colon = std::min(rest.find(':'), rest.size());
    const std::string_view what = rest.substr(std::min(colon + 1, rest.size()));
    if (what == "root") out.ids.emplace_back(rest.substr(0, colon));
    if (what.starts_with("user/")) out.users.emplace_back(what.substr(what.rfind('/') + 1));
  }
}

Result<PolicyPrincipals> read_principals(const Json& json) {
  PolicyPrincipals out;
  if (json.is_string() && json.get<std::string>() == "*") {
    out.everybody = true;
    return out;
  }
  if (!json.is_object() || json.empty()) return malformed_policy("Invalid principal in policy");
  for (const auto& [kind, value] : json.items()) {
    const auto texts = texts_of(value);
    const bool known =
        kind == "AWS" || kind == "CanonicalUser" || kind == "Service" || kind == "Federated";
    if (!texts || !known) return malformed_policy("Invalid principal in policy");
    // Services and other sites' users never ask here.
    if (kind == "AWS" || kind == "CanonicalUser")
      for (const std::string& text : *texts) add_principal(text, out);
  }
  return out;
}

// "s3:GetObject", "s3:Get*", "*"
bool is_action(std::string_view text) {
  if (text == "*") return true;
  const size_t colon = text.find(':');
  const auto is_letter = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '*' ||
           c == '?' || c == '-';
  };
  return colon != text.npos && colon > 0 && colon + 1 < text.size() &&
         std::ranges::all_of(text.substr(0, colon), is_letter) &&
         std::ranges::all_of(text.substr(colon + 1), is_letter);
}

Result<> read_actions(const Json& json, PolicyStatement& out) {
  const auto texts = texts_of(json);
  if (!texts || !std::ranges::all_of(*texts, is_action))
    return malformed_policy("Policy has invalid action");
  for (const std::string& text : *texts)
    out.actions.emplace_back(http::lower_case(text), PolicyPattern::Kind::kWild, false);
  return {};
}

// `bucket`: that the policy is for; empty: it is for none, and speaks of any.
Result<> read_resources(const Json& json, std::string_view bucket, bool variables,
                        PolicyStatement& out) {
  const auto texts = texts_of(json);
  if (!texts) return malformed_policy("Policy has invalid resource");
  for (const std::string& text : *texts) {
    const std::string_view all(text);
    if (all != "*" && !all.starts_with("arn:"))
      return malformed_policy("Policy has invalid resource");
    const std::string_view place =
        all.starts_with(kArn) ? all.substr(kArn.size(), all.find('/') - kArn.size()) : all;
    const PolicyPattern here(place, PolicyPattern::Kind::kWild, false);
    if (!bucket.empty() && !here.matches(bucket, {}))
      return malformed_policy("Policy has invalid resource: it is not of this bucket");
    out.resources.emplace_back(all, PolicyPattern::Kind::kWild, variables);
  }
  return {};
}

Result<> read_conditions(const Json& json, bool variables, PolicyStatement& out) {
  if (!json.is_object()) return malformed_policy("Condition must be an object");
  for (const auto& [comparison, keys] : json.items()) {
    if (!keys.is_object()) return malformed_policy("Condition must name keys with their values");
    for (const auto& [key, value] : keys.items()) {
      TRY(condition, PolicyCondition::read(comparison, key, values_of(value), variables));
      out.conditions.push_back(std::move(condition));
    }
  }
  return {};
}

Result<> check_names(const Json& json, std::initializer_list<std::string_view> known) {
  for (const auto& [name, value] : json.items())
    if (std::ranges::count(known, name) == 0)
      return refuse(ErrorCode::kMalformedPolicy, "Unknown field {}", name);
  return {};
}

// One of the two names has to be there; the second turns the meaning round.
Result<const Json*> one_of(const Json& json, const char* name, const char* not_name) {
  const bool has = json.contains(name);
  if (has == json.contains(not_name))
    return refuse(ErrorCode::kMalformedPolicy, "Missing required field {}, or {} beside it", name,
                  not_name);
  return &json.at(has ? name : not_name);
}

Result<PolicyStatement> read_statement(const Json& json, std::string_view bucket, bool of_bucket,
                                       bool variables) {
  if (!json.is_object()) return malformed_policy("A statement must be an object");
  TRY_VOID(check_names(json, {"Sid", "Effect", "Principal", "NotPrincipal", "Action", "NotAction",
                              "Resource", "NotResource", "Condition"}));
  PolicyStatement out;
  const Json effect = json.value("Effect", Json());
  if (effect != "Allow" && effect != "Deny") return malformed_policy("Invalid effect");
  out.allows = effect == "Allow";
  out.not_principals = json.contains("NotPrincipal");
  if (of_bucket) {
    TRY(principals, one_of(json, "Principal", "NotPrincipal"));
    TRY(read, read_principals(*principals));
    out.principals = std::move(read);
    if (out.not_principals && out.allows)
      return malformed_policy("Allow with NotPrincipal would allow public access");
  } else if (out.not_principals || json.contains("Principal")) {
    return malformed_policy("Only the policy of a bucket names principals");
  }
  TRY(actions, one_of(json, "Action", "NotAction"));
  out.not_actions = json.contains("NotAction");
  TRY_VOID(read_actions(*actions, out));
  TRY(resources, one_of(json, "Resource", "NotResource"));
  out.not_resources = json.contains("NotResource");
  TRY_VOID(read_resources(*resources, bucket, variables, out));
  if (json.contains("Condition")) TRY_VOID(read_conditions(json.at("Condition"), variables, out));
  return out;
}

Result<std::vector<PolicyStatement>> read_policy(std::string_view text, std::string_view bucket,
                                                 bool of_bucket) {
  TRY(json, parse_policy(text));
  TRY_VOID(check_names(json, {"Version", "Id", "Statement"}));
  const Json version = json.value("Version", Json("2008-10-17"));
  if (version != "2012-10-17" && version != "2008-10-17")
    return malformed_policy("The policy must contain a valid version string: 2012-10-17");
  if (!json.contains("Statement")) return malformed_policy("Missing required field Statement");
  const Json& statements = json.at("Statement");
  const Json list = statements.is_array() ? statements : Json::array({statements});
  if (list.empty() || list.size() > kStatementsMax)
    return refuse(ErrorCode::kMalformedPolicy, "A policy has 1 to {} statements", kStatementsMax);
  std::vector<PolicyStatement> out;
  for (const Json& one : list) {
    TRY(statement, read_statement(one, bucket, of_bucket, version == "2012-10-17"));
    out.push_back(std::move(statement));
  }
  return out;
}

bool applies(const PolicyStatement& statement, const PolicyQuestion& question,
             const std::string& action) {
  if (statement.principals && statement.principals->has(question) == statement.not_principals)
    return false;
  const auto names = [&](const std::vector<PolicyPattern>& patterns, std::string_view text) {
    return std::ranges::any_of(patterns, [&](const PolicyPattern& pattern) {
      return pattern.matches(text, question.facts);
    });
  };
  return names(statement.actions, action) != statement.not_actions &&
         names(statement.resources, question.resource) != statement.not_resources &&
         std::ranges::all_of(statement.conditions, [&](const PolicyCondition& condition) {
           return condition.holds(question.facts);
         });
}

}  // namespace

Result<Policy> Policy::of_user(std::string_view json) {
  TRY(statements, read_policy(json, "", false));
  return Policy(std::make_shared<const Statements>(std::move(statements)));
}

Result<Policy> Policy::of_bucket(std::string_view json, std::string_view bucket) {
  TRY(statements, read_policy(json, bucket, true));
  return Policy(std::make_shared<const Statements>(std::move(statements)));
}

Judgement Policy::judge(const PolicyQuestion& question) const {
  const std::string action = http::lower_case(question.action);
  Judgement out = Judgement::kSilent;
  for (const PolicyStatement& statement : *statements_) {
    if (statement.allows && out == Judgement::kAllowed) continue;
    if (!applies(statement, question, action)) continue;
    if (!statement.allows) return Judgement::kDenied;
    out = Judgement::kAllowed;
  }
  return out;
}

bool Policy::is_public() const {
  return std::ranges::any_of(*statements_, [](const PolicyStatement& statement) {
    return statement.allows && statement.principals && statement.principals->everybody &&
           std::ranges::none_of(statement.conditions, &PolicyCondition::restricts);
  });
}

bool Policy::asks_for(std::string_view key) const {
  return std::ranges::any_of(*statements_, [&](const PolicyStatement& statement) {
    return std::ranges::any_of(statement.conditions, [&](const PolicyCondition& condition) {
      return condition.key().starts_with(key);
    });
  });
}

}  // namespace dogfs::s3
