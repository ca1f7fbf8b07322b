#include "tools/harness/endpoint/loopback_server.h"

#include <array>
#include <cerrno>
#include <chrono>
#include <ctime>
#include <system_error>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/http/date.h"
#include "tools/client/dogfs/blocking_client.h"
#include "tools/harness/endpoint/framing.h"

namespace dogfs::sim {
namespace {

bool send_all_bytes(int socket, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno != EINTR) return false;
    if (sent > 0) bytes.remove_prefix(static_cast<size_t>(sent));
  }
  return true;
}

bool receive_some(int socket, std::string& received) {
  std::array<char, 64 << 10> piece;
  ssize_t count = 0;
  while ((count = ::recv(socket, piece.data(), piece.size(), 0)) < 0)
    if (errno != EINTR) return false;
  received.append(piece.data(), static_cast<size_t>(count));
  return count > 0;
}

// Sends EntityTooLarge, then drains the socket, or a client that is still sending would miss it.
void refuse_as_too_large(int socket) {
  const std::string body =
      "<Error><Code>EntityTooLarge</Code><Message>The simulator holds a request in memory, and "
      "takes at most 1 GiB. Use a multipart upload.</Message></Error>";
  send_all_bytes(socket, fmt::format("HTTP/1.1 400 Bad Request\r\ncontent-type: application/xml\r\n"
                                     "connection: close\r\ncontent-length: {}\r\n\r\n{}",
                                     body.size(), body));
  ::shutdown(socket, SHUT_WR);
  for (std::string dropped; receive_some(socket, dropped);) dropped.clear();
}

// Reads one request; null if the connection ends first. The gateway rejects malformed requests.
std::shared_ptr<Exchange> receive_request(int socket, std::string& received) {
  Framing framing(Framing::MessageKind::kRequest);
  Framing::State state = Framing::State::kIncomplete;
  bool invited = false;
  const auto invite = [&] {
    if (framing.head().complete && framing.head().expects_continue && !std::exchange(invited, true))
      send_all_bytes(socket, "HTTP/1.1 100 Continue\r\n\r\n");
  };
  while ((state = framing.scan(received)) == Framing::State::kIncomplete) {
    if (std::max<uint64_t>(framing.head().length, framing.size()) >
            LoopbackServer::kRequestBytesMax ||
        received.size() - framing.size() > LoopbackServer::kRequestBytesMax) {
      refuse_as_too_large(socket);
      return nullptr;
    }
    invite();
    if (!receive_some(socket, received)) return nullptr;
  }
  // Some clients wait for "100 Continue" even if the body is empty.
  if (state == Framing::State::kComplete) invite();
  const size_t size = state == Framing::State::kComplete ? framing.size() : received.size();
  auto exchange = std::make_shared<Exchange>();
  exchange->method = framing.head().method;
  exchange->target = framing.head().target;
  exchange->date = framing.head().date;
  exchange->request = std::exchange(received, received.substr(size));
  exchange->request.resize(size);
  return exchange;
}

// Puts the real time into the reply's Date header, from which several SDKs set their signing clock.
void show_real_date(std::string& reply) {
  constexpr std::string_view kDateLine = "\r\ndate: ";
  const std::string_view head = std::string_view(reply).substr(0, reply.find("\r\n\r\n"));
  const size_t line = head.find(kDateLine);
  const std::string date = http::http_date(std::time(nullptr));
  if (line != std::string_view::npos && line + kDateLine.size() + date.size() <= head.size())
    reply.replace(line + kDateLine.size(), date.size(), date);
}

void enable_socket_option(int socket, int level, int option) {
  const int on = 1;
  ::setsockopt(socket, level, option, &on, sizeof on);
}

}  // namespace

LoopbackServer::LoopbackServer(uint16_t port, Handler handler)
    : handler_(std::move(handler)), listener_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  sockaddr_in address{.sin_family = AF_INET,
                      .sin_port = htons(port),
                      .sin_addr = {.s_addr = htonl(INADDR_LOOPBACK)}};
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  if (listener_ >= 0) enable_socket_option(listener_, SOL_SOCKET, SO_REUSEADDR);
  if (listener_ < 0 || ::bind(listener_, generic, size) != 0 ||
      ::listen(listener_, SOMAXCONN) != 0 || ::getsockname(listener_, generic, &size) != 0) {
    const int error = errno;
    if (listener_ >= 0) ::close(listener_);
    throw Failure(error == EADDRINUSE ? Code::kExists : Code::kIo,
                  fmt::format("cannot listen on 127.0.0.1:{}: {}; choose another port", port,
                              std::generic_category().message(error)));
  }
  port_ = ntohs(address.sin_port);
  acceptor_ = std::thread([this] { accept_all(); });
}

LoopbackServer::~LoopbackServer() {
  stopping_ = true;
  ::shutdown(listener_, SHUT_RDWR);  // ends accept()
  acceptor_.join();
  ::close(listener_);
  reap(true);
}

void LoopbackServer::accept_all() {
  while (!stopping_) {
    const int socket = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
    reap(false);
    if (socket < 0) {  // for example, out of file descriptors
      if (!stopping_) std::this_thread::sleep_for(std::chrono::milliseconds(10));
      continue;
    }
    enable_socket_option(socket, IPPROTO_TCP, TCP_NODELAY);
    Connection& connection = connections_.emplace_back();
    connection.socket = socket;
    const auto end = [&connection] {
      ::shutdown(connection.socket, SHUT_RDWR);
      connection.ended = true;
    };
    try {
      if (connections_.size() <= kConnectionsMax)
        connection.thread = std::thread([this, socket, end] {
          serve(socket);
          end();
        });
    } catch (const std::system_error&) {
      end();
    }
    if (!connection.thread.joinable()) end();
  }
}

void LoopbackServer::reap(bool all) {
  std::erase_if(connections_, [all](Connection& connection) {
    if (!all && !connection.ended) return false;
    ::shutdown(connection.socket, SHUT_RDWR);
    if (connection.thread.joinable()) connection.thread.join();
    ::close(connection.socket);
    return true;
  });
}

void LoopbackServer::serve(int socket) const {
  std::string received;
  while (const auto exchange = receive_request(socket, received)) {
    handler_(exchange);
    show_real_date(exchange->reply);
    if (!send_all_bytes(socket, exchange->reply) || !exchange->keeps_alive) return;
  }
}

}  // namespace dogfs::sim
