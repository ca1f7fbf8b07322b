#pragma once
// Finds the addresses of the host that a server was told to listen on, and opens the listening
// sockets for them.

#include <string>
#include <vector>

#include <boost/asio/ip/tcp.hpp>

#include "core/base/error.h"
#include "core/env/network.h"
#include "net/tcp/name_lookup.h"
#include "net/tcp/port_sharing.h"

namespace dogfs::net {

struct ListenAddresses {
  Addresses addresses;
  // The host is this machine's own name, but resolves only to loopback addresses. The server should
  // then listen on all interfaces, because other machines will use that name.
  bool everywhere = false;
};
// Resolves the host to listen on. Fails with kInvalid if it has no address.
Result<ListenAddresses> resolve_listen_addresses(const std::string& host);

// Opens an acceptor for each of the addresses that this machine has, all on the same port. With
// port 0 it opens only the first. `asked` is for messages. kExists: the port is taken at one of the
// addresses. kUnavailable: this machine has none of them, or not yet.
Result<std::vector<asio::ip::tcp::acceptor>> open_acceptors(asio::io_context& io,
                                                            const Addresses& addresses,
                                                            const Address& asked,
                                                            PortSharing sharing);

}  // namespace dogfs::net
