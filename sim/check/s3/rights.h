#pragma once
// The model of authorization, according to the user guide of Amazon S3, "How Amazon S3 authorizes a
// request" and "Mapping of ACL permissions and access policy permissions". As the manual of DogFS
// says, the root key may do everything, and a policy's Allow holds whoever owns the object. Pure.

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "sim/check/s3/bucket_state.h"

namespace dogfs::sim::model {

enum class RightsVerdict : uint8_t {
  kNo,
  kUnspecified,  // Amazon's documentation allows both answers
  kYes,
};

struct RightsQuestion {
  Requester who = Requester::kRoot;
  std::string_view action;
  std::string_view key = {};          // empty if the action is on the bucket itself
  const Version* object = nullptr;    // the existing object, or an upload's future object
  std::string_view request_tag = {};  // empty if the request has no tag
  std::optional<std::string_view> list_prefix = {};
  bool of_new_object = false;
  std::map<ConditionKey, std::vector<std::string>> facts = {};  // of further condition keys
};

// kNo: a statement denies. kYes: one allows. kUnspecified: none applies.
RightsVerdict ruling_of(const Policy& policy, const RightsQuestion& question);

RightsVerdict right_to(const AccountFacts& site, const BucketState& bucket,
                       const RightsQuestion& question);

}  // namespace dogfs::sim::model
