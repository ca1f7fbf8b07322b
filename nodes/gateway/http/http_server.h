#pragma once
// HttpServer: HTTP/1.1 (RFC 9112) for any handler, on real or simulated streams. It bounds headers
// and waits, and shares memory and connections out by user, so that slow or numerous clients do not
// delay others. Owned by the gateway; one thread.

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include "core/base/limits.h"
#include "core/env/env.h"
#include "core/env/nursery.h"
#include "core/rpc/waits.h"
#include "nodes/gateway/http/http_exchange.h"
#include "nodes/gateway/http/trusted_proxies.h"

namespace dogfs::nodes {

struct HttpBounds {
  size_t connections = 1000;
  size_t header_bytes = 16 * limits::kKiB;  // S3 allows 8 KiB; presigned URLs are longer
  Duration idle = waits::kHttpSilence;      // idle timeout between two requests
  Duration header = waits::kHttpHead;       // from a request's first byte to the end of its headers
  Duration pause = waits::kHttpSilence;     // timeout between bytes of a request's body
  uint64_t body_rate = limits::kKiB;        // least average bytes a second, from the first pause on
  uint64_t memory = 144 * limits::kMiB;     // shared by all requests (memory_budget.h)
};

struct HttpTotals {
  uint64_t received_bytes = 0;  // bytes of request bodies
  uint64_t sent_bytes = 0;
  uint64_t evicted = 0;  // connections closed for lack of memory or connection slots
};

// A server's totals, and its load at one moment.
struct HttpStats {
  HttpTotals totals;
  uint64_t connections = 0;
  uint64_t reserved_bytes = 0;
  uint64_t queued_requests = 0;
};

class HttpConnection;

class HttpServer {
 public:
  // If the handler sends no response, the server sends 500. It may leave the body unread.
  using Handler = std::function<Task<>(HttpExchange& exchange)>;
  // Puts TLS on a connection.
  using Secure = std::function<Stream(Stream)>;

  HttpServer(Env& env, HttpBounds bounds, Handler handler, Secure secure = {},
             TrustedProxies proxies = {});

  // Ends when the listener is stopped, or by cancellation.
  Task<> serve(std::unique_ptr<Listener> listener);

  const HttpTotals& totals() const { return totals_; }
  HttpStats figures() const { return {totals_, connections_, memory_.used(), memory_.waiting()}; }

 private:
  friend class HttpConnection;

  Task<> relieve_shortages();
  void evict();
  Task<> accept(Nursery& children, Listener& listener);
  Task<> serve_connection(Stream stream);

  Env& env_;
  const HttpBounds bounds_;
  const Handler handler_;
  const Secure secure_;
  const TrustedProxies proxies_;
  Event shortage_;  // signalled when memory or connections run short
  Event connection_ended_;
  MemoryBudget memory_;
  size_t connections_ = 0;
  std::list<HttpConnection*> open_;
  // While there are too many connections, this tenant's are closed after their current request.
  std::optional<Tenant> crowding_;
  Instant next_slow_eviction_;
  uint64_t last_request_;  // starts at random, so that gateways give different ids
  HttpTotals totals_;
};

}  // namespace dogfs::nodes
