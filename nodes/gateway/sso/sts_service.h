#pragma once
// StsService: temporary credentials by Amazon's Security Token Service, at GET and POST / of the
// gateway. Owned by the gateway; any number of requests at a time.

#include <string>

#include "nodes/gateway/auth/access.h"
#include "nodes/gateway/sso/identity_provider.h"
#include "nodes/gateway/sso/sts_request.h"

namespace dogfs::nodes {

class StsService {
 public:
  // The arguments must outlive the service.
  StsService(Env& env, Access& access, IdentityProvider& provider)
      : env_(env), access_(access), provider_(provider) {}

  static bool serves(const HttpRequest& request);
  Task<> serve(HttpExchange& exchange);

 private:
  // These give the XML of the answer.
  Task<StsResult<std::string>> handle(HttpExchange& exchange);
  Task<StsResult<std::string>> exchange_token(HttpExchange& exchange, StsRequest request);
  StsResult<std::string> begin_key_session(const HttpExchange& exchange,
                                           const Access::Holder& parent, const StsRequest& request);

  Task<StsResult<Access::Holder>> find_signer(HttpExchange& exchange, std::string body,
                                              std::string session_token);

  Env& env_;
  Access& access_;
  IdentityProvider& provider_;
};

}  // namespace dogfs::nodes
