#pragma once
// Policy: an access policy in the language of AWS IAM, read once and evaluated for each request. A
// bucket policy names its principals; the policy of a user or a group applies to its holders. A
// cheap value; pure: the caller brings the facts of the request. Evaluation takes at most
// kPolicyStepsMax steps. See the user guide of AWS IAM, "IAM JSON policy element reference".
//
//   {"Version": "2012-10-17",
//    "Statement": [{"Effect": "Allow", "Principal": {"AWS": "arn:aws:iam:::user/alice"},
//                   "Action": "s3:GetObject", "Resource": "arn:aws:s3:::photos/*"}]}

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/s3/error.h"
#include "core/s3/policy/policy_pattern.h"

namespace dogfs::s3 {

inline constexpr size_t kPolicyBytesMax = 20 << 10;  // as in S3
inline constexpr std::string_view kResourcePrefix = "arn:aws:s3:::";

struct PolicyInput {
  std::string action;    // such as "s3:GetObject"
  std::string resource;  // such as "arn:aws:s3:::photos/dog.jpg"
  std::string user;      // the caller's name; empty: anonymous
  std::string user_id;   // the caller's unique id, as ACLs name it
  PolicyFacts facts;
  // If set, it is told how many bytes of `resource` were matched (PolicyEvaluation::note_read).
  std::function<void(size_t bytes)> resource_read = {};
};

enum class PolicyDecision : uint8_t { kSilent, kAllowed, kDenied };

// A decision, and the statement that it comes from.
struct PolicyRuling {
  PolicyDecision decision = PolicyDecision::kSilent;
  size_t statement = 0;  // the deciding statement, from 1; 0: none, or an unreadable policy
  std::string sid = {};
  bool in_doubt = false;  // denied because a Deny statement could not be evaluated
};

// A user whom a bucket policy names.
struct NamedPrincipal {
  std::string place;  // where in the policy, such as "Statement 2, Principal"
  std::string name;
  std::string id;  // the user's id; empty if the policy gives only a name
};

struct PolicyDocument;

class Policy {
 public:
  // Parses a new policy strictly. Fails with kMalformedPolicy, naming the place in the document, if
  // any part cannot be enforced.
  static Result<Policy> parse_user_policy(std::string_view json);
  static Result<Policy> parse_bucket_policy(std::string_view json, std::string_view bucket);
  // Leniently parses a policy stored by an earlier release or before its bucket was renamed. A part
  // that cannot be enforced matches every request in a Deny, and none in an Allow. An unreadable
  // document denies everything.
  static Policy load_user_policy(std::string_view json, std::string name);
  static Policy load_bucket_policy(std::string_view json, std::string bucket);

  // The name of a stored policy, or of its bucket.
  const std::string& name() const;
  // Why this stored policy would be refused if it were submitted now; empty if it is valid.
  const std::string& flaw() const;
  const std::vector<NamedPrincipal>& principals() const;

  // Evaluates the policy for a request. A Deny wins over an Allow.
  PolicyRuling rule(const PolicyInput& question) const;
  PolicyDecision decision_for(const PolicyInput& question) const { return rule(question).decision; }
  // Whether the ruling may depend on the tags of the existing object.
  bool needs_object_tags(const PolicyInput& question) const;
  // Whether the policy is public, as defined in S3's user guide, "The meaning of public".
  bool is_public() const;

 private:
  explicit Policy(PolicyDocument document);

  std::shared_ptr<const PolicyDocument> document_;
};

}  // namespace dogfs::s3
