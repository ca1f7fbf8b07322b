#include "nodes/gateway/auth/access.h"

#include <algorithm>
#include <set>

#include "core/env/env.h"
#include "core/namespace/api/events/watch_settings.h"
#include "core/s3/checksums/digest.h"
#include "nodes/access/decision.h"
#include "nodes/gateway/auth/key_sessions.h"

namespace dogfs::nodes {
namespace {

using s3::ErrorCode;

constexpr Duration kKeyCachedFor = 1s;
constexpr size_t kCachedKeysMax = 10'000;

std::unexpected<s3::Error> unknown_key() {
  return s3::refuse(ErrorCode::kInvalidAccessKeyId,
                    "The AWS access key ID that you provided does not exist in our records.");
}

// Whether the error only says that no user or key has this name, or can have it.
bool is_absent(const Error& error) { return error.is(Code::kNotFound) || error.is(Code::kInvalid); }

// A refusal names only the action, because its reason could reveal whether an object exists.
s3::Result<> answer_to(const AccessQuestion& question, const AccessVerdict& verdict) {
  if (verdict.allowed()) return {};
  if (verdict.outcome != AccessVerdict::Outcome::kMissing)
    return s3::refuse(ErrorCode::kAccessDenied, "Access Denied: {} is not allowed to perform {}",
                      question.caller.anonymous() ? "an anonymous caller" : question.caller.name,
                      effective_action(question));
  if (question.version.empty())
    return s3::refuse(ErrorCode::kNoSuchKey, "The specified key does not exist.");
  return s3::refuse(ErrorCode::kNoSuchVersion, "The specified version does not exist.");
}

AccessQuestion question_about(const Caller& caller, std::string_view action,
                              const ObjectRequest& request, const AccessFacts& facts,
                              WallTime now) {
  return {.caller = caller,
          .facts = facts,
          .action = action,
          .bucket_name = request.bucket->name,
          .bucket = request.bucket.get(),
          .key = request.key,
          .version = request.version,
          .now = now.seconds()};
}

// Events name the caller and the HTTP request.
void note_origin(const Caller& caller, const AccessFacts& facts, ObjectRequest& request) {
  request.user = caller.name;
  if (!request.bucket ||
      !std::ranges::any_of(request.bucket->info.labels, metadata::is_watch_label))
    return;
  const auto fact = [&](std::string_view key) {
    const std::vector<std::string> values = facts.find(key);
    return values.empty() ? "" : values.front().substr(0, metadata::kEventTextBytesMax);
  };
  request.origin = {fact("aws:useragent"), fact("aws:sourceip"),
                    fmt::format("{:016X}", facts.request())};
}

}  // namespace

AccessFacts http_facts(const HttpRequest& request) {
  AccessFacts facts(request.peer.host, request.secure, request.number);
  if (const auto agent = request.headers.find("user-agent"))
    facts.add("aws:useragent", std::string(*agent));
  if (const auto referer = request.headers.find("referer"))
    facts.add("aws:referer", std::string(*referer));
  return facts;
}

Access::Access(Env& env, Client& client, ObjectStore& objects, std::vector<AccessKey> roots,
               SignOnRules sign_on, std::function<WallTime()> signers_clock)
    : env_(env),
      signers_clock_(std::move(signers_clock)),
      objects_(objects),
      users_(env, client, roots.empty() ? "" : roots.front().secret,
             roots.empty() ? "" : roots.front().id),
      temporary_keys_(env, users_, roots.empty() ? "" : roots.front().secret, std::move(sign_on)),
      failed_logins_(env) {
  CHECK(!roots.empty() || temporary_keys_.rules().issuer.empty(), "the root key seals sessions");
  for (const AccessKey& key : roots)
    roots_.emplace(key.id, Holder{.caller = {.access_key = key.id,
                                             .id = std::string(kRootId),
                                             .name = std::string(kRootId),
                                             .root = true,
                                             .policies = {}},
                                  .secret = key.secret});
}

Task<s3::Result<Access::Holder>> Access::find_key(std::string access_key,
                                                  std::string session_token) {
  const bool temporary = oidc::is_session_token(session_token);
  const auto root = roots_.find(access_key);
  if (root != roots_.end() && !temporary) co_return root->second;
  const Instant asked = env_.now();
  const std::pair name(access_key,
                       temporary ? s3::Digest::of(s3::Algorithm::kSha256, session_token) : "");
  const auto known = keys_.find(name);
  if (known != keys_.end() && known->second.until > asked) {
    const s3::Result<Holder>& holder = known->second.value;
    if (!holder || !temporary || env_.wall_now().seconds() < holder->caller.ends) co_return holder;
  }
  auto read = co_await (temporary ? read_temporary_key(access_key, std::move(session_token))
                                  : read_key(access_key));
  if (!read && read.error().code != ErrorCode::kInvalidAccessKeyId &&
      read.error().code != ErrorCode::kAccessDenied)
    co_return read;
  if (keys_.size() >= kCachedKeysMax) keys_.clear();
  keys_.insert_or_assign(name, KnownKey{read, asked + kKeyCachedFor});
  co_return read;
}

Task<s3::Result<Access::Holder>> Access::read_temporary_key(std::string access_key,
                                                            std::string session_token) {
  if (const auto parent = parent_key_of(session_token)) {
    // Bypass the cache, or a session could outlive the key that issued it by twice the cache's
    // lifetime.
    auto holder = co_await (roots_.contains(*parent) ? find_key(*parent, "") : read_key(*parent));
    co_return open_key_session(std::move(holder), access_key, session_token, env_.wall_now());
  }
  CO_TRY(key, temporary_keys_.open(access_key, session_token));
  if (env_.wall_now().seconds() >= key.ends)
    co_return s3::refuse(ErrorCode::kExpiredToken,
                         "The temporary credentials have expired. Get new ones, or log in again.");
  CO_TRY(caller, co_await temporary_keys_.caller_of(key));
  co_return Holder{std::move(caller), std::move(key.secret), std::move(key.session_name)};
}

Task<s3::Result<Access::Holder>> Access::read_key(std::string access_key) {
  auto key = co_await users_.find_key(access_key);
  if (!key && is_absent(key.error())) co_return unknown_key();
  CO_TRY_VOID(to_s3_error(key));
  const auto user = co_await users_.find_user(key->user);
  if (!user && is_absent(user.error())) co_return unknown_key();
  CO_TRY_VOID(to_s3_error(user));
  if (user->disabled || user->id != key->user_id) co_return unknown_key();
  if (has_expired(key->expires, env_.wall_now().seconds()))
    co_return s3::refuse(ErrorCode::kInvalidAccessKeyId,
                         "The access key has expired. Ask an administrator for a new key.");
  if (key->key.secret.empty()) {
    env_.log().warning("the secret of access key {} was wrapped with another root key", access_key);
    co_return unknown_key();
  }
  CO_TRY(policies, to_s3_error(co_await users_.policies_of(*user)));
  co_return Holder{.caller = {.access_key = access_key,
                              .id = user->id,
                              .name = user->name,
                              .policies = std::move(policies)},
                   .secret = std::move(key->key.secret)};
}

Task<s3::Result<Caller>> Access::log_in(std::string access_key, std::string secret) {
  auto holder = co_await find_key(std::move(access_key), "");
  if (holder && s3::equal_secrets(holder->secret, secret)) {
    note_use(holder->caller, "rest");
    co_return std::move(holder->caller);
  }
  if (!holder && holder.error().code != ErrorCode::kInvalidAccessKeyId)
    co_return std::unexpected(holder.error());
  co_return s3::refuse(ErrorCode::kAccessDenied,
                       "the access key is unknown or has expired, or the secret key is wrong");
}

void Access::note_use(const Caller& caller, std::string_view way) {
  if (caller.anonymous() || caller.root || caller.temporary()) return;
  key_uses_.note(caller.access_key, env_.wall_now().seconds(), way);
}

// A conditional change tells whether the object has an ETag, a size or a time, so it needs the
// right to read.
Task<s3::Result<>> Access::check_compared_etag(Caller& caller, std::string action,
                                               ObjectRequest& request, AccessFacts& facts) {
  const auto is_etag = [](const std::string& value) { return value != "*"; };
  const bool changes = action == "s3:PutObject" || action == "s3:DeleteObject";
  const bool compares = std::ranges::any_of(facts.find("s3:if-match"), is_etag) ||
                        std::ranges::any_of(facts.find(kComparesObjectFact), is_etag);
  if (!changes || !compares) co_return s3::Result<>();
  const auto may_read = co_await check(caller, "s3:GetObject", request, facts);
  const bool missing = !may_read && (may_read.error().code == ErrorCode::kNoSuchKey ||
                                     may_read.error().code == ErrorCode::kNoSuchVersion ||
                                     may_read.error().code == ErrorCode::kMethodNotAllowed);
  co_return missing ? s3::Result<>() : may_read;
}

Task<s3::Result<>> Access::check(Caller caller, std::string action, ObjectRequest& request,
                                 AccessFacts facts) {
  note_origin(caller, facts, request);
  if (caller.root) co_return s3::Result<>();
  CO_TRY_VOID(co_await check_compared_etag(caller, action, request, facts));
  CHECK(request.bucket != nullptr);
  const BucketPointer bucket = request.bucket;  // a lookup may replace the request's pointer
  AccessQuestion question = question_about(caller, action, request, facts, env_.wall_now());
  const AccessVerdict verdict = decide_access(question);
  if (verdict.outcome != AccessVerdict::Outcome::kNeedsObject)
    co_return answer_to(question, verdict);
  CO_TRY(found, co_await objects_.look(request));
  question.set_object(found);
  co_return answer_to(question, decide_access(question));
}

Task<s3::Result<>> Access::check_new(Caller caller, std::string action, ObjectRequest& request,
                                     AccessFacts facts) {
  note_origin(caller, facts, request);
  CO_TRY_VOID(co_await check_compared_etag(caller, action, request, facts));
  CHECK(request.bucket != nullptr);
  AccessQuestion question = question_about(caller, action, request, facts, env_.wall_now());
  question.version = {};
  question.object = AccessQuestion::Object::kNew;
  co_return answer_to(question, decide_access(question));
}

s3::Result<> Access::check_own(const Caller& caller, std::string_view action,
                               std::string_view bucket, const AccessFacts& facts) const {
  const AccessQuestion question{.caller = caller,
                                .facts = facts,
                                .action = action,
                                .bucket_name = bucket,
                                .now = env_.wall_now().seconds()};
  return answer_to(question, decide_access(question));
}

bool Access::lists(const Caller& caller, const Bucket& bucket, const AccessFacts& facts) const {
  if (caller.anonymous()) return false;
  return caller.id == bucket.owner || check_own(caller, "s3:ListBucket", bucket.name, facts);
}

// Objects of the root key and of anonymous callers belong to the bucket's owner.
Task<s3::Result<>> Access::grant_ownership(Caller caller, ObjectRequest& request,
                                           http::Headers headers) {
  const BucketPointer bucket = request.bucket;
  const bool asks = s3::has_acl_headers(headers);
  if (!asks && (caller.id == kRootId || caller.id == bucket->owner)) co_return s3::Result<>();
  const bool gives_all = headers.get("x-amz-acl") == s3::kOwnerFullControl;
  const bool of_bucket = caller.id == kRootId || caller.anonymous() ||
                         (gives_all && bucket->ownership == s3::kOwnerPreferred);
  CO_TRY(asked,
         s3::read_acl_headers(headers, of_bucket ? bucket->owner : caller.id, bucket->owner));
  if (bucket->ownership == s3::kOwnerEnforced) {
    if (!asks || gives_all) co_return s3::Result<>();
    co_return s3::refuse(ErrorCode::kAccessControlListNotSupported,
                         "The bucket does not allow ACLs");
  }
  if (asked.is_public() && bucket->block.block_acls)
    co_return s3::refuse(ErrorCode::kAccessDenied,
                         "Access Denied: the bucket's public access block refuses public ACLs");
  CO_TRY(acl, co_await resolve_grantees(caller, std::move(asked)));
  if (acl != s3::private_acl(bucket->owner))
    set_label(request.granted, metadata::LabelKind::kXattr, metadata::kAclLabel, s3::acl_text(acl));
  co_return s3::Result<>();
}

// An empty `id` matches any user of this name.
Task<s3::Result<bool>> Access::user_exists(std::string name, std::string id) {
  if (s3::is_person_id(id)) co_return true;
  const auto user = co_await users_.find_user(std::move(name));
  if (user) co_return id.empty() || user->id == id;
  if (is_absent(user.error())) co_return false;
  co_return std::unexpected(to_s3_error(user.error()));
}

Task<s3::Result<s3::Acl>> Access::resolve_grantees(Caller caller, s3::Acl acl) {
  std::vector<User> users;
  if (std::ranges::any_of(acl.grants, &s3::Grant::by_mail)) {
    CO_TRY(listed, to_s3_error(co_await users_.list_users()));
    users = std::move(listed);
  }
  std::set<std::string> known{acl.owner, caller.id, std::string(kRootId),
                              std::string(s3::kEverybody), std::string(s3::kEveryUser)};
  for (s3::Grant& grant : acl.grants) {
    if (grant.by_mail) {
      const auto user = std::ranges::find(users, grant.grantee, &User::mail);
      if (user == users.end() || grant.grantee.empty())
        co_return s3::refuse(
            ErrorCode::kUnresolvableGrantByEmailAddress,
            "The email address you provided does not match any account on record.");
      grant = {user->id, grant.permission};
    } else if (known.insert(grant.grantee).second) {
      CO_TRY(exists, co_await user_exists(s3::name_of_id(grant.grantee), grant.grantee));
      if (!exists)
        co_return s3::refuse(ErrorCode::kInvalidArgument, "Invalid id: there is no user {}",
                             grant.grantee);
    }
  }
  co_return acl;
}

Task<s3::Result<>> Access::check_principals(s3::Policy policy) {
  std::set<std::string> known;
  for (const s3::NamedPrincipal& principal : policy.principals()) {
    const std::string& spelled = principal.id.empty() ? principal.name : principal.id;
    if (!known.insert(principal.name + ' ' + principal.id).second) continue;
    CO_TRY(exists, co_await user_exists(principal.name, principal.id));
    if (!exists)
      co_return s3::refuse(ErrorCode::kMalformedPolicy,
                           "{}: invalid principal: there is no user {}", principal.place, spelled);
  }
  co_return s3::Result<>();
}

}  // namespace dogfs::nodes
