#pragma once
// RestService: the REST API under /api/v1, which the console uses and programs may. It finds out
// who asks, calls the handler, and tells errors in JSON, with the texts that the command line has.
// Stateless: any gateway with the same keys serves the next request.

#include <string>
#include <vector>

#include "nodes/gateway/rest/rest_call.h"
#include "nodes/gateway/s3/s3_service.h"

namespace dogfs::nodes {

class RestService {
 public:
  // All but the options outlive it.
  RestService(Env& env, Client& client, GroupAdmin& admin, Access& access,
              const Monitoring& monitoring, const S3Options& options);

  static bool serves(std::string_view path);
  Task<> serve(HttpExchange& exchange);

 private:
  Task<Result<void>> handle(HttpExchange& exchange);
  Task<Result<void>> log_in(RestCall& call);
  Task<Result<void>> log_out(RestCall& call);
  Task<Result<void>> authenticate(RestCall& call);
  Task<Result<void>> check_token(RestCall& call, std::string token);
  Task<Result<void>> check_signature(RestCall& call);
  std::string cookie_of(const RestCall& call) const;
  http::Headers cookie_headers(const RestCall& call, std::string_view token, int64_t seconds) const;
  int64_t now() const;

  Env& env_;
  Client& client_;
  GroupAdmin& admin_;
  Access& access_;
  const Monitoring& monitoring_;
  const std::string region_;
  const std::string cookie_;
};

}  // namespace dogfs::nodes
