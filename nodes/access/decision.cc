#include "nodes/access/decision.h"

#include <algorithm>
#include <array>

#include "core/http/date.h"
#include "core/s3/policy/policy_actions.h"
#include "core/s3/policy/policy_keys.h"

namespace dogfs::nodes {
namespace {

using Ground = AccessVerdict::Ground;
using Outcome = AccessVerdict::Outcome;
using ObjectState = AccessQuestion::Object;
using s3::PolicyDecision;
using FactValues = std::vector<std::string>;

constexpr auto kBucketPolicyActions = std::to_array<std::string_view>(
    {"s3:GetBucketPolicy", "s3:PutBucketPolicy", "s3:DeleteBucketPolicy"});
// The policy actions for settings that CreateBucket can make, and that the new owner may make
// anyway.
constexpr auto kNewBucketActions = std::to_array<std::string_view>(
    {"s3:PutBucketAcl", "s3:PutBucketObjectLockConfiguration", "s3:PutBucketOwnershipControls",
     "s3:PutBucketTagging", "s3:PutBucketVersioning", "s3:TagResource"});

AccessVerdict allowed_as(Ground ground) { return {.outcome = Outcome::kAllowed, .ground = ground}; }

bool owns(const Caller& caller, std::string_view owner) {
  return !caller.anonymous() && caller.id == owner;
}

// The values of a condition key that the decision supplies. Nothing if the request supplies it.
std::optional<FactValues> builtin_condition_values(const AccessQuestion& question,
                                                   std::string_view key) {
  const Caller& caller = question.caller;
  const auto only_if = [](bool present, std::string_view value) {
    return present ? FactValues{std::string(value)} : FactValues();
  };
  const bool named = !caller.anonymous();
  if (key == "aws:currenttime") return FactValues{http::iso_date(question.now)};
  if (key == "aws:epochtime") return FactValues{std::to_string(question.now)};
  if (key == "aws:principaltype" && caller.uses_single_sign_on()) return FactValues{"AssumedRole"};
  if (key == "aws:principaltype") return FactValues{named ? "User" : "Anonymous"};
  // An identity provider's user names need not be unique, so no policy may rely on them.
  if (key == "aws:username") return only_if(named && !caller.uses_single_sign_on(), caller.name);
  if (key == "aws:userid" || key == "aws:principalaccount") return only_if(named, caller.id);
  if (key == "aws:principalarn") return only_if(named, caller.arn());
  if (key == "aws:principalisawsservice") return only_if(named, "false");
  if (key == "aws:viaawsservice") return FactValues{"false"};
  if (key == "aws:resourceaccount" || key == "s3:resourceaccount")
    return question.bucket != nullptr ? FactValues{question.bucket->owner}
                                      : only_if(named, caller.id);
  if (key == "s3:versionid") return only_if(!question.version.empty(), question.version);
  const bool is_acl = key == kObjectAclFact;
  if (!is_acl && !key.starts_with(s3::kExistingTagKey)) return std::nullopt;
  if (question.object != ObjectState::kFound) return FactValues();
  const auto label =
      is_acl ? find_label(*question.labels, metadata::LabelKind::kXattr, metadata::kAclLabel)
             : find_label(*question.labels, metadata::LabelKind::kTag,
                          key.substr(s3::kExistingTagKey.size()));
  return only_if(label.has_value(), label.value_or(""));
}

void note_resource_read(const AccessQuestion& question, size_t bytes) {
  const size_t before_key = s3::kResourcePrefix.size() + question.bucket_name.size() + 1;
  if (question.basis != nullptr && bytes > before_key)
    question.basis->key_bytes = std::max(question.basis->key_bytes, bytes - before_key);
}

s3::Acl acl_of_found_object(const AccessQuestion& question) {
  metadata::Labels labels;
  for (const std::string& text : condition_values_of(question, kObjectAclFact))
    set_label(labels, metadata::LabelKind::kXattr, metadata::kAclLabel, text);
  return question.bucket->acl_of(labels);
}

s3::PolicyInput policy_question(const AccessQuestion& question) {
  return {.action = std::string(effective_action(question)),
          .resource = fmt::format("{}{}{}{}", s3::kResourcePrefix, question.bucket_name,
                                  question.key.empty() ? "" : "/", question.key),
          .user = question.caller.name,
          .user_id = question.caller.id,
          .facts = [&question](std::string_view key) { return condition_values_of(question, key); },
          .resource_read = [&question](size_t bytes) { note_resource_read(question, bytes); }};
}

AccessVerdict verdict_from_policy(Ground ground, const s3::Policy& policy,
                                  s3::PolicyRuling ruling) {
  return {
      .outcome = ruling.decision == PolicyDecision::kAllowed ? Outcome::kAllowed : Outcome::kDenied,
      .ground = ground,
      .policy = policy.name(),
      .ruling = std::move(ruling)};
}

// Nothing if no policy of the caller applies. A session policy denies all that it does not allow.
std::optional<AccessVerdict> ask_user_policies(const Caller& caller, const s3::PolicyInput& asked) {
  if (caller.session_policy) {
    s3::PolicyRuling ruling = caller.session_policy->rule(asked);
    if (ruling.decision != PolicyDecision::kAllowed)
      return verdict_from_policy(Ground::kUserPolicy, *caller.session_policy, std::move(ruling));
  }
  std::optional<AccessVerdict> out;
  for (const s3::Policy& policy : caller.policies) {
    s3::PolicyRuling ruling = policy.rule(asked);
    if (ruling.decision == PolicyDecision::kDenied)
      return verdict_from_policy(Ground::kUserPolicy, policy, std::move(ruling));
    if (ruling.decision == PolicyDecision::kAllowed && !out)
      out = verdict_from_policy(Ground::kUserPolicy, policy, std::move(ruling));
  }
  return out;
}

// Nothing if the bucket policy does not apply, or the public access block overrides its Allow.
std::optional<AccessVerdict> ask_bucket_policy(const AccessQuestion& question,
                                               s3::PolicyInput asked) {
  const Bucket& bucket = *question.bucket;
  if (!bucket.policy) return std::nullopt;
  s3::PolicyRuling ruling = bucket.policy->rule(asked);
  if (ruling.decision == PolicyDecision::kSilent) return std::nullopt;
  if (ruling.decision == PolicyDecision::kAllowed && bucket.block.restrict_buckets &&
      !owns(question.caller, bucket.owner) && bucket.policy->is_public())
    return std::nullopt;
  return verdict_from_policy(Ground::kBucketPolicy, *bucket.policy, std::move(ruling));
}

bool needs_object_tags(const AccessQuestion& question, const s3::PolicyInput& asked) {
  const auto needs = [&](const s3::Policy& policy) { return policy.needs_object_tags(asked); };
  return std::ranges::any_of(question.caller.policies, needs) ||
         (question.caller.session_policy && needs(*question.caller.session_policy)) ||
         (question.bucket->policy && needs(*question.bucket->policy));
}

bool grants(const AccessQuestion& question, const s3::Acl& acl,
            std::optional<s3::Permission> permission) {
  const Bucket& bucket = *question.bucket;
  return permission && bucket.ownership != s3::kOwnerEnforced &&
         acl.allows(question.caller.id, *permission, !bucket.block.ignore_acls);
}

// Whether the request's ACL gives nothing to anybody but the writer and the bucket's owner.
bool asks_for_owners_only(const AccessQuestion& question) {
  bool asks = false;
  for (const std::string& canned : condition_values_of(question, "s3:x-amz-acl")) {
    if (!s3::is_owners_only_acl(canned)) return false;
    asks = true;
  }
  for (const std::string_view name : {"read", "write", "read-acp", "write-acp", "full-control"}) {
    for (std::string grantee :
         condition_values_of(question, fmt::format("s3:x-amz-grant-{}", name))) {
      std::erase(grantee, '"');
      if (grantee != "id=" + question.bucket->owner) return false;
      asks = true;
    }
  }
  return asks;
}

// A WRITE grant covers the ACL and the tags of a new object, but not its lock.
AccessVerdict ask_acls_of_new_object(const AccessQuestion& question) {
  const Bucket& bucket = *question.bucket;
  const s3::AclRule rule = s3::acl_rule(question.action);
  if (owns(question.caller, bucket.owner)) return allowed_as(Ground::kBucketOwner);
  if (grants(question, bucket.acl, rule.of_object ? s3::Permission::kWrite : rule.permission))
    return allowed_as(Ground::kBucketAcl);
  if (question.action == "s3:PutObjectAcl" && asks_for_owners_only(question))
    return allowed_as(Ground::kObjectOwner);
  return {};
}

AccessVerdict evaluate_acls(const AccessQuestion& question) {
  if (question.object == ObjectState::kNew) return ask_acls_of_new_object(question);
  const Bucket& bucket = *question.bucket;
  const s3::AclRule rule = s3::acl_rule(effective_action(question));
  const bool of_object = rule.of_object && bucket.ownership != s3::kOwnerEnforced;
  if (of_object && question.object == ObjectState::kNotLookedUp)
    return {.outcome = Outcome::kNeedsObject};
  if (of_object && question.object == ObjectState::kFound) {
    const s3::Acl acl = acl_of_found_object(question);
    if (bucket.snapshot != 0 && (acl.owner != bucket.owner || !owns(question.caller, acl.owner)))
      return {};
    if (owns(question.caller, acl.owner)) return allowed_as(Ground::kObjectOwner);
    if (grants(question, acl, rule.permission)) return allowed_as(Ground::kObjectAcl);
    return {};
  }
  if (owns(question.caller, bucket.owner)) return allowed_as(Ground::kBucketOwner);
  if (!rule.of_object && grants(question, bucket.acl, rule.permission))
    return allowed_as(Ground::kBucketAcl);
  const bool began =
      condition_values_of(question, kInitiatorFact) == FactValues{question.caller.id};
  const bool known =
      !question.caller.anonymous() || grants(question, bucket.acl, s3::Permission::kWrite);
  if (began && known && bucket.ownership != s3::kOwnerEnforced)
    return allowed_as(Ground::kObjectOwner);
  return {};
}

AccessVerdict decide_in_bucket(const AccessQuestion& question) {
  const s3::PolicyInput asked = policy_question(question);
  if (question.bucket->snapshot != 0 &&
      (question.bucket->is_removed || question.caller.anonymous() ||
       (!question.key.empty() && needs_object_tags(question, asked))))
    return {};
  if (!question.key.empty() && question.object == ObjectState::kNotLookedUp &&
      needs_object_tags(question, asked))
    return {.outcome = Outcome::kNeedsObject};
  const auto own = ask_user_policies(question.caller, asked);
  if (own && !own->allowed()) return *own;
  if (owns(question.caller, question.bucket->owner) &&
      std::ranges::count(kBucketPolicyActions, question.action) > 0)
    return allowed_as(Ground::kBucketOwner);
  const auto of_bucket = ask_bucket_policy(question, asked);
  if (of_bucket && (!of_bucket->allowed() || !own)) return *of_bucket;
  return own ? *own : evaluate_acls(question);
}

AccessVerdict decide_without_bucket(const AccessQuestion& question) {
  if (auto own = ask_user_policies(question.caller, policy_question(question)))
    return *std::move(own);
  if (question.action == "s3:ListAllMyBuckets") return allowed_as(Ground::kOwnBuckets);
  if (!question.caller.anonymous() && std::ranges::count(kNewBucketActions, question.action) > 0)
    return allowed_as(Ground::kBucketOwner);
  return {};
}

// Whether a listing would tell the caller that the key is missing.
bool may_list_key(const AccessQuestion& question) {
  AccessFacts facts = question.facts;
  facts.add("s3:prefix", std::string(question.key));
  AccessBasis listing;
  const bool may_list = decide_in_bucket({.caller = question.caller,
                                          .facts = facts,
                                          .action = "s3:ListBucket",
                                          .bucket_name = question.bucket_name,
                                          .bucket = question.bucket,
                                          .now = question.now,
                                          .basis = question.basis != nullptr ? &listing : nullptr})
                            .allowed();
  // The listing's check used this request's condition keys, and its whole key as the prefix. Record
  // those inputs for the verdict cache.
  for (const AccessBasis::Fact& fact : listing.facts) {
    (void)condition_values_of(question, fact.key);
    if (fact.key == "s3:prefix") question.basis->key_bytes = question.key.size();
  }
  return may_list;
}

}  // namespace

void AccessQuestion::set_object(const std::optional<metadata::ObjectVersion>& found) {
  const bool exists = found && !found->delete_marker;
  object = exists ? Object::kFound : Object::kMissing;
  labels = exists ? &found->labels : nullptr;
}

std::vector<std::string> condition_values_of(const AccessQuestion& question, std::string_view key) {
  auto known = builtin_condition_values(question, key);
  FactValues values = known ? *std::move(known) : question.facts.find(key);
  AccessBasis* const basis = question.basis;
  if (basis != nullptr && std::ranges::count(basis->facts, key, &AccessBasis::Fact::key) == 0)
    basis->facts.push_back({std::string(key), values});
  return values;
}

std::string_view effective_action(const AccessQuestion& question) {
  if (question.version.empty()) return question.action;
  return s3::action_on_version(question.action);
}

bool is_supplied_by_decision(std::string_view key) {
  return builtin_condition_values({.caller = {}, .facts = {}, .action = {}}, key).has_value();
}

AccessVerdict decide_access(const AccessQuestion& question) {
  if (question.caller.root) return allowed_as(Ground::kRootKey);
  if (question.bucket == nullptr) return decide_without_bucket(question);
  AccessVerdict verdict = decide_in_bucket(question);
  const bool may_be_missing =
      !question.assumes_object && s3::acl_rule(question.action).of_object &&
      (question.object == ObjectState::kNotLookedUp || question.object == ObjectState::kMissing);
  if (!may_be_missing || verdict.outcome == Outcome::kNeedsObject ||
      verdict.ruling.decision == PolicyDecision::kDenied)
    return verdict;
  const bool may_list = may_list_key(question);
  // The lookup is needed if the answer depends on whether the object exists.
  if (may_list == verdict.allowed()) return verdict;
  if (question.object == ObjectState::kNotLookedUp) return {.outcome = Outcome::kNeedsObject};
  return {.outcome = may_list ? Outcome::kMissing : Outcome::kDenied,
          .ground = Ground::kMissingObject};
}

}  // namespace dogfs::nodes
