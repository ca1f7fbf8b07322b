#pragma once
// TrustedProxies: the peers whose X-Forwarded-For and X-Forwarded-Proto headers are believed. A
// plain value; the default trusts nobody.

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "nodes/gateway/http/http_exchange.h"

namespace dogfs::nodes {

class TrustedProxies {
 public:
  // Parses IPv4 or IPv6 addresses and CIDR ranges. Returns kInvalid for anything else.
  static Result<TrustedProxies> parse(const std::vector<std::string>& ranges);

  // If the request's peer is trusted, sets `peer` and `secure` to those of the proxy's client: the
  // rightmost address that is not trusted, since a client can forge all before it. kInvalid: that
  // entry is no address, and the request must not pass for the proxy's own.
  Result<void> apply(HttpRequest& request) const;

 private:
  using Bytes = std::array<uint8_t, 16>;  // IPv4 as ::ffff:a.b.c.d
  struct Range {
    Bytes first;
    size_t prefix_bits;
  };

  bool trusts(const Bytes& address) const;

  std::vector<Range> ranges_;
};

}  // namespace dogfs::nodes
