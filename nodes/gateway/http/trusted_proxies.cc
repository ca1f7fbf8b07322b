#include "nodes/gateway/http/trusted_proxies.h"

#include <algorithm>
#include <optional>

#include <boost/asio/ip/address.hpp>

namespace dogfs::nodes {
namespace {

using Ip = asio::ip::address_v6;
constexpr int64_t kIpv6Bits = 128;
constexpr int64_t kIpv4Bits = 32;

// Zones such as %eth0 are refused: they mean nothing on another machine.
std::optional<Ip> parse_ip(std::string_view text) {
  if (text.contains('%')) return std::nullopt;
  error_code error;
  const auto address = asio::ip::make_address(std::string(text), error);
  if (error) return std::nullopt;
  return address.is_v6() ? address.to_v6() : make_address_v6(asio::ip::v4_mapped, address.to_v4());
}

std::string text_of_ip(const Ip& ip) {
  return ip.is_v4_mapped() ? make_address_v4(asio::ip::v4_mapped, ip).to_string() : ip.to_string();
}

// Some load balancers add the client's port.
std::optional<Ip> parse_forwarded(std::string_view entry) {
  if (const auto plain = parse_ip(entry)) return plain;
  if (entry.starts_with('[') && entry.ends_with(']'))
    return parse_ip(entry.substr(1, entry.size() - 2));
  const auto address = Address::parse(entry);
  return address ? parse_ip(address->host) : std::nullopt;
}

Ip::bytes_type masked(Ip::bytes_type bytes, size_t prefix_bits) {
  for (uint8_t& byte : bytes) {
    const size_t kept = std::min<size_t>(prefix_bits, 8);
    byte &= static_cast<uint8_t>(0xff00U >> kept);
    prefix_bits -= kept;
  }
  return bytes;
}

}  // namespace

Result<TrustedProxies> TrustedProxies::parse(const std::vector<std::string>& ranges) {
  TrustedProxies proxies;
  for (const std::string_view range : ranges) {
    const size_t slash = range.find('/');
    const auto ip = parse_ip(range.substr(0, slash));
    const int64_t width = range.contains(':') ? kIpv6Bits : kIpv4Bits;
    const int64_t bits =
        slash == range.npos ? width : http::parse_integer(range.substr(slash + 1)).value_or(-1);
    if (!ip || bits < 0 || bits > width)
      return fail(Code::kInvalid,
                  "{:?} is no IP address or CIDR range; write 10.0.0.5, 10.0.0.0/24 or fd00::/64",
                  range);
    const auto prefix_bits = static_cast<size_t>(kIpv6Bits - width + bits);
    proxies.ranges_.push_back({masked(ip->to_bytes(), prefix_bits), prefix_bits});
  }
  return proxies;
}

bool TrustedProxies::trusts(const Bytes& address) const {
  return std::ranges::any_of(ranges_, [&](const Range& range) {
    return masked(address, range.prefix_bits) == range.first;
  });
}

Result<void> TrustedProxies::apply(HttpRequest& request) const {
  if (ranges_.empty()) return {};
  const std::string_view host = request.peer.host;
  auto hop = parse_ip(host.substr(0, host.find('%')));
  if (!hop || !trusts(hop->to_bytes())) return {};
  // Parse from the right, so that no text of the client is parsed.
  std::string_view chain = request.headers.get("x-forwarded-for");
  while (!chain.empty() && trusts(hop->to_bytes())) {
    const size_t comma = chain.rfind(',');
    hop = parse_forwarded(http::trimmed(comma == chain.npos ? chain : chain.substr(comma + 1)));
    if (!hop)
      return fail(Code::kInvalid, "X-Forwarded-For must list IP addresses; check the proxy");
    request.peer = {.host = text_of_ip(*hop), .port = 0};
    chain = chain.substr(0, comma == chain.npos ? 0 : comma);
  }
  const std::string text = http::lower_case(request.headers.get("x-forwarded-proto"));
  if (const auto schemes = http::list_items(text); !schemes.empty())
    request.secure = std::ranges::all_of(schemes, [](auto scheme) { return scheme == "https"; });
  return {};
}

}  // namespace dogfs::nodes
