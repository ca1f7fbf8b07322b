#pragma once
// InternalCall: a call to S3 that no client sent. The REST API, imports and lifecycles use one to
// place, version and remove objects just as S3 requests do. It has no headers, and nobody hears
// its answer. Lives as long as that work.

#include "nodes/gateway/s3/s3_call.h"

namespace dogfs::nodes {

class InternalCall final : private HttpExchange {
 public:
  // `cause`: the request that it is done for, whose id and memory it uses.
  InternalCall(Env& env, Client& client, std::string bucket, std::string key,
               const HttpRequest& cause = {})
      : call{.env = env,
             .client = client,
             .exchange = *this,
             .bucket = std::move(bucket),
             .key = std::move(key)},
        request_{.number = cause.number, .memory = cause.memory} {}
  InternalCall(const InternalCall&) = delete;
  InternalCall& operator=(const InternalCall&) = delete;

  S3Call call;

 private:
  const HttpRequest& request() const override { return request_; }
  bool answered() const override { return true; }
  Task<Result<Buffer>> read(size_t) override { co_return Buffer(); }
  Task<Result<void>> write(Buffer) override { co_return Result<void>(); }
  Task<Result<void>> answer(HttpResponse, std::string) override { co_return Result<void>(); }
  Task<Result<void>> begin(HttpResponse, uint64_t) override { co_return Result<void>(); }

  HttpRequest request_;
};

// What S3 refused, as the rest of DogFS says it.
Error from_s3(const s3::Error& error);
template <class T>
Result<T> from_s3(s3::Result<T> result) {
  if (!result) return fail(from_s3(result.error()));
  if constexpr (std::is_void_v<T>)
    return {};
  else
    return *std::move(result);
}

}  // namespace dogfs::nodes
