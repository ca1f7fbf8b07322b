#pragma once
// AccessFacts: what is known of a request and of who sent it, in the words of policies: the keys of
// their conditions. A plain object that lives while policies are judged; what it was given outlives
// it.

#include "core/s3/policy.h"
#include "nodes/gateway/auth/access.h"

namespace dogfs::nodes {

class AccessFacts {
 public:
  // `file`: the object as it is, or null.
  AccessFacts(const Caller& caller, const AccessQuestion& asked, const metadata::Attributes* file,
              WallTime now);
  AccessFacts(const AccessFacts&) = delete;
  AccessFacts& operator=(const AccessFacts&) = delete;

  const s3::PolicyQuestion& question() const { return question_; }

 private:
  using Values = std::vector<std::string>;
  Values find(std::string_view key) const;
  Values of_caller(std::string_view key) const;
  Values of_request(std::string_view key) const;
  Values of_tags(std::string_view key) const;

  const Caller& caller_;
  const AccessQuestion& asked_;
  const metadata::Attributes* file_;
  const WallTime now_;
  s3::PolicyQuestion question_;
};

}  // namespace dogfs::nodes
