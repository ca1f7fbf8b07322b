#pragma once
// StsService: AssumeRoleWithWebIdentity and GetCallerIdentity of Amazon's Security Token Service,
// at POST / of the gateway. Owned by the gateway; any number of requests at a time.

#include <string>

#include "nodes/gateway/auth/access.h"
#include "nodes/gateway/sso/identity_provider.h"
#include "nodes/gateway/sso/sts_request.h"

namespace dogfs::nodes {

class StsService {
 public:
  // All three outlive it.
  StsService(Env& env, Access& access, IdentityProvider& provider)
      : env_(env), access_(access), provider_(provider) {}

  static bool serves(const HttpRequest& request);
  Task<> serve(HttpExchange& exchange);

 private:
  // These give the XML of the answer.
  Task<StsResult<std::string>> handle(HttpExchange& exchange);
  Task<StsResult<std::string>> assume_role(HttpExchange& exchange, StsRequest request);
  Task<StsResult<std::string>> identify_caller(HttpExchange& exchange, std::string body);

  Env& env_;
  Access& access_;
  IdentityProvider& provider_;
};

}  // namespace dogfs::nodes
