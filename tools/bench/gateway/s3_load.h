#pragma once
// S3Connection: a blocking connection to any server of S3, for benchmarks. It signs headers and
// not bodies, and compares what it reads without keeping it, so that the server is what is
// measured. Owned and used by one thread.

#include <memory>

#include "nodes/gateway/import/s3_client.h"

namespace dogfs::tool {

class S3Connection {
 public:
  enum class Compare : uint8_t { kHeadsOfPages, kAllBytes };
  explicit S3Connection(nodes::S3Endpoint endpoint, Compare compare = Compare::kHeadsOfPages);
  ~S3Connection();

  // Sends the request, and retries a few times if the server resets or closes the connection. If
  // `expected` is given, the response body is compared with it and discarded; kCorrupt if they
  // differ.
  Result<nodes::S3Answer> ask(const nodes::S3Request& request,
                              std::optional<std::string_view> expected = {});
  // How often a request was sent again after a reset or closed connection.
  uint64_t resets() const { return resets_; }

 private:
  struct State;
  const std::unique_ptr<State> state_;
  uint64_t resets_ = 0;
};

}  // namespace dogfs::tool
