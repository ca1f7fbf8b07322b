#pragma once
// S3Service: the S3 API over a client of the cluster. It checks who asks and whether that one may,
// finds the operation, and tells errors as S3 does. Any number of gateways serve the same cluster.

#include <string>
#include <vector>

#include "nodes/gateway/auth/access.h"
#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes {

struct S3Options {
  std::vector<AccessKey> keys;  // that may do everything
  std::string region = "us-east-1";
  // Hosts under which a bucket's name may stand first: "photos.s3.example.org".
  std::vector<std::string> domains;
};

class S3Service {
 public:
  // Both outlive it.
  S3Service(Env& env, Client& client, S3Options options);

  Task<> serve(HttpExchange& exchange);

  // For the other doors of the gateway.
  Access& access() { return access_; }

 private:
  Task<s3::Result<>> handle(HttpExchange& exchange);
  s3::Result<> find_target(S3Call& call) const;
  Task<s3::Result<>> authenticate(S3Call& call);
  Task<s3::Result<>> authorize(S3Call& call);

  Env& env_;
  Client& client_;
  const S3Options options_;
  Access access_;
  std::map<std::pair<std::string, std::string>, std::string> signing_keys_;  // by secret and scope
};

}  // namespace dogfs::nodes
