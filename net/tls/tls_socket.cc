#include "net/tls/tls_socket.h"

#include <algorithm>
#include <cstring>
#include <vector>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "core/base/check.h"

namespace dogfs::net {
namespace {

constexpr size_t kRecordBytes = SSL3_RT_MAX_PLAIN_LENGTH;
// Bytes of one read or write of the stream. A burst saves system calls and stays in the processor's
// cache; a connection has such buffers only while a long transfer lasts.
constexpr size_t kHandshakeInputBytes = 2 << 10;
constexpr size_t kQuietBytes = 17 << 10;
constexpr size_t kBurstBytes = 256 << 10;
// A peer that provokes alerts and never reads them ends its connection here.
constexpr size_t kUnsentBytesMax = 2 * kBurstBytes;

std::string der_of(const X509* certificate) {
  std::string der(static_cast<size_t>(std::max(i2d_X509(certificate, nullptr), 0)), '\0');
  auto* at = reinterpret_cast<unsigned char*>(der.data());
  if (!der.empty()) i2d_X509(certificate, &at);
  return der;
}

}  // namespace

std::string take_tls_error() {
  const auto error = ERR_get_error();
  ERR_clear_error();
  if (ERR_SYSTEM_ERROR(error)) return std::strerror(ERR_GET_REASON(error));
  const char* reason = ERR_reason_error_string(error);
  return reason == nullptr ? "an unknown error of TLS" : reason;
}

// OpenSSL reads from `input` and writes to `output`, and never waits.
struct TlsSocket::State : std::enable_shared_from_this<State> {
  State(Operations& o, Stream s, SSL* session)
      : operations(o), ssl(session, SSL_free), stream(std::move(s)) {
    BIO* const buffers = BIO_new(buffer_method());
    CHECK(buffers != nullptr);
    BIO_set_data(buffers, this);
    BIO_set_init(buffers, 1);
    SSL_set_bio(session, buffers, buffers);
    SSL_set_mode(session, SSL_MODE_RELEASE_BUFFERS);
  }

  static const BIO_METHOD* buffer_method();
  static int give_input(BIO* bio, char* into, size_t room, size_t* count);
  static int take_output(BIO* bio, const char* from, size_t size, size_t* count);

  void advance();
  void decrypt();
  void encrypt();
  bool succeeded(int result);
  void send();
  void sent(error_code error, size_t count);
  void receive();
  void end(error_code error) { read_error = write_error = error; }

  Operations& operations;
  std::unique_ptr<SSL, decltype(&SSL_free)> ssl;
  std::unique_ptr<char[]> input;
  size_t input_size = 0;
  size_t input_begin = 0;
  size_t input_end = 0;
  std::string output;
  std::string wire;  // lent to the stream; empty when nothing is being sent
  size_t wire_begin = 0;
  Stream stream;  // closed before the buffers go
  std::function<void(std::string)> failed;
  std::string failure;
  // Apart, so that a peer's last words can be read after a write has failed.
  error_code read_error;
  error_code write_error;
  bool established = false;
  bool receiving = false;

  OperationRef shaker;
  OperationRef reader;
  asio::mutable_buffer into;
  OperationRef room_waiter;        // until the stream has taken the wire
  OperationRef room_waiter_below;  // from then on
  OperationRef writer;
  std::vector<asio::const_buffer> from;
  size_t taken = 0;  // of those; the writer hears of it when the stream has it
};

const BIO_METHOD* TlsSocket::State::buffer_method() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* const made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "dogfs");
    CHECK(made != nullptr);
    BIO_meth_set_read_ex(made, give_input);
    BIO_meth_set_write_ex(made, take_output);
    BIO_meth_set_ctrl(made, [](BIO*, int command, long, void*) -> long {
      return command == BIO_CTRL_FLUSH ? 1 : 0;
    });
    return made;
  }();
  return method;
}

int TlsSocket::State::give_input(BIO* bio, char* into, size_t room, size_t* count) {
  State& state = *static_cast<State*>(BIO_get_data(bio));
  BIO_clear_retry_flags(bio);
  *count = std::min(room, state.input_end - state.input_begin);
  if (*count == 0) {
    BIO_set_retry_read(bio);
    return 0;
  }
  std::memcpy(into, state.input.get() + state.input_begin, *count);
  state.input_begin += *count;
  return 1;
}

int TlsSocket::State::take_output(BIO* bio, const char* from, size_t size, size_t* count) {
  State& state = *static_cast<State*>(BIO_get_data(bio));
  BIO_clear_retry_flags(bio);
  if (state.output.size() + size > kUnsentBytesMax) return 0;
  state.output.append(from, size);
  *count = size;
  return 1;
}

void TlsSocket::State::advance() {
  ERR_clear_error();
  if (!established && !read_error && !write_error)
    established = succeeded(SSL_do_handshake(ssl.get()));
  if (established && !read_error && operations.pending(reader)) decrypt();
  if (established && !write_error && taken == 0 && operations.pending(writer)) encrypt();
  send();
  if (!established && (read_error || write_error)) end(read_error ? read_error : write_error);
  if (established || read_error) operations.complete(shaker, {});
  if (read_error) operations.complete(reader, read_error);
  if (write_error) operations.complete(room_waiter, write_error);
  if (wire.empty() && operations.pending(room_waiter)) {
    room_waiter_below = std::exchange(room_waiter, {});
    stream.wait_for_room(room_waiter_below);
  }
  if (write_error)
    operations.complete(writer, write_error);
  else if (taken > 0 && wire.empty())
    operations.complete(writer, {}, std::exchange(taken, 0));
}

void TlsSocket::State::decrypt() {
  size_t total = 0;
  const auto more_is_here = [this] { return input_begin < input_end; };
  do {
    size_t count = 0;
    const auto rest = into + total;
    if (!succeeded(SSL_read_ex(ssl.get(), rest.data(), rest.size(), &count))) break;
    total += count;
  } while (total < into.size() && more_is_here());
  if (total > 0) operations.complete(reader, {}, total);
}

// Short pieces share a record, since each record costs as much as a kilobyte of its bytes.
void TlsSocket::State::encrypt() {
  std::array<char, kRecordBytes> joined;  // NOLINT: written before it is read
  std::span<asio::const_buffer> rest(from);
  const size_t total = std::min(asio::buffer_size(from), kBurstBytes);
  output.reserve(output.size() + total + total / 128 + 64);
  while (taken < total) {
    while (rest.front().size() == 0) rest = rest.subspan(1);
    asio::const_buffer record = asio::buffer(rest.front(), kRecordBytes);
    if (record.size() < kRecordBytes && rest.size() > 1)
      record = asio::buffer(joined, asio::buffer_copy(asio::buffer(joined), rest));
    size_t count = 0;
    if (!succeeded(SSL_write_ex(ssl.get(), record.data(), record.size(), &count))) return;
    taken += count;
    for (asio::const_buffer& piece : rest) {
      const size_t part = std::min(count, piece.size());
      piece += part;
      count -= part;
    }
    if (total == kBurstBytes && total - taken < kRecordBytes) return;
  }
}

bool TlsSocket::State::succeeded(int result) {
  if (result == 1) return true;
  switch (SSL_get_error(ssl.get(), result)) {
    case SSL_ERROR_WANT_READ: receive(); return false;
    case SSL_ERROR_ZERO_RETURN: end(asio::error::eof); return false;
    default: break;
  }
  end(asio::error::connection_reset);
  const auto verified = SSL_get_verify_result(ssl.get());
  const std::string why = take_tls_error();
  failure = verified == X509_V_OK ? why : X509_verify_cert_error_string(verified);
  failed(failure);
  return false;
}

void TlsSocket::State::send() {
  if (!wire.empty() || output.empty()) return;
  std::swap(wire, output);
  wire_begin = 0;
  sent({}, stream.write_at_once(std::array<asio::const_buffer, 1>{asio::buffer(wire)}));
}

// Goes on with the rest of the wire.
void TlsSocket::State::sent(error_code error, size_t count) {
  wire_begin += count;
  if (error) {
    write_error = error;  // the wire stays taken, so nothing is sent any more
  } else if (wire_begin < wire.size()) {
    stream.async_write_some(asio::buffer(wire) + wire_begin,
                            [weak = weak_from_this()](error_code result, size_t written) {
                              const auto self = weak.lock();
                              if (!self) return;
                              self->sent(result, written);
                              self->advance();
                            });
  } else {
    const bool burst_ended = wire.capacity() > kQuietBytes && wire.size() < kBurstBytes / 2;
    wire.clear();
    if (burst_ended) wire.shrink_to_fit();
    if (output.empty()) std::swap(wire, output);
  }
}

// Only when OpenSSL has taken all input.
void TlsSocket::State::receive() {
  if (read_error || std::exchange(receiving, true)) return;
  CHECK(input_begin == input_end, "OpenSSL wants to read, and has not taken what came");
  const size_t size = !established                ? kHandshakeInputBytes
                      : input_end >= kRecordBytes ? kBurstBytes
                                                  : kQuietBytes;
  if (std::exchange(input_size, size) != size) input = std::make_unique_for_overwrite<char[]>(size);
  input_begin = input_end = 0;
  stream.async_read_some(asio::buffer(input.get(), size),
                         [weak = weak_from_this()](error_code error, size_t came) {
                           const auto self = weak.lock();
                           if (!self) return;
                           self->receiving = false;
                           self->input_end = came;
                           if (!self->read_error) self->read_error = error;
                           self->advance();
                         });
}

TlsSocket::TlsSocket(Operations& operations, Stream stream, ssl_st* session,
                     std::function<void(std::string)> failed)
    : state_(std::make_shared<State>(operations, std::move(stream), session)) {
  state_->failed = std::move(failed);
}

TlsSocket::~TlsSocket() { close(); }

void TlsSocket::handshake(OperationRef op) {
  state_->shaker = op;
  state_->advance();
}

Result<void> TlsSocket::take_proof() {
  const State& state = *state_;
  if (!state.established)
    return fail(Code::kUnavailable, "the TLS handshake with {} failed: {}", peer().to_string(),
                state.failure.empty() ? state.read_error.message() : state.failure);
  const SSL* const ssl = state.ssl.get();
  const X509* const own = SSL_get0_peer_certificate(ssl);
  if (own == nullptr) return {};
  TlsProof proof;
  const EVP_PKEY* const key = X509_get0_pubkey(own);
  size_t size = proof.key.size();
  if (key == nullptr || EVP_PKEY_get_id(key) != EVP_PKEY_ED25519 ||
      EVP_PKEY_get_raw_public_key(key, proof.key.data(), &size) != 1)
    return fail(Code::kUnavailable, "the key of {} is not Ed25519", peer().to_string());
  // Only a client finds the peer's own certificate in the chain (SSL_get_peer_cert_chain(3)).
  if (SSL_is_server(ssl) == 1) proof.chain.push_back(der_of(own));
  const auto* const chain = SSL_get_peer_cert_chain(ssl);
  for (int i = 0; i < sk_X509_num(chain); ++i)
    proof.chain.push_back(der_of(sk_X509_value(chain, i)));
  proof_ = std::move(proof);
  return {};
}

void TlsSocket::read(asio::mutable_buffer into, OperationRef op) {
  if (into.size() == 0) return state_->operations.complete(op, {});
  state_->reader = op;
  state_->into = into;
  state_->advance();
}

void TlsSocket::write(std::span<const asio::const_buffer> from, OperationRef op) {
  if (asio::buffer_size(from) == 0) return state_->operations.complete(op, {});
  state_->writer = op;
  state_->from.assign(from.begin(), from.end());
  state_->advance();
}

// The caller may pause now, so the buffers of a burst are freed.
size_t TlsSocket::room(size_t unsent_max) {
  State& state = *state_;
  if (!state.wire.empty() && !state.write_error) return 0;
  for (std::string* buffer : {&state.wire, &state.output})
    if (buffer->empty()) buffer->shrink_to_fit();
  const size_t room = state.stream.room(unsent_max);
  return room - room / 128;  // for the headers and tags of records
}

void TlsSocket::wait_for_room(OperationRef op) {
  state_->room_waiter = op;
  state_->advance();
}

// The peer is told if the stream takes that at once.
void TlsSocket::close() {
  State& state = *state_;
  // The stream takes no write while somebody waits for its room.
  state.operations.complete(state.room_waiter_below, asio::error::operation_aborted);
  if (state.established && !state.write_error) SSL_shutdown(state.ssl.get());
  state.end(asio::error::operation_aborted);
  state.advance();
  state.stream.close();
}

Address TlsSocket::peer() const { return state_->stream.peer(); }

bool TlsSocket::is_local() const { return state_->stream.is_local(); }

}  // namespace dogfs::net
