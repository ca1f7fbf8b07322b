#include "core/s3/policy/policy_document.h"

#include <algorithm>
#include <optional>

#include <nlohmann/json.hpp>

#include "core/http/headers.h"
#include "core/s3/json_reader.h"
#include "core/s3/policy/policy_actions.h"
#include "core/s3/policy/policy_names.h"

namespace dogfs::s3 {
namespace {

using PolicyJson = nlohmann::json;
using PatternKind = PolicyPattern::Kind;

constexpr size_t kStatementsMax = 100;
constexpr std::string_view kVersionWithVariables = "2012-10-17";

// A user's text for a message: short, and in printable ASCII.
std::string quoted_for_message(std::string_view text) {
  constexpr size_t kCitedBytesMax = 120;
  const std::string out = PolicyJson(text.substr(0, kCitedBytesMax))
                              .dump(-1, ' ', true, PolicyJson::error_handler_t::replace);
  return text.size() > kCitedBytesMax ? out + "..." : out;
}

// Describes where the JSON is malformed. Returns an empty string if it is valid.
std::string place_of_syntax_error(std::string_view text) {
  try {
    const PolicyJson parsed = PolicyJson::parse(text);
  } catch (const PolicyJson::parse_error& error) {
    const std::string_view before = text.substr(0, std::max<size_t>(error.byte, 1) - 1);
    return fmt::format("line {}, column {}", std::ranges::count(before, '\n') + 1,
                       before.size() - (before.rfind('\n') + 1) + 1);
  } catch (const PolicyJson::exception&) {
    return "a number that is too large";
  }
  return "";
}

// One string or a list of strings. With `scalars`, numbers and truth values count as strings.
std::optional<std::vector<std::string>> policy_texts(const PolicyJson& json, bool scalars = false) {
  std::vector<std::string> out;
  for (const PolicyJson& item : json.is_array() ? json : PolicyJson::array({json})) {
    if (!item.is_string() && !(scalars && (item.is_boolean() || item.is_number())))
      return std::nullopt;
    out.push_back(item.is_string() ? item.get<std::string>() : item.dump());
  }
  if (out.empty()) return std::nullopt;
  return out;
}

std::string unknown_field(const PolicyJson& json, std::initializer_list<std::string_view> known) {
  for (const auto& [name, value] : json.items())
    if (std::ranges::count(known, name) == 0) return quoted_for_message(name);
  return "";
}

bool can_have_key(const PolicyAction& action, KeyScope scope) {
  const bool reads = action.name.starts_with("s3:Get") || action.name.starts_with("s3:List");
  switch (scope) {
    case KeyScope::kListings: return action.name.starts_with("s3:ListBucket");
    case KeyScope::kObjects: return action.target == ActionTarget::kObject;
    case KeyScope::kChanges: return !reads;
    case KeyScope::kAll: return true;
  }
  return true;
}

// Drops null or empty elements, which exporters write for the unused half of Action/NotAction etc.
PolicyJson without_unused_elements(PolicyJson statement) {
  const auto is_unused = [&](const std::string& name) {
    return statement.contains(name) && statement.at(name).empty();
  };
  for (const std::string name : {"Action", "Principal", "Resource"}) {
    const std::string negated = "Not" + name;
    if (statement.contains(name) && is_unused(negated)) statement.erase(negated);
    if (is_unused(name)) statement.erase(name);
  }
  if (is_unused("Condition")) statement.erase("Condition");
  return statement;
}

// "kms" for "arn:aws:kms:REGION:ACCOUNT:key/ID".
std::string_view service_of_arn(std::string_view arn) {
  constexpr std::string_view kScheme = "arn:";
  if (!arn.starts_with(kScheme)) return {};
  arn.remove_prefix(arn.find(':', kScheme.size()) + 1);
  return arn.substr(0, arn.find(':'));
}

// Looks up an STS action, or returns null. These need no Allow, so only a Deny has an effect.
const PolicyAction* find_session_action(std::string_view name) {
  static const std::vector<PolicyAction> kAll = {
      {"sts:AssumeRole", "sts:assumerole", ActionTarget::kService},
      {"sts:GetSessionToken", "sts:getsessiontoken", ActionTarget::kService}};
  const auto found = std::ranges::find(kAll, http::lower_case(name), &PolicyAction::lower_name);
  return found == kAll.end() ? nullptr : &*found;
}

// Reads one statement into the document.
class StatementReader {
 public:
  StatementReader(PolicyDocument& document, const PolicyJson& json, bool variables)
      : document_(document),
        json_(json),
        variables_(variables),
        place_(fmt::format("Statement {}", document.statements.size() + 1)),
        out_(document.statements.emplace_back()) {}

  void read();

 private:
  using Actions = std::vector<const PolicyAction*>;

  // Records a flaw of the element that is being read.
  void note(std::string_view why);
  // Records a flaw of a part whose meaning is unknown, and sets `incomplete`.
  void reject(bool& incomplete, std::string_view why);
  void reject(bool& incomplete, std::string_view item, const Error& why);
  const PolicyJson* begin_element(const std::string& name, bool& negated, bool& incomplete);
  std::vector<std::string> read_items(const std::string& name, PolicyElement& element);
  Result<PolicyPattern> read_pattern(std::string_view text, PatternKind kind);

  void read_principals();
  void read_principal(const std::string& text);
  void read_actions();
  Actions named_actions(const PolicyPattern& pattern) const;
  bool is_only_for_cluster() const;
  void read_resources();
  void add_resource(const std::string& text, std::string_view path);
  void check_deny_reaches_resources(const std::vector<std::string>& paths);
  void read_conditions();
  void read_condition(const std::string& comparison, const std::string& key,
                      const PolicyJson& values);

  PolicyDocument& document_;
  const PolicyJson& json_;
  const bool variables_;
  std::string place_;
  PolicyStatement& out_;
  std::string element_;
  std::vector<Actions> actions_;  // for each item of Action, the actions that it names
};

void StatementReader::note(std::string_view why) {
  if (document_.flaw.empty())
    document_.flaw = fmt::format("{}{}{}: {}", place_, element_.empty() ? "" : ", ", element_, why);
}

void StatementReader::reject(bool& incomplete, std::string_view why) {
  incomplete = true;
  note(why);
}

void StatementReader::reject(bool& incomplete, std::string_view item, const Error& why) {
  reject(incomplete, fmt::format("{} {}", quoted_for_message(item), why.message));
}

void StatementReader::read() {
  const PolicyJson sid = json_.value("Sid", PolicyJson(""));
  if (sid.is_string()) out_.sid = sid.get<std::string>();
  if (!out_.sid.empty()) place_ += fmt::format(" (Sid {})", quoted_for_message(out_.sid));
  const std::string unknown =
      unknown_field(json_, {"Sid", "Effect", "Principal", "NotPrincipal", "Action", "NotAction",
                            "Resource", "NotResource", "Condition"});
  if (!unknown.empty()) reject(out_.incomplete, "unknown field " + unknown);
  const PolicyJson effect = json_.value("Effect", PolicyJson());
  out_.allows = effect == "Allow";
  if (!out_.allows && effect != "Deny") reject(out_.incomplete, "Effect must be Allow or Deny");
  read_principals();
  read_actions();
  // An Allow of only other services' actions grants nothing, so its other elements are not checked.
  if (out_.allows && !out_.actions.negated && actions_.empty() && !document_.of_bucket) return;
  read_resources();
  read_conditions();
}

// The element `name` or its negation. Null: the statement has both or neither.
const PolicyJson* StatementReader::begin_element(const std::string& name, bool& negated,
                                                 bool& incomplete) {
  element_.clear();
  negated = json_.contains("Not" + name);
  if (negated == json_.contains(name)) {
    reject(incomplete, fmt::format("exactly one of {0} and Not{0} is required", name));
    return nullptr;
  }
  element_ = negated ? "Not" + name : name;
  return &json_.at(element_);
}

std::vector<std::string> StatementReader::read_items(const std::string& name,
                                                     PolicyElement& element) {
  const PolicyJson* json = begin_element(name, element.negated, element.incomplete);
  auto texts = json == nullptr ? std::nullopt : policy_texts(*json);
  if (texts) return *std::move(texts);
  reject(element.incomplete, "a string or a list of strings is required");
  return {};
}

Result<PolicyPattern> StatementReader::read_pattern(std::string_view text, PatternKind kind) {
  if (!variables_ && text.contains("${"))
    return refuse(ErrorCode::kMalformedPolicy, R"(has a variable, which needs "Version": "{}")",
                  kVersionWithVariables);
  auto pattern = PolicyPattern::with_variables(text, kind);
  if (!pattern) return pattern;
  for (const PolicyPattern::Variable& variable : pattern->variables())
    out_.uses_object_tags |= variable.key.starts_with(kExistingTagKey);
  return pattern;
}

void StatementReader::read_principals() {
  PolicyPrincipals& principals = out_.principals;
  if (!document_.of_bucket) {
    principals.everybody = true;
    if (json_.contains("Principal") || json_.contains("NotPrincipal"))
      reject(out_.incomplete, "only a bucket policy names principals");
    return;
  }
  const PolicyJson* json = begin_element("Principal", principals.negated, principals.incomplete);
  if (json == nullptr) return;
  if (principals.negated && out_.allows)
    reject(out_.incomplete, "an Allow with NotPrincipal would allow public access");
  if (*json == "*") return read_principal("*");
  if (!json->is_object() || json->empty())
    return reject(principals.incomplete, R"("*" or an object such as {"AWS": ...} is required)");
  for (const auto& [kind, value] : json->items()) {
    const auto texts = policy_texts(value);
    if (kind != "AWS" && kind != "CanonicalUser")
      reject(principals.incomplete,
             quoted_for_message(kind) + " is not supported; use AWS or CanonicalUser");
    else if (!texts)
      reject(principals.incomplete, "a string or a list of strings is required");
    else
      for (const std::string& text : *texts) read_principal(text);
  }
}

void StatementReader::read_principal(const std::string& text) {
  PolicyPrincipals& principals = out_.principals;
  principals.everybody |= text == "*";
  // No AWS account ever sends a request here, so an Allow for such an account is harmless.
  if (text == "*" || (out_.allows && is_foreign_account(text))) return;
  auto user = read_principal_name(text);
  if (!user) return reject(principals.incomplete, text, user.error());
  if (user->name == kRootName && !out_.allows && !principals.negated)
    return note(quoted_for_message(text) + " is the root key, which no policy can deny");
  if (user->id.empty()) principals.names.push_back(user->name);
  if (!user->id.empty()) principals.ids.push_back(user->id);
  user->place = fmt::format("{}, {}", place_, element_);
  if (user->name != kRootName) document_.principals.push_back(*std::move(user));
}

// The actions that match the pattern, among those that this kind of policy can govern.
StatementReader::Actions StatementReader::named_actions(const PolicyPattern& pattern) const {
  Actions out;
  for (const PolicyAction& action : policy_actions()) {
    const bool in_bucket = action.target <= ActionTarget::kBucket;
    if ((in_bucket || !document_.of_bucket) && pattern.matches(action.lower_name))
      out.push_back(&action);
  }
  return out;
}

void StatementReader::read_actions() {
  for (const std::string& text : read_items("Action", out_.actions)) {
    PolicyPattern pattern(http::lower_case(text), PatternKind::kWild);
    Actions named = named_actions(pattern);
    if (!out_.allows && !document_.of_bucket)
      if (const PolicyAction* action = find_session_action(text)) named.push_back(action);
    const bool permits = out_.allows != out_.actions.negated;
    if (named.empty() && permits && is_foreign_action(text, document_.of_bucket)) continue;
    if (named.empty() && find_action(text) != nullptr)
      note(quoted_for_message(text) + " belongs in the policy of a user");
    else if (named.empty())
      reject(out_.actions.incomplete, quoted_for_message(text) + " names no known action");
    else if (!out_.actions.negated)
      actions_.push_back(std::move(named));
    out_.actions.patterns.push_back(std::move(pattern));
  }
}

void StatementReader::add_resource(const std::string& text, std::string_view path) {
  auto pattern = read_pattern(fmt::format("{}{}", kResourcePrefix, path), PatternKind::kWild);
  if (!pattern) return reject(out_.resources.incomplete, text, pattern.error());
  out_.resources.patterns.push_back(*std::move(pattern));
}

bool StatementReader::is_only_for_cluster() const {
  return !actions_.empty() && std::ranges::all_of(actions_, [](const Actions& actions) {
    return std::ranges::all_of(actions, [](const PolicyAction* action) {
      return action->target == ActionTarget::kCluster;
    });
  });
}

void StatementReader::read_resources() {
  // MinIO writes admin: actions without a resource.
  if (!json_.contains("Resource") && !json_.contains("NotResource") && is_only_for_cluster())
    return add_resource("*", "*");
  PolicyElement& resources = out_.resources;
  std::vector<std::string> paths;
  for (const std::string& text : read_items("Resource", resources)) {
    const bool foreign = !document_.of_bucket && is_other_service(service_of_arn(text));
    if (foreign && out_.allows && !resources.negated) continue;
    auto path = read_resource_path(text);
    if (!path) {
      reject(resources.incomplete, text, path.error());
      continue;
    }
    if (document_.of_bucket && !names_bucket(*path, document_.name)) {
      note(quoted_for_message(text) + " is not in this bucket");
      resources.incomplete |= resources.negated;
      if (out_.allows || resources.negated) continue;
      // The bucket was renamed. A Deny goes on protecting the same keys.
      *path = moved_to_bucket(*path, document_.name);
    }
    add_resource(text, *path);
    paths.push_back(*std::move(path));
  }
  if (!out_.allows && !resources.negated) check_deny_reaches_resources(paths);
}

// A Deny of s3:GetObject on a bucket, instead of its objects, would never apply. In a bucket policy
// every action must fit some resource; in a user's policy at least one action must.
void StatementReader::check_deny_reaches_resources(const std::vector<std::string>& paths) {
  const bool objects = std::ranges::any_of(paths, can_name_object);
  const bool buckets = std::ranges::any_of(paths, can_name_bucket);
  const bool all = std::ranges::any_of(paths, [](const std::string& path) { return path == "*"; });
  const auto reaches = [&](const Actions& actions) {
    return std::ranges::any_of(actions, [&](const PolicyAction* action) {
      if (action->target == ActionTarget::kObject) return objects;
      return action->target == ActionTarget::kBucket ? buckets : all;
    });
  };
  const auto idle = std::ranges::find_if_not(actions_, reaches);
  const bool holds = std::ranges::any_of(actions_, reaches);
  if (idle == actions_.end() || (holds && !document_.of_bucket)) return;
  const ActionTarget target = idle->front()->target;
  const std::string_view needed = target == ActionTarget::kObject   ? "arn:aws:s3:::BUCKET/*"
                                  : target == ActionTarget::kBucket ? "arn:aws:s3:::BUCKET"
                                                                    : "*";
  note(fmt::format("{} applies to none of these resources; it needs one like \"{}\"",
                   idle->front()->name, needed));
  if (holds) return;
  // An already stored Deny that matches nothing is widened to its buckets and all their objects.
  for (const std::string& path : paths) {
    const std::string bucket =
        target > ActionTarget::kBucket ? "*" : path.substr(0, path.find('/'));
    add_resource(path, bucket);
    add_resource(path, bucket + "/*");
  }
}

void StatementReader::read_conditions() {
  element_ = "Condition";
  const PolicyJson json = json_.value("Condition", PolicyJson::object());
  if (!json.is_object()) return reject(out_.incomplete, "an object is required");
  for (const auto& [comparison, keys] : json.items()) {
    if (!keys.is_object() || keys.empty())
      reject(out_.incomplete,
             quoted_for_message(comparison) + " needs an object of condition keys and values");
    else
      for (const auto& [key, values] : keys.items()) read_condition(comparison, key, values);
  }
}

void StatementReader::read_condition(const std::string& comparison, const std::string& key,
                                     const PolicyJson& values) {
  const std::string line =
      fmt::format("{} on {}", quoted_for_message(comparison), quoted_for_message(key));
  auto condition = PolicyCondition::read(comparison, key);
  if (!condition) return reject(out_.incomplete, line + ' ' + condition.error().message);
  const auto texts = policy_texts(values, true);
  if (!texts) return reject(out_.incomplete, line + " needs a value or a list of values");
  for (const std::string& text : *texts) {
    auto pattern = read_pattern(text, condition->pattern_kind());
    const Result<> added = pattern ? condition->add_value(text, *std::move(pattern))
                                   : std::unexpected(pattern.error());
    if (!added)
      return reject(out_.incomplete, fmt::format("{}: {} {}", line, quoted_for_message(text),
                                                 added.error().message));
  }
  const auto supplies = [&](const Actions& actions) {
    return std::ranges::any_of(actions, [&](const PolicyAction* action) {
      return can_have_key(*action, condition->key().scope);
    });
  };
  if (!out_.allows && !actions_.empty() && condition->needs_key() &&
      std::ranges::none_of(actions_, supplies))
    return reject(out_.incomplete, line + " never holds: none of the actions has this key");
  out_.uses_object_tags |= condition->key().name == kExistingTagKey;
  out_.conditions.push_back(*std::move(condition));
}

// Parses the policy into `out`. Returns why the whole document is unreadable, or "" on success.
std::string read_statements(std::string_view text, PolicyDocument& out) {
  if (text.size() > kPolicyBytesMax)
    return fmt::format("The policy has more than {} bytes", kPolicyBytesMax);
  auto json = read_json_object(text);
  if (!json) {
    const std::string place = place_of_syntax_error(text);
    return "The policy " + (place.empty() ? json.error() : "is not valid JSON at " + place);
  }
  // Unwrap the output of MinIO's `mc admin policy info`, which nests the policy under "Policy".
  if (json->contains("PolicyName") && !json->contains("Statement"))
    if (PolicyJson inner = json->value("Policy", PolicyJson()); inner.is_object())
      *json = std::move(inner);
  const std::string unknown = unknown_field(*json, {"Version", "Id", "ID", "Statement"});
  if (!unknown.empty()) return "The policy has the unknown field " + unknown;
  const PolicyJson version = json->value("Version", PolicyJson("2008-10-17"));
  const bool variables = version == std::string(kVersionWithVariables);
  if (!variables && version != "2008-10-17" && version != PolicyJson(""))
    return fmt::format("The Version of the policy must be {}", kVersionWithVariables);
  const PolicyJson statements = json->value("Statement", PolicyJson::array());
  const PolicyJson list = statements.is_array() ? statements : PolicyJson::array({statements});
  if (list.empty() || list.size() > kStatementsMax)
    return fmt::format("The field Statement must have 1 to {} statements", kStatementsMax);
  for (const PolicyJson& statement : list) {
    if (!statement.is_object())
      return fmt::format("Statement {}: an object is required", out.statements.size() + 1);
    StatementReader(out, without_unused_elements(statement), variables).read();
  }
  return "";
}

}  // namespace

PolicyDocument read_policy_document(std::string_view json, std::string name, bool of_bucket) {
  PolicyDocument out{.name = std::move(name), .of_bucket = of_bucket};
  std::string flaw = read_statements(json, out);
  out.readable = flaw.empty();
  if (!out.readable) out.flaw = std::move(flaw);
  return out;
}

}  // namespace dogfs::s3
