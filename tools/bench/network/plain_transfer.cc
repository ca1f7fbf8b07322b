#include "tools/bench/network/plain_transfer.h"

#include <algorithm>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "core/base/limits.h"

namespace dogfs::tool {
namespace {

// Both ends of the connection. Its calls throw the errors of the sockets.
class PlainTransfer {
 public:
  PlainTransfer(NetworkFixture& scene, uint64_t bytes) : scene_(scene), bytes_(bytes) {}

  void listen(const std::string& address) {
    acceptor_ = Tcp::acceptor(io_, {asio::ip::make_address(address), 0});
  }

  void run(bool upload) {
    acceptor_.async_accept(server_,
                           [=, this](error_code error) { begin(error, server_, !upload); });
    client_.async_connect(acceptor_.local_endpoint(),
                          [=, this](error_code error) { begin(error, client_, upload); });
    while (!io_.stopped() && scene_.check_not_interrupted()) io_.run_for(100ms);
  }

 private:
  using Tcp = asio::ip::tcp;

  static void raise(error_code error) {
    if (error) throw boost::system::system_error(error);
  }

  void begin(error_code error, Tcp::socket& socket, bool sends) {
    raise(error);
    socket.set_option(Tcp::no_delay(true));
    if (sends) return send(socket, bytes_);
    receive(socket, bytes_);
  }

  // The server confirms an upload with one byte.
  void send(Tcp::socket& socket, uint64_t left) {
    if (left == 0) return &socket == &client_ ? receive(socket, 1) : void();
    socket.async_write_some(asio::buffer(piece_, left),
                            [=, this, &socket](error_code error, size_t size) {
                              raise(error);
                              send(socket, left - size);
                            });
  }

  void receive(Tcp::socket& socket, uint64_t left) {
    if (left == 0) return &socket == &server_ ? send(socket, 1) : void();
    socket.async_read_some(asio::buffer(piece_, left),
                           [=, this, &socket](error_code error, size_t size) {
                             raise(error);
                             receive(socket, left - size);
                           });
  }

  NetworkFixture& scene_;
  const uint64_t bytes_;
  std::string piece_ = std::string(limits::kMiB, '\0');
  asio::io_context io_;
  Tcp::acceptor acceptor_{io_};
  Tcp::socket server_{io_};
  Tcp::socket client_{io_};
};

NetworkFixture::Work catching_socket_errors(std::function<void()> work) {
  return [work = std::move(work)]() -> Result<void> {
    try {
      work();
      return {};
    } catch (const boost::system::system_error& error) {
      return fail(Code::kIo, "the plain TCP transfer failed: {}", error.code().message());
    }
  };
}

}  // namespace

Result<TransferCost> measure_plain_transfer(NetworkFixture& scene, uint64_t bytes, bool upload) {
  const std::string server = scene.cluster().nodes().back().name;
  const std::string address = scene.network().address_of(server);
  PlainTransfer transfer(scene, bytes);
  TRY_VOID(
      scene.network().within(server, catching_socket_errors([&] { transfer.listen(address); })));
  TransferCost crossing = scene.measure(catching_socket_errors([&] { transfer.run(upload); }));
  TRY_VOID(scene.check_not_interrupted());
  if (crossing.error) return fail(*crossing.error);
  return crossing;
}

}  // namespace dogfs::tool
