// The requests that S3Client signs.
#include "nodes/gateway/import/s3_client.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

TEST_CASE("the signed host has no port if that is the default of its scheme") {
  S3Endpoint endpoint;
  const auto head_at = [&](uint16_t port) {
    endpoint.address = {"store", port};
    return signed_head(endpoint, {.path = "/bucket"}, "UNSIGNED-PAYLOAD", 0);
  };
  CHECK(head_at(80).contains("host: store\r\n"));
  CHECK(head_at(443).contains("host: store:443\r\n"));
  endpoint.secure = [](Stream stream) { return stream; };
  CHECK(head_at(443).contains("host: store\r\n"));
  CHECK(head_at(8443).contains("host: store:8443\r\n"));
}

}  // namespace
}  // namespace dogfs::nodes
