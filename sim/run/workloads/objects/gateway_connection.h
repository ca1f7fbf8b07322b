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
  // `patience` is the timeout for a whole request and its response.
  GatewayConnection(Env& env, Address gateway, Duration patience = 30s)
      : env_(env), gateway_(std::move(gateway)), patience_(patience) {}

  // Waits for `pause` in the middle of the request body or, without one, before the response body.
  // Returns kUnavailable if nothing was sent, and kUnknown if no complete response arrived.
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
