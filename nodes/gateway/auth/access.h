#pragma once
// Access: decides who may do what through the gateway. S3, forms, REST and the console all ask it,
// with the same facts. It knows the root key and the cluster's users (users.h), and caches users
// for a second. Owned by the gateway; any number of calls at a time.
//
// This class does the lookups for the rules in nodes/access/decision.h. A failed lookup denies.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/env/env.h"
#include "core/s3/policy/policy.h"
#include "nodes/access/access_facts.h"
#include "nodes/access/caller.h"
#include "nodes/gateway/auth/failed_logins.h"
#include "nodes/gateway/auth/temporary_keys.h"
#include "nodes/gateway/auth/users.h"
#include "nodes/gateway/http/http_exchange.h"
#include "nodes/gateway/objects/object_store.h"
#include "nodes/transport/keys/key_uses.h"

namespace dogfs::nodes {

// A fact that no policy sees: the value that a condition besides If-Match compares with the object.
// Policies see If-None-Match only as "*".
inline constexpr std::string_view kComparesObjectFact = "dogfs:compares-object";

// The condition keys that every HTTP request has.
AccessFacts http_facts(const HttpRequest& request);

class Access {
 public:
  // `roots` are the root keys, which may do everything. The first one encrypts the users' secrets.
  Access(Env& env, Client& client, ObjectStore& objects, std::vector<AccessKey> roots,
         SignOnRules sign_on, std::function<WallTime()> signers_clock = {});

  // The time against which the dates of signatures are checked (GatewayOptions::signers_clock).
  WallTime signature_clock_now() const {
    return signers_clock_ ? signers_clock_() : env_.wall_now();
  }

  struct Holder {
    Caller caller;
    std::string secret;
    std::string session_name = {};  // set for a temporary key
  };
  // The holder of an access key, which is temporary if it comes with one of our session tokens.
  // kInvalidAccessKeyId; for a temporary key kInvalidToken, kExpiredToken, kAccessDenied.
  Task<s3::Result<Holder>> find_key(std::string access_key, std::string session_token);
  // Logs in with the secret of a long-term access key. kAccessDenied, for a wrong id or secret.
  Task<s3::Result<Caller>> log_in(std::string access_key, std::string secret);

  // Within ObjectRequest::admit: whether the caller may do `action` ("s3:GetObject") with the
  // request's bucket, key and version. When the request names a version, the action for versions
  // counts, if S3 has one. kAccessDenied; kNoSuchKey only for a caller who may list the bucket.
  // The request outlives the call, here and below.
  Task<s3::Result<>> check(Caller caller, std::string action, ObjectRequest& request,
                           AccessFacts facts);
  // Like check(), for an action on the object that the request is about to make, such as
  // s3:PutObjectTagging with a put. An existing object does not affect the decision.
  Task<s3::Result<>> check_new(Caller caller, std::string action, ObjectRequest& request,
                               AccessFacts facts);
  // Within ObjectRequest::admit of a request that makes an object or an upload: adds its owner and
  // the ACL that `headers` ask for to `request.granted`. kAccessControlListNotSupported,
  // kAccessDenied, kInvalidArgument.
  Task<s3::Result<>> grant_ownership(Caller caller, ObjectRequest& request,
                                     http::Headers headers = {});
  // For actions that only the caller's own policies decide: s3:CreateBucket and the actions of its
  // headers, s3:ListAllMyBuckets, and admin:*. kAccessDenied.
  s3::Result<> check_own(const Caller& caller, std::string_view action, std::string_view bucket,
                         const AccessFacts& facts) const;
  // Whether a list of buckets shows this bucket to the caller.
  bool lists(const Caller& caller, const Bucket& bucket, const AccessFacts& facts) const;
  // An ACL with ids in place of mail addresses. kInvalidArgument: there is no such user;
  // kUnresolvableGrantByEmailAddress.
  Task<s3::Result<s3::Acl>> resolve_grantees(Caller caller, s3::Acl acl);
  // For a bucket policy that is about to be stored. kMalformedPolicy: it names a user who does not
  // exist.
  Task<s3::Result<>> check_principals(s3::Policy policy);

  // Records a use of the caller's access key, after authentication. `way`: as in KeyUses::Use.
  void note_use(const Caller& caller, std::string_view way);

  KeyUses& key_uses() { return key_uses_; }
  Users& users() { return users_; }
  TemporaryKeys& temporary_keys() { return temporary_keys_; }
  FailedLogins& failed_logins() { return failed_logins_; }

 private:
  struct KnownKey {
    s3::Result<Holder> value;
    Instant until;
  };
  Task<s3::Result<>> check_compared_etag(Caller& caller, std::string action, ObjectRequest& request,
                                         AccessFacts& facts);
  Task<s3::Result<Holder>> read_key(std::string access_key);
  Task<s3::Result<Holder>> read_temporary_key(std::string access_key, std::string session_token);
  Task<s3::Result<bool>> user_exists(std::string name, std::string id);

  Env& env_;
  const std::function<WallTime()> signers_clock_;
  ObjectStore& objects_;
  Users users_;
  TemporaryKeys temporary_keys_;
  FailedLogins failed_logins_;
  std::map<std::string, Holder> roots_;
  std::map<std::pair<std::string, std::string>, KnownKey>
      keys_;  // by access key, and the digest of a session token
  KeyUses key_uses_;
};

}  // namespace dogfs::nodes
