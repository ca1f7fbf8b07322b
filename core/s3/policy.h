#pragma once
// Policy: who may do what, in the policy language of S3 (that of AWS IAM): read once, judged for
// each request. One of a bucket says for whom it is; one of a user or a group is theirs. A cheap
// value; pure: the caller brings what is known of the request. Described in the user guide of AWS
// IAM, "IAM JSON policy element reference".
//
//   {"Version": "2012-10-17",
//    "Statement": [{"Effect": "Allow", "Principal": {"AWS": "arn:aws:iam:::user/alice"},
//                   "Action": "s3:GetObject", "Resource": "arn:aws:s3:::photos/*"}]}

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/s3/error.h"
#include "core/s3/policy_pattern.h"

namespace dogfs::s3 {

inline constexpr size_t kPolicyBytesMax = 20 << 10;  // as S3 has it

struct PolicyQuestion {
  std::string action;    // "s3:GetObject"
  std::string resource;  // "arn:aws:s3:::photos/dog.jpg"
  std::string user;      // its name; empty: nobody said who asks
  std::string user_id;   // that grants and owners are told by
  PolicyFacts facts;
};

enum class Judgement : uint8_t { kSilent, kAllowed, kDenied };

struct PolicyStatement;

class Policy {
 public:
  // Refuses (kMalformedPolicy) what is not understood, all of it: a statement left out could be one
  // that denies.
  static Result<Policy> of_user(std::string_view json);
  static Result<Policy> of_bucket(std::string_view json, std::string_view bucket);

  // What denies wins over what allows.
  Judgement judge(const PolicyQuestion& question) const;
  // It allows something to everybody.
  bool is_public() const;
  // A condition asks for a key that begins so.
  bool asks_for(std::string_view key) const;

 private:
  using Statements = std::vector<PolicyStatement>;
  explicit Policy(std::shared_ptr<const Statements> statements)
      : statements_(std::move(statements)) {}

  std::shared_ptr<const Statements> statements_;
};

}  // namespace dogfs::s3
