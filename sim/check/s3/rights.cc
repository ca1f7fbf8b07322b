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
std::optional<std::string_view> fact(ConditionKey key, const Question& question) {
  const auto unless_empty = [](std::string_view text) {
    return text.empty() ? std::nullopt : std::optional(text);
  };
  switch (key) {
    case ConditionKey::kExistingTag:
      return question.object != nullptr ? unless_empty(question.object->tag) : std::nullopt;
    case ConditionKey::kRequestTag: return unless_empty(question.request_tag);
    case ConditionKey::kListPrefix: return question.list_prefix;
    case ConditionKey::kUserName:
      return unless_empty(question.who == Who::kAnonymous ? "" : name_of(question.who));
    case ConditionKey::kNone: break;
  }
  return std::nullopt;
}

bool applies(const Statement& statement, const Question& question) {
  const auto names = [&](std::string_view action) {
    if (!action.ends_with('*')) return action == question.action;
    return question.action.starts_with(action.substr(0, action.size() - 1));
  };
  if (statement.principal && statement.principal != question.who) return false;
  if (!std::ranges::any_of(statement.actions, names)) return false;
  if (!question.key.empty() && !question.key.starts_with(statement.prefix)) return false;
  if (statement.condition == ConditionKey::kNone) return true;
  return (fact(statement.condition, question) == statement.value) != statement.negated;
}

bool lets_read(Acl acl, Who who) {
  return acl == Acl::kAuthenticatedRead ? who != Who::kAnonymous : acl != Acl::kPrivate;
}

Right right_if(bool allowed) { return allowed ? Right::kYes : Right::kNo; }

// Decides by ownership and ACLs when no policy statement applies.
Right by_ownership(const BucketState& bucket, const Question& question) {
  const std::string_view action = question.action;
  const bool owns_bucket = question.who == bucket.owner;
  if (bucket.owner_enforced) return right_if(owns_bucket);
  const auto in_force = [&](Acl acl) { return bucket.blocks_public_acls ? Acl::kPrivate : acl; };
  const bool writes = owns_bucket || in_force(bucket.acl) == Acl::kPublicReadWrite;
  if (action.starts_with("s3:ListBucket"))
    return right_if(owns_bucket || lets_read(in_force(bucket.acl), question.who));
  if (question.of_new_object || is_one_of(action, {"s3:PutObject", "s3:DeleteObject"}))
    return right_if(writes);
  if (is_one_of(action, {"s3:AbortMultipartUpload", "s3:ListMultipartUploadParts"})) {
    if (owns_bucket) return Right::kYes;
    const bool began_it = question.object != nullptr && question.object->owner == question.who;
    return began_it || writes ? Right::kUnspecified : Right::kNo;
  }
  const bool of_object = action.starts_with("s3:GetObject") || action.contains("Tagging") ||
                         action.contains("ObjectAcl") || action.contains("VersionAcl");
  const bool of_lock = action.contains("Retention") || action.contains("LegalHold");
  if (!of_object || of_lock || question.object == nullptr) return right_if(owns_bucket);
  if (question.object->owner == question.who) return Right::kYes;
  if (is_one_of(action, {"s3:GetObject", "s3:GetObjectVersion"}))
    return right_if(lets_read(in_force(question.object->acl), question.who));
  return owns_bucket && action.contains("Tagging") ? Right::kUnspecified : Right::kNo;
}

}  // namespace

Right right_to(const Site& site, const BucketState& bucket, const Question& question) {
  if (question.who == Who::kRoot) return Right::kYes;
  bool allowed = false;
  for (const Policy* policy :
       {&site.user_policies[std::to_underlying(question.who)], &bucket.policy})
    for (const Statement& statement : *policy) {
      if (!applies(statement, question)) continue;
      if (statement.deny) return Right::kNo;
      allowed = true;
    }
  if (allowed) return Right::kYes;
  return question.action == "s3:CreateBucket" ? Right::kNo : by_ownership(bucket, question);
}

}  // namespace dogfs::sim::model
