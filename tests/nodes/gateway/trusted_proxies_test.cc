// The client's address and TLS are taken only from trusted proxies.
#include "nodes/gateway/http/trusted_proxies.h"

#include "tests/doctest.h"

namespace dogfs::nodes {
namespace {

std::string client_behind(const std::string& peer, const char* chain, const char* scheme = "") {
  HttpRequest request{.peer = {peer, 1}};
  request.headers.add("x-forwarded-for", chain);
  request.headers.add("x-forwarded-proto", scheme);
  const auto proxies = TrustedProxies::parse({"10.0.0.0/23", "192.0.2.1", "fd00::/9"}).value();
  if (!proxies.apply(request)) return "refused";
  return request.peer.host + (request.secure ? " tls" : "");
}

TEST_CASE("the client is the rightmost address that is no trusted proxy") {
  CHECK_EQ(client_behind("10.0.1.9", "1.1.1.1", "HTTPS"), "1.1.1.1 tls");
  CHECK_EQ(client_behind("10.0.1.9", "\"forged, 10.0.0.1, 1.1.1.1,192.0.2.1"), "1.1.1.1");
  CHECK_EQ(client_behind("::ffff:192.0.2.1", "[2001:DB8::1]:80"), "2001:db8::1");
  CHECK_EQ(client_behind("fd7f::1", "1.1.1.1:80", "https,http"), "1.1.1.1");
  CHECK_EQ(client_behind("10.0.1.9", "10.0.0.1, 10.0.0.2"), "10.0.0.1");
  CHECK_EQ(client_behind("10.0.1.9", ""), "10.0.1.9");
  CHECK_EQ(client_behind("10.0.1.9", "1.1.1.1, unknown"), "refused");
}

TEST_CASE("the forwarding headers of other peers change nothing") {
  for (const char* peer : {"10.0.2.0", "192.0.2.2", "fd80::1", "client-1"})
    CHECK_EQ(client_behind(peer, "1.1.1.1", "https"), peer);
}

TEST_CASE("a trusted proxy is an address or a CIDR range") {
  for (const char* wrong : {"", "proxy", "10.0.0", "10.0.0.0/", "10.0.0.0/33", "::/129", "::/-1"})
    CHECK_FALSE(TrustedProxies::parse({wrong}).has_value());
}

}  // namespace
}  // namespace dogfs::nodes
