#pragma once
// NativeCommands: performs the S3 model's requests as calls of nodes::Client, the way `dogfs put`,
// `cp`, `mv` and `rm` make them. Owned by an ObjectClient; one request at a time.

#include <memory>
#include <string>

#include "nodes/client/appender.h"
#include "nodes/client/client.h"
#include "sim/check/s3/request.h"

namespace dogfs::sim {

class ErrorJudge;

class NativeCommands {
 public:
  NativeCommands(nodes::Client& client, ErrorJudge* errors) : client_(client), errors_(errors) {}

  // Fails only with kUnavailable, which guarantees that nothing changed. `history` is that of
  // the bucket, and outlives the call.
  Task<Result<model::Answer>> perform(std::string bucket, model::Request request, Buffer bytes,
                                      const model::BucketHistory* history);

 private:
  Task<Result<void>> call(std::string root, model::Request request, Buffer bytes,
                          model::Answer& answer);
  Task<Result<void>> list_trash(std::string root, model::Answer& answer);

  nodes::Client& client_;
  ErrorJudge* const errors_;                   // may be null
  std::unique_ptr<nodes::Appender> appender_;  // the most recently opened appender
};

}  // namespace dogfs::sim
