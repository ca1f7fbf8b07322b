#include "net/tls/tls_socket.h"

#include <cstring>
#include <vector>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "core/base/check.h"

namespace dogfs::net {
namespace {

constexpr size_t kTlsBufferBytes = 17 << 10;  // a whole record, each way

}  // namespace

std::string take_tls_error() {
  const auto error = ERR_get_error();
  ERR_clear_error();
  if (ERR_SYSTEM_ERROR(error)) return std::strerror(ERR_GET_REASON(error));
  const char* reason = ERR_reason_error_string(error);
  return reason == nullptr ? "an unknown error of TLS" : reason;
}

// OpenSSL has one end of a pair of bounded buffers, and the stream is copied to and from the other.
struct TlsSocket::State : std::enable_shared_from_this<State> {
  State(Operations& o, Stream s, SSL* session)
      : operations(o), ssl(session, SSL_free), stream(std::move(s)) {
    BIO* inner = nullptr;
    BIO* outer = nullptr;
    CHECK(BIO_new_bio_pair(&inner, kTlsBufferBytes, &outer, kTlsBufferBytes) == 1);
    wire.reset(outer);
    SSL_set_bio(session, inner, inner);
    SSL_set_mode(session, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_RELEASE_BUFFERS);
  }

  void advance();
  bool succeeded(int result);
  void send();
  void receive();

  Operations& operations;
  std::unique_ptr<SSL, decltype(&SSL_free)> ssl;
  std::unique_ptr<BIO, decltype(&BIO_free)> wire{nullptr, BIO_free};
  Stream stream;  // closed before the buffers go
  std::function<void(std::string)> failed;
  error_code ended;
  bool sending = false;
  bool receiving = false;

  OperationRef reader;
  asio::mutable_buffer into;
  OperationRef writer;
  asio::const_buffer from;
  size_t taken = 0;  // of that; the writer hears of it when the stream has it
};

void TlsSocket::State::advance() {
  ERR_clear_error();
  size_t count = 0;
  if (!ended && operations.pending(reader) &&
      succeeded(SSL_read_ex(ssl.get(), into.data(), into.size(), &count)))
    operations.complete(reader, {}, count);
  if (!ended && taken == 0 && operations.pending(writer) &&
      succeeded(SSL_write_ex(ssl.get(), from.data(), from.size(), &count)))
    taken = count;
  send();
  if (ended) {
    operations.complete(reader, ended);
    operations.complete(writer, ended);
  } else if (taken > 0 && !sending) {
    operations.complete(writer, {}, std::exchange(taken, 0));
  }
}

bool TlsSocket::State::succeeded(int result) {
  switch (SSL_get_error(ssl.get(), result)) {
    case SSL_ERROR_NONE: return true;
    case SSL_ERROR_WANT_READ: receive(); return false;
    case SSL_ERROR_WANT_WRITE: return false;
    case SSL_ERROR_ZERO_RETURN: ended = asio::error::eof; return false;
    default: break;
  }
  ended = asio::error::connection_reset;
  const auto verified = SSL_get_verify_result(ssl.get());
  const std::string why = take_tls_error();
  failed(verified == X509_V_OK ? why : X509_verify_cert_error_string(verified));
  return false;
}

void TlsSocket::State::send() {
  char* bytes = nullptr;
  if (sending || BIO_ctrl_pending(wire.get()) == 0) return;
  const int count = BIO_nread0(wire.get(), &bytes);
  sending = true;
  stream.async_write_some(asio::buffer(bytes, count),
                          [weak = weak_from_this()](error_code error, size_t sent) {
                            const auto self = weak.lock();
                            if (!self) return;
                            char* done = nullptr;
                            if (error) {
                              self->ended = error;  // and nothing is sent any more
                            } else {
                              BIO_nread(self->wire.get(), &done, static_cast<int>(sent));
                              self->sending = false;
                            }
                            self->advance();
                          });
}

// Only when OpenSSL has taken all: then the free part of the buffer stays where it is.
void TlsSocket::State::receive() {
  char* room = nullptr;
  if (std::exchange(receiving, true)) return;
  const int count = BIO_nwrite0(wire.get(), &room);
  CHECK(count > 0, "OpenSSL wants to read, and has not taken what came");
  stream.async_read_some(asio::buffer(room, count),
                         [weak = weak_from_this()](error_code error, size_t came) {
                           const auto self = weak.lock();
                           if (!self) return;
                           char* filled = nullptr;
                           self->receiving = false;
                           if (error)
                             self->ended = error;
                           else
                             BIO_nwrite(self->wire.get(), &filled, static_cast<int>(came));
                           self->advance();
                         });
}

TlsSocket::TlsSocket(Operations& operations, Stream stream, ssl_st* session,
                     std::function<void(std::string)> failed)
    : state_(std::make_shared<State>(operations, std::move(stream), session)) {
  state_->failed = std::move(failed);
}

TlsSocket::~TlsSocket() { close(); }

void TlsSocket::read(asio::mutable_buffer into, OperationRef op) {
  if (into.size() == 0) return state_->operations.complete(op, {});
  state_->reader = op;
  state_->into = into;
  state_->advance();
}

void TlsSocket::write(std::span<const asio::const_buffer> from, OperationRef op) {
  if (from.empty()) return state_->operations.complete(op, {});
  state_->writer = op;
  state_->from = from.front();
  state_->advance();
}

// The peer is told if the stream takes that at once.
void TlsSocket::close() {
  State& state = *state_;
  if (!state.ended && SSL_is_init_finished(state.ssl.get()) == 1) SSL_shutdown(state.ssl.get());
  state.ended = asio::error::operation_aborted;
  state.advance();
  state.stream.close();
}

Address TlsSocket::peer() const { return state_->stream.peer(); }

}  // namespace dogfs::net
