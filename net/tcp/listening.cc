#include "net/tcp/listening.h"

#include <algorithm>
#include <array>
#include <climits>
#include <optional>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

namespace dogfs::net {
namespace {

using asio::ip::tcp;

// The address that Debian's /etc/hosts gives the name of a machine without a permanent address.
const auto kDebianHost = asio::ip::make_address_v4("127.0.1.1");

bool is_own_name(const std::string& host) {
  std::array<char, HOST_NAME_MAX + 1> own{};
  if (gethostname(own.data(), own.size() - 1) != 0) return false;
  const std::string_view name = own.data();
  return host == name || (host.starts_with(name) && host[name.size()] == '.');
}

// No network interface has the address, or none has it yet.
bool is_absent(const error_code& error) {
  return error == boost::system::errc::address_not_available;
}

Code listen_code(const error_code& error) {
  if (error == asio::error::address_in_use) return Code::kExists;
  if (is_absent(error)) return Code::kUnavailable;
  if (error == asio::error::address_family_not_supported) return Code::kInvalid;
  if (error == asio::error::access_denied) return Code::kInvalid;
  return Code::kIo;
}

error_code share_port(tcp::acceptor& acceptor) {
  const int yes = 1;
  if (setsockopt(acceptor.native_handle(), SOL_SOCKET, SO_REUSEPORT, &yes, sizeof yes) == 0)
    return {};
  return {errno, boost::system::system_category()};
}

error_code start_listening(tcp::acceptor& acceptor, const tcp::endpoint& endpoint, bool alone,
                           PortSharing sharing) {
  error_code error;
  acceptor.open(endpoint.protocol(), error);
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error && endpoint.address().is_v6()) acceptor.set_option(asio::ip::v6_only(!alone), error);
  if (!error && sharing == PortSharing::kFurther) error = share_port(acceptor);
  if (!error) acceptor.bind(endpoint, error);
  if (!error) acceptor.listen(tcp::acceptor::max_listen_connections, error);
  // Share the port only after listen(), which refuses the second of two programs that bind at once.
  if (!error && sharing == PortSharing::kFirst) error = share_port(acceptor);
  if (!error) acceptor.non_blocking(true, error);
  if (!error) fcntl(acceptor.native_handle(), F_SETFD, FD_CLOEXEC);
  return error;
}

}  // namespace

Result<ListenAddresses> resolve_listen_addresses(const std::string& host) {
  error_code error;
  const auto numeric = asio::ip::make_address(host, error);
  if (!error) return ListenAddresses{.addresses = {numeric}};
  auto found = look_up(host);
  // Report a temporary error, so that systemd retries: at boot the name may not resolve yet.
  if (!found)
    return fail(Code::kUnavailable, "cannot listen on {}: {}", host, found.error().message);
  const bool alone =
      std::ranges::all_of(*found, [](const auto& each) { return each.is_loopback(); });
  const bool names_machine = std::ranges::find(*found, kDebianHost) != found->end() ||
                             (host != "localhost" && is_own_name(host));
  return ListenAddresses{.addresses = *std::move(found), .everywhere = alone && names_machine};
}

Result<std::vector<tcp::acceptor>> open_acceptors(asio::io_context& io, const Addresses& addresses,
                                                  const Address& asked, PortSharing sharing) {
  std::vector<tcp::acceptor> acceptors;
  std::optional<error_code> failure;
  for (const auto& address : addresses) {
    tcp::acceptor acceptor(io);
    const error_code error =
        start_listening(acceptor, {address, asked.port}, addresses.size() == 1, sharing);
    if (!error) acceptors.push_back(std::move(acceptor));
    if (error && (!failure || is_absent(error))) failure = error;
    if (error && !is_absent(error) && listen_code(error) != Code::kInvalid) {
      failure = error;
      acceptors.clear();
      break;
    }
    if (asked.port == 0 && !acceptors.empty()) break;
  }
  if (acceptors.empty())
    return fail(listen_code(*failure), "cannot listen on {}: {}{}", asked.to_string(),
                failure->message(),
                is_absent(*failure) ? "; this machine has no such address, or not yet" : "");
  return acceptors;
}

}  // namespace dogfs::net
