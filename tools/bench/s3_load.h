#pragma once
// S3Connection: a blocking connection to any server of S3, for benchmarks. It signs headers and
// not bodies, and compares what it reads without keeping it, so that the server is what is
// measured. Owned and used by one thread.

#include <memory>

#include "nodes/gateway/import/s3_client.h"

namespace dogfs::tool {

class S3Connection {
 public:
  explicit S3Connection(nodes::S3Endpoint endpoint);
  ~S3Connection();

  // The answer comes without its body. kCorrupt: that is not `expected`, if there is such a thing.
  Result<nodes::S3Answer> ask(const nodes::S3Request& request,
                              std::optional<std::string_view> expected = {});

 private:
  struct State;
  const std::unique_ptr<State> state_;
};

}  // namespace dogfs::tool
