#include "sim/check/s3/rights.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

namespace dogfs::sim::model {
namespace {

bool is_one_of(std::string_view action, std::initializer_list<std::string_view> actions) {
  return has_item(actions, action);
}

// Returns the value of the condition key, or nothing if the request lacks that key.
std::optional<std::string_view> condition_value(ConditionKey key, const RightsQuestion& question) {
  const auto unless_empty = [](std::string_view text) {
    return text.empty() ? std::nullopt : std::optional(text);
  };
  switch (key) {
    case ConditionKey::kExistingTag:
      return question.object != nullptr ? unless_empty(question.object->tag) : std::nullopt;
    case ConditionKey::kRequestTag: return unless_empty(question.request_tag);
    case ConditionKey::kListPrefix: return question.list_prefix;
    case ConditionKey::kUserName:
      return unless_empty(question.who == Requester::kAnonymous ? "" : name_of(question.who));
    case ConditionKey::kNone: break;
  }
  return std::nullopt;
}

bool applies(const Statement& statement, const RightsQuestion& question) {
  const auto names = [&](std::string_view action) {
    if (!action.ends_with('*')) return action == question.action;
    return question.action.starts_with(action.substr(0, action.size() - 1));
  };
  if (statement.principal && statement.principal != question.who) return false;
  if (!std::ranges::any_of(statement.actions, names)) return false;
  if (!question.key.empty() && !question.key.starts_with(statement.prefix)) return false;
  if (statement.condition == ConditionKey::kNone) return true;
  return (condition_value(statement.condition, question) == statement.value) != statement.negated;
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

RightsVerdict right_to(const AccountFacts& site, const BucketState& bucket,
                       const RightsQuestion& question) {
  if (question.who == Requester::kRoot) return RightsVerdict::kYes;
  bool allowed = false;
  for (const Policy* policy :
       {&site.user_policies[std::to_underlying(question.who)], &bucket.policy})
    for (const Statement& statement : *policy) {
      if (!applies(statement, question)) continue;
      if (statement.deny) return RightsVerdict::kNo;
      allowed = true;
    }
  if (allowed) return RightsVerdict::kYes;
  return question.action == "s3:CreateBucket" ? RightsVerdict::kNo
                                              : right_by_ownership(bucket, question);
}

}  // namespace dogfs::sim::model
