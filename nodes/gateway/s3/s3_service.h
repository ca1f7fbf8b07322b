#pragma once
// S3Service: the S3 API of a gateway. It parses a request, verifies its signature, finds its row in
// the table of operations, and runs the row's handler. Owned by the gateway; any number of requests
// at a time.

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "nodes/gateway/auth/access.h"
#include "nodes/gateway/http/http_exchange.h"
#include "nodes/gateway/objects/object_store.h"

namespace dogfs::nodes {

namespace s3api {
struct S3Call;
}

struct S3Options {
  std::vector<AccessKey> keys;  // the root keys
  std::string region = "us-east-1";
  // The domains for virtual-hosted addressing, as in "photos.s3.example.org".
  std::vector<std::string> domains;
  // Further host names of the gateway. A request to BUCKET.NAME gets an error for these names.
  std::vector<std::string> own_names = {};
};

class S3Service {
 public:
  // The four references must outlive the service.
  S3Service(Env& env, Client& client, ObjectStore& objects, Access& access, S3Options options);

  Task<> serve(HttpExchange& exchange);

 private:
  Task<s3::Result<>> handle(s3api::S3Call& call);
  s3::Result<> parse(s3api::S3Call& call) const;
  Task<s3::Result<>> authenticate(s3api::S3Call& call);

  Env& env_;
  Client& client_;
  ObjectStore& objects_;
  Access& access_;
  const S3Options options_;
  std::map<std::pair<std::string, std::string>, std::string> signing_keys_;  // by secret and scope
};

}  // namespace dogfs::nodes
