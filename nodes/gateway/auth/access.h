#pragma once
// Access: who may do what through the gateway. It knows the root key, the users that the cluster
// keeps (users.h), and what buckets and objects say of themselves; what it read counts for a
// second. Every door asks it: S3, the REST API, the console. Owned by the S3Service; any number of
// calls at a time.
//
// The root key may do everything. Others may do what a policy of theirs, the policy of the bucket
// or an ACL allows and no policy denies; and all with what they own.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/http/percent.h"
#include "core/s3/acl.h"
#include "core/s3/lifecycle.h"
#include "core/s3/policy.h"
#include "nodes/gateway/auth/users.h"
#include "nodes/gateway/http/http_exchange.h"

namespace dogfs::nodes {

// Who signed a request or logged in.
struct Caller {
  std::string access_key;
  std::string id;  // that owners and grants are told by; empty: nobody said who asks
  std::string name;
  bool root = false;
  std::vector<s3::Policy> policies;
  bool anonymous() const { return id.empty(); }
};

inline constexpr std::string_view kRootId = "root";

// What a bucket says of who may use it.
struct BucketAccess {
  std::string owner;
  s3::Acl acl;
  std::optional<s3::Policy> policy;
  s3::PublicAccessBlock block;
  std::string ownership;     // as of s3::is_ownership(), or empty
  bool object_acls = false;  // some object in it has one; else all are the owner's alone
  bool versioned = false;    // now or earlier
  std::shared_ptr<const s3::Lifecycle> lifecycle = {};
};

// What is asked. `request` tells conditions of policies more; without one they know only the
// caller.
struct AccessQuestion {
  std::string action;                    // "s3:GetObject"; of other doors "admin:SetQuota"
  std::string bucket;                    // may be empty
  std::string key;                       // likewise
  const HttpRequest* request = nullptr;  // outlives the call
  http::Query query = {};
  // Finds the object that is meant, when it is not the latest of the key.
  std::function<Task<s3::Result<metadata::Attributes>>()> find = {};
};

class Access {
 public:
  // `roots`: each may do everything. Secrets of users are wrapped with the first.
  Access(Env& env, Client& client, std::vector<AccessKey> roots);

  struct Holder {
    Caller caller;
    std::string secret;
  };
  // Who has an access key. kInvalidAccessKeyId.
  Task<s3::Result<Holder>> find_key(std::string access_key);
  // The same for who brings the secret, as at a log-in. kInvalidAccessKeyId, kAccessDenied.
  Task<s3::Result<Caller>> log_in(std::string access_key, std::string secret);

  // kAccessDenied; kNoSuchBucket; kNoSuchKey for who may know that.
  Task<s3::Result<>> may(Caller caller, std::string action, std::string bucket, std::string key);
  Task<s3::Result<>> check(Caller& caller, AccessQuestion question);

  // The policies of the caller allow it, whatever others say.
  bool allowed_by_own_policies(const Caller& caller, const AccessQuestion& question) const;

  // kNoSuchBucket.
  Task<s3::Result<BucketAccess>> bucket(std::string name);
  // The bucket was changed here.
  void forget_bucket(const std::string& name);

  Users& users() { return users_; }

 private:
  template <class Value>
  struct Known {
    Value value;
    Instant until;
  };
  Task<s3::Result<Holder>> read_key(std::string access_key);
  Task<s3::Result<>> check_object(Caller& caller, AccessQuestion& question, BucketAccess& bucket);
  Task<s3::Result<>> check_missing(Caller& caller, AccessQuestion& question, s3::Error why);
  Task<s3::Result<metadata::Attributes>> find_file(AccessQuestion& question);

  Env& env_;
  Client& client_;
  Users users_;
  std::map<std::string, Holder> roots_;
  std::map<std::string, Known<s3::Result<Holder>>> keys_;
  std::map<std::string, Known<BucketAccess>> buckets_;
  uint64_t bucket_changes_ = 0;
};

// Labels of buckets and, the first, of objects. An object without belongs to the bucket's owner,
// and a bucket to the root key.
inline constexpr std::string_view kAclLabel = "s3.acl";
inline constexpr std::string_view kPolicyLabel = "s3.policy";
inline constexpr std::string_view kPublicAccessLabel = "s3.public-access-block";
inline constexpr std::string_view kOwnershipLabel = "s3.ownership";
inline constexpr std::string_view kObjectAclsLabel = "s3.object-acls";

BucketAccess bucket_access_of(const std::string& name, const metadata::Attributes& attributes);
s3::Acl object_acl_of(const metadata::Attributes& attributes, const BucketAccess& bucket);

}  // namespace dogfs::nodes
