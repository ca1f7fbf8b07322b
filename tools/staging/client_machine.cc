#include "tools/staging/client_machine.h"

#include <functional>
#include <utility>

#include "core/base/check.h"

namespace dogfs::tool {

ClientMachine::ClientMachine(Env& process, const StagedNetwork& network, const std::string& name,
                             Random random)
    : process_(process),
      tcp_(dynamic_cast<net::TcpNetwork&>(process.network())),
      network_(network),
      host_(network.host_of_client(name)),
      env_(Env::Parts{.operations = process.operations(),
                      .clock = process.clock(),
                      .network = *this,
                      .disk = process.disk(),
                      .compute = process.compute(),
                      .log = process.log(),
                      .buggify = nullptr,
                      .secrets = this},
           random) {}

// Enters the host's network namespace only to open the socket, which then stays in it.
Task<Result<Stream>> ClientMachine::connect(Address address) {
  return tcp_.connect_within(std::move(address), [this](const std::function<void()>& open) {
    const auto entered = network_.within(host_, [&open] {
      open();
      return Result<void>();
    });
    CHECK(entered.has_value(), "the network namespace of {}", host_);
  });
}

Result<std::unique_ptr<Listener>> ClientMachine::listen(Address address) {
  std::unique_ptr<Listener> listener;
  TRY_VOID(network_.within(host_, [&]() -> Result<void> {
    auto opened = tcp_.listen(address);
    if (!opened) return fail(opened.error());
    listener = *std::move(opened);
    return {};
  }));
  return listener;
}

Task<Result<Stream>> ClientMachine::start_tls(Stream stream,
                                              std::shared_ptr<const TlsIdentity> self) {
  return tcp_.start_tls(std::move(stream), std::move(self));
}

Task<Result<Stream>> ClientMachine::accept_tls(Stream stream, IdentitySource self) {
  return tcp_.accept_tls(std::move(stream), std::move(self));
}

}  // namespace dogfs::tool
