#include "tools/bench/gateway/plain_relay.h"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read_until.hpp>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/checksum.h"
#include "core/base/limits.h"
#include "net/tcp/pacing.h"

namespace dogfs::tool {

struct PlainRelay::State {
  using Tcp = asio::ip::tcp;
  static constexpr size_t kPieceBytes = 512 * limits::kKiB;

  static bool receive(Tcp::socket& socket, void* bytes, size_t size) {
    return std::cmp_equal(::recv(socket.native_handle(), bytes, size, MSG_WAITALL), size);
  }
  static bool send(Tcp::socket& socket, const void* bytes, size_t size) {
    return std::cmp_equal(::send(socket.native_handle(), bytes, size, 0), size);
  }

  bool store(const std::filesystem::path& path, ByteView object) {
    object_bytes = object.size();
    for (size_t at = 0; at < object_bytes; at += kPieceBytes)
      checksums.push_back(crc32c(object.subspan(at, std::min(kPieceBytes, object_bytes - at))));
    file.reset(std::fopen(path.c_str(), "w+e"));
    if (!file) return false;
    for (uint64_t copy = 0; copy < copies; ++copy)
      if (std::fwrite(object.data(), object_bytes, 1, file.get()) != 1) return false;
    return std::fflush(file.get()) == 0 && ::fdatasync(::fileno(file.get())) == 0;
  }

  // Listens on a free loopback port, with the same socket options as DogFS.
  error_code listen(Tcp::acceptor& acceptor) {
    error_code error;
    acceptor.open(Tcp::v4(), error);
    if (!error) acceptor.set_option(Tcp::no_delay(true), error);
    if (!error) acceptor.bind({asio::ip::address_v4::loopback(), 0}, error);
    if (!error) acceptor.listen(Tcp::acceptor::max_listen_connections, error);
    if (!error) net::avoid_pacing(acceptor.native_handle());
    return error;
  }

  void accept_all() {
    sigset_t all;  // block all signals, also in child threads, to avoid SIGPIPE and EINTR
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_BLOCK, &all, nullptr);
    std::vector<std::jthread> threads;
    for (error_code error;;) {
      Tcp::socket client = clients.accept(error);
      Tcp::socket to_source(io);
      Tcp::socket to_relay(io);
      if (!error) to_source.connect(sources.local_endpoint(), error);
      if (!error) sources.accept(to_relay, error);
      if (error) return stop();
      threads.emplace_back(&State::serve_as_source, this, std::move(to_relay));
      threads.emplace_back(&State::relay, this, std::move(client), std::move(to_source));
    }
  }
  void stop() { ::shutdown(clients.native_handle(), SHUT_RDWR); }

  void serve_as_source(Tcp::socket socket) const {
    for (off_t at = 0; receive(socket, &at, sizeof at);) {
      const auto sent = ::sendfile(socket.native_handle(), ::fileno(file.get()), &at, object_bytes);
      if (std::cmp_not_equal(sent, object_bytes)) return;
    }
  }

  // Any failure closes the connection, which the client reports.
  void relay(Tcp::socket client, Tcp::socket source) {
    const auto head = fmt::format("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n", object_bytes);
    std::vector<uint8_t> piece(kPieceBytes);
    for (error_code error;;) {
      std::string request;
      asio::read_until(client, asio::dynamic_buffer(request), "\r\n\r\n", error);
      if (error) return;
      const auto offset = static_cast<off_t>(requests++ % copies * object_bytes);
      if (!send(source, &offset, sizeof offset) || !send(client, head.data(), head.size())) return;
      for (size_t at = 0; at < object_bytes; at += kPieceBytes) {
        const size_t size = std::min(kPieceBytes, object_bytes - at);
        if (!receive(source, piece.data(), size) ||
            crc32c({piece.data(), size}) != checksums[at / kPieceBytes] ||
            !send(client, piece.data(), size))
          return;
      }
    }
  }

  std::unique_ptr<FILE, int (*)(FILE*)> file{nullptr, &std::fclose};
  size_t object_bytes = 0;
  uint64_t copies = 0;
  std::vector<uint32_t> checksums;  // one CRC for each piece of the object
  std::atomic<uint64_t> requests = 0;
  asio::io_context io;
  Tcp::acceptor clients{io};
  Tcp::acceptor sources{io};
  std::jthread accepting;
};

PlainRelay::PlainRelay() : state_(std::make_unique<State>()) {}

PlainRelay::~PlainRelay() { state_->stop(); }

Result<std::unique_ptr<PlainRelay>> PlainRelay::start(const std::filesystem::path& file,
                                                      const Buffer& object, uint64_t copies) {
  std::unique_ptr<PlainRelay> relay(new PlainRelay());
  State& state = *relay->state_;
  state.copies = copies;
  if (!state.store(file, object.view()))
    return fail(Code::kIo, "baseline: cannot write {}: {}", file.string(), std::strerror(errno));
  for (auto* acceptor : {&state.clients, &state.sources})
    if (const error_code error = state.listen(*acceptor))
      return fail(Code::kIo, "baseline: cannot listen: {}", error.message());
  state.accepting = std::jthread(&State::accept_all, &state);
  return relay;
}

Address PlainRelay::address() const {
  return {"127.0.0.1", state_->clients.local_endpoint().port()};
}

}  // namespace dogfs::tool
