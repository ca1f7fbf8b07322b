#include "nodes/gateway/auth/policy_check.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "core/s3/policy/policy_actions.h"
#include "core/s3/policy/policy_keys.h"
#include "nodes/access/decision.h"

namespace dogfs::nodes {
namespace {

constexpr std::string_view kAnonymousUser = "*";

Task<Result<Caller>> checked_caller(Users& users, std::string name, bool& disabled) {
  if (name == kAnonymousUser) co_return Caller();
  if (name == kRootId) co_return Caller{.id = name, .name = name, .root = true};
  CO_TRY(user, co_await users.find_user(name));
  CO_TRY(policies, co_await users.policies_of(user));
  disabled = user.disabled;
  co_return Caller{.id = user.id, .name = user.name, .policies = std::move(policies)};
}

Result<AccessFacts> checked_conditions(const std::vector<std::string>& conditions) {
  constexpr std::string_view kRequestTag = "s3:requestobjecttag/";
  AccessFacts facts;
  for (const std::string& condition : conditions) {
    const size_t equals = condition.find('=');
    const std::string key = s3::policy_key(condition.substr(0, equals));
    if (equals == condition.npos || s3::find_condition_key(key) == nullptr)
      return fail(Code::kInvalid,
                  "condition {}: give a supported condition key and its value, as in "
                  "aws:SourceIp=10.0.0.7",
                  condition);
    if (is_supplied_by_decision(key))
      return fail(Code::kInvalid,
                  "condition {}: this key comes from the user, the clock, the object or "
                  "its version; leave it out",
                  condition);
    facts.add(key, condition.substr(equals + 1));
    if (key.starts_with(kRequestTag))
      facts.add("s3:requestobjecttagkeys", key.substr(kRequestTag.size()));
  }
  return facts;
}

// "arn:aws:s3:::photos/dog.jpg", "photos/dog.jpg", "/photos/dog.jpg", or "*" for no bucket.
Result<ObjectRequest> read_resource(std::string_view text, const s3::PolicyAction& action) {
  const std::string_view given = text;
  for (const std::string_view prefix :
       {s3::kResourcePrefix, std::string_view("s3://"), std::string_view("/")})
    if (given.starts_with(prefix)) text.remove_prefix(prefix.size());
  if (text == "*") text = {};
  const size_t slash = std::min(text.find('/'), text.size());
  ObjectRequest out{.bucket_name = std::string(text.substr(0, slash)),
                    .key = std::string(text.substr(std::min(slash + 1, text.size())))};
  const auto wrong = [&](std::string_view needed) {
    return fail(Code::kInvalid, "{} does not apply to {}; give {}", action.name, given, needed);
  };
  if (action.target == s3::ActionTarget::kObject) {
    if (out.bucket_name.empty() || out.key.empty()) return wrong("an object, as in BUCKET/KEY");
  } else if (action.target == s3::ActionTarget::kBucket) {
    if (out.bucket_name.empty() || !out.key.empty()) return wrong("the name of a bucket");
  } else if (!text.empty()) {
    return wrong("'*'");
  }
  return out;
}

// As in the gateway, the store repeats the decision if the bucket changes before the lookup.
Task<s3::Result<>> decide_with_lookup(ObjectStore& objects, ObjectRequest& request,
                                      AccessQuestion question, AccessVerdict& verdict) {
  const BucketPointer bucket = request.bucket;
  question.bucket = bucket.get();
  verdict = decide_access(question);
  if (verdict.outcome != AccessVerdict::Outcome::kNeedsObject) co_return s3::Result<>();
  CO_TRY(found, co_await objects.look(request));
  question.set_object(found);
  verdict = decide_access(question);
  co_return s3::Result<>();
}

struct Explanation {
  std::string_view decided_by;  // the name of the deciding rule in JSON output
  std::string reason;
};

std::string describe_statement(const AccessVerdict& verdict, std::string_view kind) {
  const s3::PolicyRuling& ruling = verdict.ruling;
  if (ruling.statement == 0) return fmt::format("{} {} is unreadable", kind, verdict.policy);
  return fmt::format("statement {}{} of {} {} {}", ruling.statement,
                     ruling.sid.empty() ? "" : " (" + ruling.sid + ")", kind, verdict.policy,
                     verdict.allowed() ? "allows it"
                     : ruling.in_doubt ? "is a Deny that cannot be evaluated"
                                       : "denies it");
}

Explanation explain(const AccessVerdict& verdict) {
  using enum AccessVerdict::Ground;
  switch (verdict.ground) {
    case kRootKey: return {"root", "the root key may do everything"};
    case kUserPolicy: return {"user_policy", describe_statement(verdict, "the policy")};
    case kBucketPolicy:
      return {"bucket_policy", describe_statement(verdict, "the policy of the bucket")};
    case kBucketOwner: return {"bucket_owner", "the user owns the bucket"};
    case kObjectOwner: return {"object_owner", "the user owns the object"};
    case kBucketAcl: return {"bucket_acl", "the ACL of the bucket grants it"};
    case kObjectAcl: return {"object_acl", "the ACL of the object grants it"};
    case kOwnBuckets: return {"own_buckets", "users may list their own buckets"};
    case kMissingObject:
      return {"missing_object", verdict.outcome == AccessVerdict::Outcome::kMissing
                                    ? "no policy allows it, and there is no such object"
                                    : "there is no such object, and s3:ListBucket is not allowed"};
    case kNothingAllows: break;
  }
  return {"default", "no policy, ACL or ownership allows it"};
}

nlohmann::json verdict_json(const PolicyCheck& check, std::string_view action,
                            const AccessVerdict& verdict, const Explanation& why) {
  nlohmann::json json{{"user", check.user},           {"action", action},
                      {"resource", check.resource},   {"allowed", verdict.allowed()},
                      {"decided_by", why.decided_by}, {"reason", why.reason}};
  if (verdict.ruling.decision != s3::PolicyDecision::kSilent) {
    json["policy"] = verdict.policy;
    json["statement"] = verdict.ruling.statement;
    json["sid"] = verdict.ruling.sid;
  }
  return json;
}

}  // namespace

Task<Result<nlohmann::json>> explain_access(Users& users, ObjectStore& objects, PolicyCheck check,
                                            WallTime now) {
  const s3::PolicyAction* action = s3::find_action(check.action);
  if (action == nullptr)
    co_return fail(Code::kInvalid, "there is no action {}; give a single one, as in s3:GetObject",
                   check.action);
  CO_TRY(request, read_resource(check.resource, *action));
  request.version = check.version;
  CO_TRY(facts, checked_conditions(check.conditions));
  bool disabled = false;
  CO_TRY(caller, co_await checked_caller(users, check.user, disabled));
  const AccessQuestion question{.caller = caller,
                                .facts = facts,
                                .action = action->name,
                                .bucket_name = request.bucket_name,
                                .key = request.key,
                                .version = request.version,
                                .now = now.seconds()};
  AccessVerdict verdict;
  if (request.bucket_name.empty() || action->name == "s3:CreateBucket") {
    verdict = decide_access(question);
  } else {
    request.admit = [&](ObjectRequest& admitted) {
      return decide_with_lookup(objects, admitted, question, verdict);
    };
    const auto decided = co_await objects.admit_with_fresh_settings(request);
    if (!decided && decided.error().code == s3::ErrorCode::kNoSuchBucket)
      co_return fail(Code::kNotFound, "there is no bucket {}", request.bucket_name);
    CO_TRY_VOID(from_s3(decided));
  }
  if (disabled) verdict = {};
  co_return verdict_json(
      check, effective_action(question), verdict,
      disabled ? Explanation{"disabled", "the user is disabled"} : explain(verdict));
}

}  // namespace dogfs::nodes
