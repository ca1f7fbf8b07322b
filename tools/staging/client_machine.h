#pragma once
// ClientMachine: the Env of one client or gateway in a fault test on real servers. It shares the
// loop of this process, but has random numbers of its own. If the emulated network has a host of
// its name, its sockets are in that host's network namespace, so that its links can be cut and
// slowed.

#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "core/env/env.h"
#include "core/env/network.h"
#include "core/env/secrets.h"
#include "net/tcp/tcp_network.h"
#include "tools/staging/staged_network.h"

namespace dogfs::tool {

class ClientMachine final : private Network, private Secrets {
 public:
  // `process` and `network` must outlive this object.
  ClientMachine(Env& process, const StagedNetwork& network, const std::string& name, Random random);

  Env& env() { return env_; }

 private:
  Task<Result<Stream>> connect(Address address) override;
  Result<std::unique_ptr<Listener>> listen(Address address) override;
  Task<Result<Stream>> start_tls(Stream stream, std::shared_ptr<const TlsIdentity> self) override;
  Task<Result<Stream>> accept_tls(Stream stream, IdentitySource self) override;
  size_t connections_max() const override { return tcp_.connections_max(); }
  void fill(std::span<uint8_t> bytes) override { process_.secret_bytes(bytes); }

  Env& process_;
  net::TcpNetwork& tcp_;
  const StagedNetwork& network_;
  const std::string host_;
  Env env_;
};

}  // namespace dogfs::tool
