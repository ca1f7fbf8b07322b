#include "nodes/gateway/auth/access.h"

#include <algorithm>

#include "core/env/env.h"
#include "core/http/date.h"
#include "core/namespace/objects/key_path.h"
#include "core/namespace/objects/object_names.h"
#include "core/s3/digest.h"
#include "core/s3/policy_actions.h"
#include "nodes/gateway/auth/access_facts.h"
#include "nodes/gateway/objects/bucket_labels.h"
#include "nodes/gateway/objects/object_labels.h"
#include "nodes/gateway/objects/object_place.h"
#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes {
namespace {

using metadata::LabelKind;
using s3::ErrorCode;
using s3::Judgement;

constexpr Duration kCountsFor = 1s;
constexpr size_t kKnownMax = 10'000;  // keys, and buckets; more are asked for again

std::unexpected<s3::Error> access_denied() {
  return s3::refuse(ErrorCode::kAccessDenied, "Access Denied");
}

std::unexpected<s3::Error> unknown_key() {
  return s3::refuse(ErrorCode::kInvalidAccessKeyId,
                    "The AWS access key ID that you provided does not exist in our records.");
}

// What denies wins, whoever says it.
Judgement both(Judgement a, Judgement b) {
  if (a == Judgement::kDenied || b == Judgement::kDenied) return Judgement::kDenied;
  return a == Judgement::kAllowed ? a : b;
}

Judgement judge_own(const Caller& caller, const s3::PolicyQuestion& question) {
  Judgement out = Judgement::kSilent;
  for (const s3::Policy& policy : caller.policies) out = both(out, policy.judge(question));
  return out;
}

bool asks_for_tags(const Caller& caller, const std::optional<s3::Policy>& of_bucket) {
  constexpr std::string_view kTags = "s3:existingobjecttag/";
  return (of_bucket && of_bucket->asks_for(kTags)) ||
         std::ranges::any_of(caller.policies,
                             [&](const s3::Policy& policy) { return policy.asks_for(kTags); });
}

template <class Map>
auto* find_known(Map& map, const std::string& name, Instant now) {
  const auto found = map.find(name);
  return found == map.end() || found->second.until <= now ? nullptr : &found->second.value;
}

template <class Map, class Value>
void remember(Map& map, const std::string& name, Value value, Instant now) {
  if (map.size() >= kKnownMax) map.clear();
  map.insert_or_assign(name, typename Map::mapped_type{std::move(value), now + kCountsFor});
}

}  // namespace

Access::Access(Env& env, Client& client, std::vector<AccessKey> roots)
    : env_(env), client_(client), users_(env, client, roots.empty() ? "" : roots.front().secret) {
  for (const AccessKey& key : roots)
    roots_.emplace(key.id, Holder{.caller = {.access_key = key.id,
                                             .id = std::string(kRootId),
                                             .name = std::string(kRootId),
                                             .root = true,
                                             .policies = {}},
                                  .secret = key.secret});
}

Task<s3::Result<Access::Holder>> Access::find_key(std::string access_key) {
  const auto root = roots_.find(access_key);
  if (root != roots_.end()) co_return root->second;
  if (const auto* known = find_known(keys_, access_key, env_.now())) co_return *known;
  const Instant asked = env_.now();
  auto read = co_await read_key(access_key);
  if (read || read.error().code == ErrorCode::kInvalidAccessKeyId)
    remember(keys_, access_key, read, asked);
  co_return read;
}

Task<s3::Result<Access::Holder>> Access::read_key(std::string access_key) {
  auto key = co_await users_.find_key(access_key);
  const auto gone = [](const Error& error) {
    return error.is(Code::kNotFound) || error.is(Code::kInvalid);
  };
  if (!key && gone(key.error())) co_return unknown_key();
  CO_TRY_VOID(translate(key));
  const auto user = co_await users_.find_user(key->user);
  if (!user && gone(user.error())) co_return unknown_key();
  CO_TRY_VOID(translate(user));
  if (user->disabled || user->id != key->user_id) co_return unknown_key();
  if (key->key.secret.empty()) {
    env_.log().warning("the secret of access key {} was wrapped with another root key", access_key);
    co_return unknown_key();
  }
  CO_TRY(policies, translate(co_await users_.policies_of(*user)));
  co_return Holder{.caller = {.access_key = access_key,
                              .id = user->id,
                              .name = user->name,
                              .policies = std::move(policies)},
                   .secret = std::move(key->key.secret)};
}

Task<s3::Result<Caller>> Access::log_in(std::string access_key, std::string secret) {
  CO_TRY(holder, co_await find_key(access_key));
  if (!s3::equal_secrets(holder.secret, secret)) co_return access_denied();
  co_return std::move(holder.caller);
}

Task<s3::Result<BucketAccess>> Access::bucket(std::string name) {
  if (const auto* known = find_known(buckets_, name, env_.now())) co_return *known;
  const Instant asked = env_.now();
  const uint64_t changes = bucket_changes_;
  // Names with a dot before them are the cluster's own: the trash, and the users.
  const bool hidden = name.starts_with('.');
  const auto found = co_await client_.stat('/' + name);
  const bool there = found && !hidden && found->attributes.kind == metadata::EntryKind::kDirectory;
  if (!there && (found || found.error().is(Code::kNotFound)))
    co_return s3::refuse(ErrorCode::kNoSuchBucket, "The specified bucket does not exist");
  CO_TRY_VOID(translate(found));
  BucketAccess out = bucket_access_of(name, found->attributes);
  if (changes == bucket_changes_) remember(buckets_, name, out, asked);
  co_return out;
}

void Access::forget_bucket(const std::string& name) {
  ++bucket_changes_;
  buckets_.erase(name);
}

// kNoSuchKey, and what else question.find says.
Task<s3::Result<metadata::Attributes>> Access::find_file(AccessQuestion& question) {
  if (question.find) co_return co_await question.find();
  CO_TRY(place, s3::place_of(question.key));
  const std::string path = '/' + question.bucket + place.path;
  auto found = co_await client_.stat(place.directory ? path + s3::path_of_last("") : path);
  if (!found && place.directory) found = co_await client_.stat(path);
  if (found && !place.directory && found->attributes.kind == metadata::EntryKind::kDirectory)
    found = co_await client_.stat(fmt::format("{}/{}", path, metadata::kOwnObject));
  if (found) co_return std::move(found->attributes);
  const bool gone = found.error().is(Code::kNotFound) || found.error().is(Code::kPrecondition);
  if (!gone) co_return std::unexpected(translate(found.error()));
  co_return s3::refuse(ErrorCode::kNoSuchKey, "The specified key does not exist.");
}

Task<s3::Result<>> Access::may(Caller caller, std::string action, std::string bucket,
                               std::string key) {
  co_return co_await check(
      caller, {.action = std::move(action), .bucket = std::move(bucket), .key = std::move(key)});
}

bool Access::allowed_by_own_policies(const Caller& caller, const AccessQuestion& question) const {
  const AccessFacts facts(caller, question, nullptr, env_.wall_now());
  return caller.root || judge_own(caller, facts.question()) == Judgement::kAllowed;
}

Task<s3::Result<>> Access::check(Caller& caller, AccessQuestion question) {
  if (caller.root) co_return s3::Result<>();
  const WallTime now = env_.wall_now();
  if (question.bucket.empty() || question.action == "s3:CreateBucket") {
    const AccessFacts facts(caller, question, nullptr, now);
    const Judgement own = judge_own(caller, facts.question());
    // What one owns is listed for everybody.
    const bool harmless = question.action == "s3:ListAllMyBuckets" && own == Judgement::kSilent;
    if (own == Judgement::kAllowed || harmless) co_return s3::Result<>();
    co_return access_denied();
  }
  CO_TRY(bucket, co_await this->bucket(question.bucket));
  std::optional<metadata::Attributes> file;
  if (!question.key.empty() && asks_for_tags(caller, bucket.policy)) {
    auto found = co_await find_file(question);
    if (found) file = *std::move(found);
  }
  const AccessFacts facts(caller, question, file ? &*file : nullptr, now);
  const Judgement own = judge_own(caller, facts.question());
  Judgement others = bucket.policy ? bucket.policy->judge(facts.question()) : Judgement::kSilent;
  if (both(own, others) == Judgement::kDenied) co_return access_denied();
  const bool restricted =
      bucket.block.restrict_buckets && bucket.policy && bucket.policy->is_public();
  if (restricted && caller.id != bucket.owner) others = Judgement::kSilent;
  if (own == Judgement::kAllowed || others == Judgement::kAllowed) co_return s3::Result<>();
  if (s3::is_about_object(question.action))
    co_return co_await check_object(caller, question, bucket);
  const auto grant = s3::grant_needed(question.action);
  const bool granted =
      grant && bucket.acl.allows(caller.id, grant->permission, !bucket.block.ignore_acls);
  if (granted || (!caller.anonymous() && caller.id == bucket.owner)) co_return s3::Result<>();
  co_return access_denied();
}

// By the object's own ACL.
Task<s3::Result<>> Access::check_object(Caller& caller, AccessQuestion& question,
                                        BucketAccess& bucket) {
  const bool owns_bucket = !caller.anonymous() && caller.id == bucket.owner;
  if (owns_bucket && !bucket.object_acls) co_return s3::Result<>();
  const auto file = co_await find_file(question);
  if (!file) co_return co_await check_missing(caller, question, file.error());
  const s3::Acl acl = object_acl_of(*file, bucket);
  const auto grant = s3::grant_needed(question.action);
  const bool owns = !caller.anonymous() && caller.id == acl.owner;
  if (owns || (grant && acl.allows(caller.id, grant->permission, !bucket.block.ignore_acls)))
    co_return s3::Result<>();
  co_return access_denied();
}

// That there is no such object is told to who could see that in a list.
Task<s3::Result<>> Access::check_missing(Caller& caller, AccessQuestion& question, s3::Error why) {
  CO_TRY_VOID(co_await check(caller, {.action = "s3:ListBucket",
                                      .bucket = question.bucket,
                                      .key = {},
                                      .request = question.request,
                                      .query = {{"prefix", question.key}}}));
  co_return std::unexpected(std::move(why));
}

// A label that is not understood gives nobody anything but the owner.
BucketAccess bucket_access_of(const std::string& name, const metadata::Attributes& attributes) {
  const Labels& labels = attributes.inode.labels;
  const auto label = [&](std::string_view which) {
    return find_label(labels, LabelKind::kXattr, which).value_or("");
  };
  BucketAccess out;
  out.acl = s3::parse_acl_text(label(kAclLabel)).value_or(s3::Acl());
  if (out.acl.owner.empty()) out.acl = s3::private_acl(std::string(kRootId));
  out.owner = out.acl.owner;
  out.ownership = label(kOwnershipLabel);
  out.object_acls = find_label(labels, LabelKind::kXattr, kObjectAclsLabel).has_value();
  out.versioned = !label(kVersioningLabel).empty();
  if (auto lifecycle = s3::read_lifecycle(label(kLifecycleLabel)))
    out.lifecycle = std::make_shared<s3::Lifecycle>(*std::move(lifecycle));
  const std::string block = label(kPublicAccessLabel);
  const auto flag = [&](size_t i) { return block.size() > i && block[i] == '1'; };
  out.block = {flag(0), flag(1), flag(2), flag(3)};
  if (const std::string text = label(kPolicyLabel); !text.empty()) {
    const auto policy = s3::Policy::of_bucket(text, name);
    if (policy) out.policy = *policy;
  }
  return out;
}

s3::Acl object_acl_of(const metadata::Attributes& attributes, const BucketAccess& bucket) {
  const auto text = find_label(attributes.inode.labels, LabelKind::kXattr, kAclLabel);
  const bool counts = text && bucket.ownership != s3::kOwnerEnforced;
  const auto acl = counts ? s3::parse_acl_text(*text) : std::nullopt;
  return acl && !acl->owner.empty() ? *acl : s3::private_acl(bucket.owner);
}

}  // namespace dogfs::nodes
