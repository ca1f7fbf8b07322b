#include "net/tcp/tcp_listener.h"

#include <cerrno>
#include <string>

#include <fcntl.h>

#include "core/env/event.h"
#include "core/env/shortage.h"
#include "net/tcp/pacing.h"
#include "net/tcp/tcp_socket.h"

namespace dogfs::net {
namespace {

using asio::ip::tcp;

enum class After { kAccepted, kWait, kRetry, kPause, kFailed };

After after(const error_code& error) {
  if (!error) return After::kAccepted;
  switch (error.value()) {
    case EAGAIN: return After::kWait;
    case EINTR:
    case ECONNABORTED:  // the peer left before it was accepted
    case EPROTO: return After::kRetry;
    case EMFILE:
    case ENFILE:
    case ENOBUFS:
    case ENOMEM: return After::kPause;
    default: return After::kFailed;
  }
}

bool comes_from_another_machine(const tcp::socket& socket) {
  error_code ignored;
  const auto peer = socket.remote_endpoint(ignored).address();
  return !peer.is_loopback() && peer != socket.local_endpoint(ignored).address();
}

}  // namespace

// Shared with the frames that accept, which look here whether the listener is still there.
struct TcpListener::State : std::enable_shared_from_this<State> {
  State(Env& e, std::vector<tcp::acceptor> a)
      : env(e), acceptors(std::move(a)), armed(acceptors.size()), arrived(e) {}

  // The next connection, of whichever address has one.
  error_code take(tcp::socket& socket) {
    error_code error;
    for (size_t tried = 0; tried < acceptors.size(); ++tried) {
      turn = (turn + 1) % acceptors.size();
      acceptors[turn].accept(socket, error);
      if (after(error) != After::kWait) return error;
    }
    return error;
  }

  // Has `arrived` notified when there is something to accept.
  void arm() {
    for (size_t i = 0; i < acceptors.size(); ++i) {
      if (armed[i]) continue;
      armed[i] = true;
      acceptors[i].async_wait(tcp::acceptor::wait_read, [weak = weak_from_this(), i](error_code) {
        const auto self = weak.lock();
        if (!self) return;
        self->armed[i] = false;
        self->arrived.notify();
      });
    }
  }

  Env& env;
  std::vector<tcp::acceptor> acceptors;
  std::vector<bool> armed;
  std::string replaced_control;  // by avoid_pacing()
  size_t turn = 0;
  Event arrived;
  bool is_short = false;  // of descriptors or memory, and the log said so
  bool stopped = false;
};

TcpListener::TcpListener(Env& env, std::vector<tcp::acceptor> acceptors, Address address)
    : state_(std::make_shared<State>(env, std::move(acceptors))), address_(std::move(address)) {
  error_code ignored;
  address_.port = state_->acceptors.front().local_endpoint(ignored).port();
  for (auto& acceptor : state_->acceptors)
    state_->replaced_control = avoid_pacing(acceptor.native_handle());
}

TcpListener::~TcpListener() {
  state_->stopped = true;
  error_code ignored;
  for (auto& acceptor : state_->acceptors) acceptor.close(ignored);
  state_->arrived.notify();
}

Task<Result<Stream>> TcpListener::accept() { return accept_from(state_); }

Task<Result<Stream>> TcpListener::accept_from(std::shared_ptr<State> state) {
  Env& env = state->env;
  while (!state->stopped) {
    tcp::socket socket(state->acceptors.front().get_executor());
    const error_code error = state->take(socket);
    switch (after(error)) {
      case After::kAccepted:
        state->is_short = false;
        fcntl(socket.native_handle(), F_SETFD, FD_CLOEXEC);
        if (comes_from_another_machine(socket))
          restore_pacing(socket.native_handle(), state->replaced_control);
        co_return Stream(env.operations(),
                         std::make_unique<TcpSocket>(env.operations(), std::move(socket)));
      case After::kWait:
        state->arm();
        co_await state->arrived.wait();
        break;
      case After::kRetry: break;
      case After::kPause:
        if (!std::exchange(state->is_short, true))
          env.log().warning("cannot accept connections for now: {}", error.message());
        co_await env.sleep(kShortagePause);
        break;
      case After::kFailed: co_return fail(Code::kIo, "cannot accept: {}", error.message());
    }
  }
  co_return fail(Code::kClosed, "the listener was stopped");
}

}  // namespace dogfs::net
