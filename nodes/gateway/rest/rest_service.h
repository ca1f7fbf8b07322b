#pragma once
// RestService: the REST API under /api/v1, for the console and for programs. It finds the route and
// the caller, calls the handler, and answers errors in JSON, with the texts of the command line.
// It keeps no sessions: any gateway with the same keys can serve the next request.

#include <string>
#include <vector>

#include "nodes/gateway/rest/rest_call.h"

namespace dogfs::nodes {

struct RestOptions {
  std::string region;
  std::vector<AccessKey> keys;  // the root keys
};

class RestService {
 public:
  // All arguments but `options` must outlive the service.
  RestService(Env& env, Client& client, GroupAdmin& admin, ObjectStore& objects, Access& access,
              IdentityProvider& provider, GatewayRecords& records, const RestOptions& options);

  static bool serves(std::string_view path);
  Task<> serve(HttpExchange& exchange);

 private:
  Env& env_;
  Client& client_;
  GroupAdmin& admin_;
  ObjectStore& objects_;
  Access& access_;
  IdentityProvider& provider_;
  GatewayRecords& records_;
  const std::string region_;
  const std::string cookie_name_;
};

}  // namespace dogfs::nodes
