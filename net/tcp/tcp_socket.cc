#include "net/tcp/tcp_socket.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>

#include <linux/sock_diag.h>
#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/sendfile.h>
#include <sys/socket.h>

#include "core/base/check.h"
#include "net/tcp/watched_socket.h"

namespace dogfs::net {
namespace {

bool must_wait(const error_code& error) {
  return error == asio::error::would_block || error == asio::error::try_again;
}

struct Received {
  error_code error;
  size_t count = 0;
  bool emptied = false;  // the kernel has no further byte, and has not seen the end either
};

// With TCP_INQ the kernel says how many bytes are left, and at least 1 once the peer has ended.
Received receive(int socket, asio::mutable_buffer into, int flags) {
  iovec piece{into.data(), into.size()};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
  msghdr message{.msg_iov = &piece,
                 .msg_iovlen = 1,
                 .msg_control = control.data(),
                 .msg_controllen = control.size()};
  ssize_t count = ::recvmsg(socket, &message, flags);
  while (count < 0 && errno == EINTR) count = ::recvmsg(socket, &message, flags);
  if (count < 0) return {.error = {errno, asio::error::get_system_category()}};
  if (count == 0) return {.error = asio::error::eof};
  int left = 1;
  if (const cmsghdr* told = CMSG_FIRSTHDR(&message);
      told != nullptr && told->cmsg_level == IPPROTO_TCP && told->cmsg_type == TCP_CM_INQ)
    std::memcpy(&left, CMSG_DATA(told), sizeof left);
  return {.count = static_cast<size_t>(count), .emptied = left == 0};
}

// Also after a failure, which the next write tells.
bool is_writable(int socket) {
  pollfd asked{.fd = socket, .events = POLLOUT, .revents = 0};
  return ::poll(&asked, 1, 0) != 0;
}

// Half of a send buffer may go to the kernel's bookkeeping (socket(7)). If the kernel does not
// tell, writes wait instead.
size_t free_send_bytes(int socket) {
  std::array<uint32_t, SK_MEMINFO_VARS> memory{};
  socklen_t size = sizeof memory;
  if (::getsockopt(socket, SOL_SOCKET, SO_MEMINFO, memory.data(), &size) != 0) return INT32_MAX;
  const uint32_t all = memory[SK_MEMINFO_SNDBUF];
  return (all - std::min(all, memory[SK_MEMINFO_WMEM_QUEUED])) / 2;
}

// sendfile() has no MSG_NOSIGNAL, and may raise SIGPIPE even after it has sent some bytes.
size_t send_file_quietly(int socket, TcpSocket::FileBytes bytes, error_code& error) {
  sigset_t broken_pipe{};
  sigset_t before{};
  sigemptyset(&broken_pipe);
  sigaddset(&broken_pipe, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &broken_pipe, &before);
  auto offset = static_cast<off_t>(bytes.offset);
  const ssize_t result = ::sendfile(socket, bytes.descriptor, &offset, bytes.length);
  if (result < 0) error.assign(errno, asio::error::get_system_category());
  const auto count = static_cast<size_t>(std::max<ssize_t>(result, 0));
  if (const timespec at_once{}; count < bytes.length) sigtimedwait(&broken_pipe, nullptr, &at_once);
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return count;
}

}  // namespace

Address address_of(const asio::ip::tcp::endpoint& endpoint) {
  return {.host = endpoint.address().to_string(), .port = endpoint.port()};
}

struct TcpSocket::State : std::enable_shared_from_this<State> {
  State(Operations& o, asio::ip::tcp::socket s) : operations(o), socket(std::move(s)) {}

  void serve_reader();
  void serve_writer();
  size_t send(std::span<const asio::const_buffer> bytes, error_code& error);
  void watch(asio::socket_base::wait_type kind, void (*ready)(State&));
  void await_bytes();
  void await_room();

  Operations& operations;
  WatchedSocket socket;
  Address peer;
  bool local = false;
  bool closed = false;

  OperationRef reader;
  asio::mutable_buffer into;  // empty: the reader only waits for bytes
  bool peeks = false;
  bool watches_bytes = false;
  bool empty = false;     // a read would be in vain, until the reactor says otherwise
  bool troubled = false;  // an error may wait behind the last byte

  OperationRef writer;
  std::array<asio::const_buffer, Stream::kGatherMax> from;
  size_t from_count = 0;  // 0: the writer only waits for room
  size_t unsent_max = 0;
  bool watches_room = false;
};

void TcpSocket::State::serve_reader() {
  if (!operations.pending(reader) || empty) return;  // the memory may be gone
  if (into.size() == 0) return operations.complete(reader, {});
  const Received got = receive(socket.native_handle(), into, peeks ? MSG_PEEK : 0);
  if (must_wait(got.error)) return await_bytes();
  if (peeks) return operations.complete(reader, {}, got.count);
  if (got.emptied && !troubled) await_bytes();
  operations.complete(reader, got.error, got.count);
}

size_t TcpSocket::State::send(std::span<const asio::const_buffer> bytes, error_code& error) {
  size_t count = 0;
  for (error = asio::error::interrupted; error == asio::error::interrupted;)
    count = socket.write_some(bytes, error);
  return count;
}

void TcpSocket::State::serve_writer() {
  if (!operations.pending(writer)) return;
  if (from_count == 0)
    return is_writable(socket.native_handle()) ? operations.complete(writer, {}) : await_room();
  error_code error;
  const size_t count = send(std::span(from).first(from_count), error);
  if (must_wait(error)) return await_room();
  operations.complete(writer, error, count);
}

void TcpSocket::State::watch(asio::socket_base::wait_type kind, void (*ready)(State&)) {
  socket.watch(kind, [weak = weak_from_this(), ready] {
    if (const auto self = weak.lock(); self && !self->closed) ready(*self);
  });
}

void TcpSocket::State::await_bytes() {
  empty = true;
  if (std::exchange(watches_bytes, true)) return;
  watch(asio::socket_base::wait_error, [](State& self) { self.troubled = true; });
  watch(asio::socket_base::wait_read, [](State& self) {
    self.empty = false;
    self.serve_reader();
  });
}

void TcpSocket::State::await_room() {
  if (!std::exchange(watches_room, true))
    watch(asio::socket_base::wait_write, [](State& self) { self.serve_writer(); });
}

TcpSocket::TcpSocket(Operations& operations, asio::ip::tcp::socket socket)
    : state_(std::make_shared<State>(operations, std::move(socket))) {
  // Where these fail the connection has ended already, and reading or writing will say how.
  error_code error;
  state_->socket.non_blocking(true, error);
  state_->socket.set_option(asio::ip::tcp::no_delay(true), error);
  const int on = 1;
  ::setsockopt(state_->socket.native_handle(), IPPROTO_TCP, TCP_INQ, &on, sizeof on);
  state_->peer = address_of(state_->socket.remote_endpoint(error));
  state_->local =
      !error && address_of(state_->socket.local_endpoint(error)).host == state_->peer.host;
}

TcpSocket::~TcpSocket() { close(); }

void TcpSocket::read(asio::mutable_buffer into, OperationRef op) {
  State& state = *state_;
  CHECK(!state.operations.pending(state.reader), "two reads at a time");
  if (state.closed) return state.operations.complete(op, asio::error::operation_aborted);
  if (into.size() == 0) return state.operations.complete(op, {});
  state.reader = op;
  state.into = into;
  state.peeks = false;
  state.serve_reader();
}

void TcpSocket::peek(char& into, OperationRef op) {
  State& state = *state_;
  CHECK(!state.operations.pending(state.reader), "two reads at a time");
  if (state.closed) return state.operations.complete(op, {});
  state.reader = op;
  state.into = asio::buffer(&into, 1);
  state.peeks = true;
  state.serve_reader();
}

size_t TcpSocket::read_at_once(asio::mutable_buffer into, error_code& error) {
  State& state = *state_;
  CHECK(!state.operations.pending(state.reader), "two reads at a time");
  if (state.closed) error = asio::error::operation_aborted;
  if (state.closed || state.empty) return 0;
  const Received got = receive(state.socket.native_handle(), into, 0);
  if (must_wait(got.error) || (got.emptied && !state.troubled))
    state.await_bytes();
  else
    error = got.error;
  return got.count;
}

bool TcpSocket::may_have_bytes() const { return state_->closed || !state_->empty; }

void TcpSocket::wait_for_bytes(OperationRef op) {
  State& state = *state_;
  CHECK(!state.operations.pending(state.reader), "two reads at a time");
  if (state.closed) return state.operations.complete(op, asio::error::operation_aborted);
  state.reader = op;
  state.into = {};
  state.serve_reader();
}

void TcpSocket::write(std::span<const asio::const_buffer> from, OperationRef op) {
  State& state = *state_;
  CHECK(!state.operations.pending(state.writer), "two writes at a time");
  if (state.closed) return state.operations.complete(op, asio::error::operation_aborted);
  if (from.empty()) return state.operations.complete(op, {});
  state.writer = op;
  state.from_count = from.size();
  std::copy(from.begin(), from.end(), state.from.begin());
  state.serve_writer();
}

// After an error the next write fails, too.
size_t TcpSocket::write_at_once(std::span<const asio::const_buffer> from) {
  CHECK(!state_->operations.pending(state_->writer), "two writes at a time");
  error_code error;
  return state_->closed ? 0 : state_->send(from, error);
}

// With MSG_MORE the head shares a packet with the file's first bytes.
std::optional<size_t> TcpSocket::send_file(std::span<const asio::const_buffer> head,
                                           FileBytes bytes) {
  State& state = *state_;
  CHECK(!state.operations.pending(state.writer), "two writes at a time");
  if (state.closed) return std::nullopt;
  error_code error;
  size_t count = head.empty() ? 0 : state.socket.send(head, MSG_MORE, error);
  if (count == asio::buffer_size(head))
    count += send_file_quietly(state.socket.native_handle(), bytes, error);
  return count > 0 || must_wait(error) ? std::optional(count) : std::nullopt;
}

size_t TcpSocket::room(size_t unsent_max) {
  constexpr size_t kRoomMin = 1024;
  if (state_->closed) return kRoomMin;
  const int socket = state_->socket.native_handle();
  const auto limit = static_cast<int>(unsent_max);
  if (std::exchange(state_->unsent_max, unsent_max) != unsent_max)
    ::setsockopt(socket, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &limit, sizeof limit);
  if (!is_writable(socket)) return 0;
  size_t room = free_send_bytes(socket);
  if (int unsent = 0; limit > 0 && ::ioctl(socket, SIOCOUTQNSD, &unsent) == 0)
    room = std::min(room, static_cast<size_t>(std::max(limit - unsent, 0)));
  return std::max(room, kRoomMin);
}

void TcpSocket::wait_for_room(OperationRef op) {
  State& state = *state_;
  CHECK(!state.operations.pending(state.writer), "two writes at a time");
  if (state.closed) return state.operations.complete(op, asio::error::operation_aborted);
  state.writer = op;
  state.from_count = 0;
  state.serve_writer();
}

void TcpSocket::close() {
  State& state = *state_;
  if (std::exchange(state.closed, true)) return;
  state.operations.complete(state.reader, asio::error::operation_aborted);
  state.operations.complete(state.writer, asio::error::operation_aborted);
  error_code ignored;
  state.socket.close(ignored);  // the kernel sends what it has, then the end
}

Address TcpSocket::peer() const { return state_->peer; }

bool TcpSocket::is_local() const { return state_->local; }

}  // namespace dogfs::net
