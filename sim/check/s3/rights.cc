#include "sim/check/s3/rights.h"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <utility>

namespace dogfs::sim::model {
namespace {

bool is_one_of(std::string_view action, std::initializer_list<std::string_view> actions) {
  return has_item(actions, action);
}

// The request's values of the condition key.
std::vector<std::string> facts_of(ConditionKey key, const RightsQuestion& question) {
  const auto unless_empty = [](std::string_view text) {
    return std::vector<std::string>(text.empty() ? 0 : 1, std::string(text));
  };
  if (const auto given = question.facts.find(key); given != question.facts.end())
    return given->second;
  switch (key) {
    case ConditionKey::kExistingTag:
      return unless_empty(question.object != nullptr ? question.object->tag : "");
    case ConditionKey::kRequestTag: return unless_empty(question.request_tag);
    case ConditionKey::kListPrefix: return unless_empty(question.list_prefix.value_or(""));
    case ConditionKey::kUserName:
      return unless_empty(question.who == Requester::kAnonymous ? "" : name_of(question.who));
    default: return {};
  }
}

bool applies(const Statement& statement, const RightsQuestion& question) {
  const auto names_action = [&](std::string_view action) {
    return fits_wildcards(action, question.action);
  };
  const auto names_key = [&](const std::string& prefix) {
    return fits_wildcards(prefix + '*', question.key);
  };
  const auto holds = [&](const Condition& condition) {
    return condition.holds(facts_of(condition.key, question));
  };
  return (statement.principals.empty() ||
          has_item(statement.principals, question.who) != statement.not_principals) &&
         std::ranges::any_of(statement.actions, names_action) != statement.not_actions &&
         (question.key.empty() ||
          std::ranges::any_of(statement.prefixes, names_key) != statement.not_prefixes) &&
         std::ranges::all_of(statement.conditions, holds);
}

bool grants_read(Acl acl, Requester who) {
  return acl == Acl::kAuthenticatedRead ? who != Requester::kAnonymous : acl != Acl::kPrivate;
}

RightsVerdict right_if(bool allowed) { return allowed ? RightsVerdict::kYes : RightsVerdict::kNo; }

// Decides by ownership and ACLs when no policy statement applies.
RightsVerdict right_by_ownership(const BucketState& bucket, const RightsQuestion& question) {
  const std::string_view action = question.action;
  const bool owns_bucket = question.who == bucket.owner;
  if (bucket.owner_enforced) return right_if(owns_bucket);
  const auto in_force = [&](Acl acl) { return bucket.blocks_public_acls ? Acl::kPrivate : acl; };
  const bool writes = owns_bucket || in_force(bucket.acl) == Acl::kPublicReadWrite;
  if (action.starts_with("s3:ListBucket"))
    return right_if(owns_bucket || grants_read(in_force(bucket.acl), question.who));
  if (question.of_new_object || is_one_of(action, {"s3:PutObject", "s3:DeleteObject"}))
    return right_if(writes);
  if (is_one_of(action, {"s3:AbortMultipartUpload", "s3:ListMultipartUploadParts"})) {
    if (owns_bucket) return RightsVerdict::kYes;
    const bool began_it = question.object != nullptr && question.object->owner == question.who;
    return began_it || writes ? RightsVerdict::kUnspecified : RightsVerdict::kNo;
  }
  const bool of_object = action.starts_with("s3:GetObject") || action.contains("Tagging") ||
                         action.contains("ObjectAcl") || action.contains("VersionAcl");
  const bool of_lock = action.contains("Retention") || action.contains("LegalHold");
  if (!of_object || of_lock || question.object == nullptr) return right_if(owns_bucket);
  if (question.object->owner == question.who) return RightsVerdict::kYes;
  if (is_one_of(action, {"s3:GetObject", "s3:GetObjectVersion"}))
    return right_if(grants_read(in_force(question.object->acl), question.who));
  return owns_bucket && action.contains("Tagging") ? RightsVerdict::kUnspecified
                                                   : RightsVerdict::kNo;
}

}  // namespace

RightsVerdict ruling_of(const Policy& policy, const RightsQuestion& question) {
  RightsVerdict ruling = RightsVerdict::kUnspecified;
  for (const Statement& statement : policy) {
    if (!applies(statement, question)) continue;
    if (statement.deny) return RightsVerdict::kNo;
    ruling = RightsVerdict::kYes;
  }
  return ruling;
}

RightsVerdict right_to(const AccountFacts& site, const BucketState& bucket,
                       const RightsQuestion& question) {
  if (question.who == Requester::kRoot) return RightsVerdict::kYes;
  const std::array rulings{
      ruling_of(site.user_policies[std::to_underlying(question.who)], question),
      ruling_of(bucket.policy, question)};
  if (has_item(rulings, RightsVerdict::kNo)) return RightsVerdict::kNo;
  if (has_item(rulings, RightsVerdict::kYes)) return RightsVerdict::kYes;
  return question.action == "s3:CreateBucket" ? RightsVerdict::kNo
                                              : right_by_ownership(bucket, question);
}

}  // namespace dogfs::sim::model
