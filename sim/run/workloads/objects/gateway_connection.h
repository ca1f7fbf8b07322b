#pragma once
// GatewayConnection: HTTP requests to one gateway, one after another, on a connection that is kept.
// Unlike nodes::S3Client it changes its key with each request, sends none for an anonymous caller,
// and can be slow. Owned by a client.

#include <optional>
#include <string>

#include "nodes/gateway/import/s3_client.h"

namespace dogfs::sim {

class GatewayConnection {
 public:
  // `patience` is for a whole request with its answer.
  GatewayConnection(Env& env, Address gateway, Duration patience = 30s)
      : env_(env), gateway_(std::move(gateway)), patience_(patience) {}

  // With a `pause`, it rests in the middle of the request's body, or else before the answer's.
  // kUnavailable: nothing was sent; kUnknown: no whole answer came.
  Task<Result<nodes::S3Answer>> ask(nodes::S3Request request, std::optional<nodes::AccessKey> key,
                                    Duration pause);

 private:
  Task<Result<nodes::S3Answer>> exchange(std::string head, nodes::S3Request request,
                                         Duration pause);
  Task<Result<void>> send(Buffer bytes);
  Task<Result<void>> receive(size_t wanted);

  Env& env_;
  const Address gateway_;
  const Duration patience_;
  std::optional<Stream> stream_;
  std::string received_;
};

}  // namespace dogfs::sim
