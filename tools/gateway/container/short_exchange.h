#pragma once
// One HTTP request on a connection of its own. It is sent as HTTP/1.0, so the answer is not chunked
// and ends with the connection. Time and size are bounded.

#include <string>

#include "core/base/error.h"
#include "core/env/env.h"
#include "net/tls/tls_context.h"

namespace dogfs::tool {

struct ShortRequest {
  Address server;
  std::string method;
  std::string target;
  std::string headers;  // each ends with CR LF
  std::string body;
};

struct ShortAnswer {
  unsigned status = 0;
  std::string body;
};

// Sends the request, with TLS unless `tls` is null. Returns any HTTP response, or kUnavailable.
Task<Result<ShortAnswer>> exchange_once(Env& env, net::TlsClient* tls, ShortRequest request);

// Whether a process takes connections at this address.
Task<bool> accepts_connections(Env& env, Address address);

}  // namespace dogfs::tool
