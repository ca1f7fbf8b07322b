#include "nodes/gateway/auth/failed_logins.h"

#include <algorithm>
#include <utility>

#include <boost/asio/ip/address_v6.hpp>

#include "core/env/env.h"
#include "core/s3/checksums/digest.h"
#include "nodes/gateway/http/http_exchange.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kLoginSlots = 4096;
constexpr Duration kForgetOneEvery = 6s;
constexpr int64_t kFreeFailures = 10;
constexpr Duration kFirstLoginDelay = 100ms;
constexpr int64_t kLoginDoublings = 5;
constexpr Duration kLoginLineEvery = 1s;

// The network by which failed logins are counted. For IPv6 it is the /64, which one subscriber
// owns.
std::string network_of(std::string_view host) {
  constexpr size_t kPrefixBytes = 8;
  error_code error;
  const auto address =
      asio::ip::make_address_v6(std::string(host.substr(0, host.find('%'))), error);
  if (error || address.is_v4_mapped()) return std::string(host);
  const auto bytes = address.to_bytes();
  return {bytes.begin(), bytes.begin() + kPrefixBytes};
}

size_t counter_of_host(std::string_view host) {
  size_t number = 0;
  for (const char byte : s3::Digest::of(s3::Algorithm::kXxHash64, network_of(host)))
    number = number << 8U | static_cast<unsigned char>(byte);
  return number % kLoginSlots;
}

}  // namespace

bool is_failed_login(const s3::Error& error) {
  using enum s3::ErrorCode;
  return error.code == kInvalidAccessKeyId || error.code == kSignatureDoesNotMatch ||
         error.code == kInvalidToken;
}

LoginDelays::LoginDelays() : forgotten_(kLoginSlots, Instant::min()) {}

Duration LoginDelays::add(std::string_view host, Instant now) {
  Instant& forgotten = forgotten_[counter_of_host(host)];
  forgotten = std::min(std::max(forgotten, now) + kForgetOneEvery,
                       now + kForgetOneEvery * (kFreeFailures + kLoginDoublings + 1));
  const int64_t earlier = (forgotten - now - Duration(1)) / kForgetOneEvery;
  if (earlier < kFreeFailures) return {};
  return kFirstLoginDelay * (1U << static_cast<uint64_t>(earlier - kFreeFailures));
}

Task<> FailedLogins::add(HttpExchange& exchange, LoginMethod way, std::string reason) {
  const Address& peer = exchange.request().peer;
  const Instant now = env_.now();
  const Duration delay = delays_.add(peer.host, now);
  ++counts_.at(std::to_underlying(way));
  if (now < next_line_) {
    ++unlogged_;
  } else {
    next_line_ = now + kLoginLineEvery;
    env_.log().warning("login failed: way={} from={} delay_ms={} unlogged={} reason={:?}",
                       kLoginMethodNames.at(std::to_underlying(way)), peer_text(peer), to_ms(delay),
                       std::exchange(unlogged_, 0), reason);
  }
  if (delay > Duration()) co_await exchange.hold(delay);
}

}  // namespace dogfs::nodes
