#pragma once
// S3Client: asks a server of the S3 API, this project's or another's. Requests are signed, and sent
// one after another on a connection that is kept. Owned by who asks; one request at a time.

#include <memory>
#include <string>

#include "core/base/buffer.h"
#include "core/env/env.h"
#include "core/env/network.h"
#include "core/http/headers.h"
#include "core/http/percent.h"
#include "nodes/gateway/auth/users.h"

namespace dogfs::nodes {

struct S3Endpoint {
  Address address;
  AccessKey key;
  std::string region = "us-east-1";
  std::function<Stream(Stream)> secure = {};  // puts TLS on a connection; empty: plain HTTP
};

struct S3Request {
  std::string method = "GET";
  std::string path;  // "/bucket/key", not encoded
  http::Query query = {};
  http::Headers headers = {};
  Buffer body = {};
};

struct S3Answer {
  int status = 0;
  http::Headers headers;
  std::string body;
  bool good() const { return status >= 200 && status < 300; }
};

// All of a request before its body, signed. `payload`: as of x-amz-content-sha256.
std::string signed_head(const S3Endpoint& endpoint, S3Request request, std::string payload,
                        int64_t now);

class S3Client {
 public:
  // An answer may have `answer_max` bytes.
  S3Client(Env& env, S3Endpoint endpoint, Duration limit, uint64_t answer_max);
  ~S3Client();

  // Whatever the server answers. kUnavailable: nothing was sent; kUnknown: no answer came, and what
  // was asked for may have been done.
  Task<Result<S3Answer>> ask(S3Request request);

 private:
  struct Connection;
  Task<Result<void>> connect();
  Task<Result<S3Answer>> exchange(std::string head, Buffer body, bool bodiless);

  Env& env_;
  const S3Endpoint endpoint_;
  const Duration limit_;
  const uint64_t answer_max_;
  std::unique_ptr<Connection> connection_;
};

}  // namespace dogfs::nodes
