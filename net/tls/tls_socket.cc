#include "net/tls/tls_socket.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>
#include <vector>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "core/base/check.h"
#include "core/base/thread_work.h"
#include "net/tls/tls_transport.h"

namespace dogfs::net {
namespace {

constexpr size_t kRecordBytes = TlsSocket::kRecordBytes;
static_assert(kRecordBytes <= SSL3_RT_MAX_PLAIN_LENGTH);
// A receiver sees only whole records. So the first records to another machine fit a packet each,
// and the receiver can measure a narrow link before the first stall.
constexpr size_t kFirstRecordBytes = 1200;
constexpr size_t kFirstRecordsTotalBytes = 64 << 10;
// The most bytes of TLS records per send call: enough for a 512 KiB RPC frame with its header.
constexpr size_t kBurstBytes = (512 << 10) + kRecordBytes;
static_assert(kBurstBytes + kRecordBytes <= TlsMemory::kBlockBytes);
// The most bytes per socket read, so that they are still in the CPU cache when they are decrypted.
constexpr size_t kInputBytesMax = 129 << 10;
constexpr size_t kInputAheadBytes = 2 << 10;
// After this many reads the socket yields to the event loop, even if the records held no data.
constexpr int kReadsInTurnMax = 5;

std::unique_ptr<TlsTransport> tls_transport_of(Stream stream) {
  std::unique_ptr<TlsTransport> carrier(dynamic_cast<TlsTransport*>(stream.release().release()));
  CHECK(carrier != nullptr, "TLS needs a plain stream of the real network");
  return carrier;
}

// Cuts the pieces of a write into the contents of records.
class TlsRecordSplitter {
 public:
  explicit TlsRecordSplitter(std::span<const asio::const_buffer> pieces) : later_(pieces) {
    take(0);
  }

  bool done() const { return piece_.size() == 0; }

  // Short pieces share a record, since a record costs more than their copy.
  asio::const_buffer next(size_t size_max) {
    if (piece_.size() >= size_max || later_.empty()) return take(size_max);
    size_t size = 0;
    while (size < size_max && !done())
      size += asio::buffer_copy(asio::buffer(joined_) + size, take(size_max - size));
    thread_work.copied_bytes += size;
    return {joined_.data(), size};
  }

 private:
  asio::const_buffer take(size_t size_max) {
    const asio::const_buffer taken = asio::buffer(piece_, size_max);
    for (piece_ += taken.size(); done() && !later_.empty(); later_ = later_.subspan(1))
      piece_ = later_[0];
    return taken;
  }

  asio::const_buffer piece_;
  std::span<const asio::const_buffer> later_;
  std::array<char, kRecordBytes> joined_;
};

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

// The state of a TLS connection. OpenSSL does its I/O through two BIO callbacks that never block.
struct TlsSocket::State : std::enable_shared_from_this<State> {
  State(Operations& o, Stream stream, SSL* session, std::shared_ptr<TlsMemory> shared)
      : operations(o),
        memory(std::move(shared)),
        ssl(session, SSL_free),
        carrier(tls_transport_of(std::move(stream))) {
    BIO* const buffers = BIO_new(buffer_method());
    CHECK(buffers != nullptr);
    BIO_set_data(buffers, this);
    BIO_set_init(buffers, 1);
    SSL_set_bio(session, buffers, buffers);
  }
  ~State() { memory->forget(ssl.get()); }

  static const BIO_METHOD* buffer_method();
  static int bio_read_callback(BIO* bio, char* into, size_t room, size_t* count);
  static int bio_write_callback(BIO* bio, const char* from, size_t size, size_t* count);

  void advance();
  void report_taken();
  void enter_openssl();
  void shake_hands();
  void decrypt();
  size_t encrypt(std::span<const asio::const_buffer> pieces);
  bool succeeded(int result);
  bool can_receive() const { return reads_left > 0 && !read_error && carrier->may_have_bytes(); }
  void receive(size_t asked);
  void await_input();
  std::span<const char> send_at_once(std::span<const char> last);
  void send();
  void sent(error_code error, size_t count);
  void end(error_code error) { read_error = write_error = error; }

  Operations& operations;
  std::shared_ptr<TlsMemory> memory;
  std::unique_ptr<SSL, decltype(&SSL_free)> ssl;
  Ciphertext input{*memory};
  Ciphertext output{*memory};
  std::string later_output;  // what OpenSSL writes while a socket write is using `output`
  std::unique_ptr<TlsTransport> carrier;  // declared after the buffers, so it is closed first
  std::function<void(std::string)> failed;
  std::string failure;
  // Separate errors, so that the peer's last bytes can still be read after a write has failed.
  error_code read_error;
  error_code write_error;
  bool established = false;
  bool awaits_input = false;
  bool output_lent = false;
  bool ends_burst = false;  // the record being encrypted is the last of its send call
  int reads_left = 0;
  size_t first_bytes_left = carrier->is_local() ? 0 : kFirstRecordsTotalBytes;

  OperationRef shaker;
  OperationRef reader;
  asio::mutable_buffer into;        // the unfilled rest of the reader's buffer
  OperationRef room_waiter;         // a wait for send space, while encrypted output is still queued
  OperationRef space_waiter_below;  // a wait for send space, once passed on to the transport
  OperationRef writer;
  std::vector<asio::const_buffer> from;
  size_t taken = 0;  // bytes encrypted, but reported as written only once the transport has them
};

const BIO_METHOD* TlsSocket::State::buffer_method() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* const made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "dogfs");
    CHECK(made != nullptr);
    BIO_meth_set_read_ex(made, bio_read_callback);
    BIO_meth_set_write_ex(made, bio_write_callback);
    BIO_meth_set_ctrl(made, [](BIO*, int command, long, void*) -> long {
      return command == BIO_CTRL_FLUSH ? 1 : 0;
    });
    return made;
  }();
  return method;
}

int TlsSocket::State::bio_read_callback(BIO* bio, char* into, size_t room, size_t* count) {
  State& state = *static_cast<State*>(BIO_get_data(bio));
  BIO_clear_retry_flags(bio);
  if (state.input.empty() && state.can_receive()) state.receive(room);
  *count = std::min(room, state.input.bytes().size());
  if (*count == 0) {
    BIO_set_retry_read(bio);
    return 0;
  }
  std::memcpy(into, state.input.bytes().data(), *count);
  thread_work.copied_bytes += *count;
  state.input.drop(*count);
  return 1;
}

// Queues ciphertext, up to a limit that cuts off a peer which provokes alerts but never reads.
int TlsSocket::State::bio_write_callback(BIO* bio, const char* from, size_t size, size_t* count) {
  State& state = *static_cast<State*>(BIO_get_data(bio));
  std::span<const char> record(from, size);
  if (state.output_lent) {
    if (state.later_output.size() + size > kBurstBytes) return 0;
    state.later_output.append(from, size);
  } else {
    if (state.ends_burst) record = state.send_at_once(record);
    if (!state.output.append(record)) return 0;
  }
  *count = size;
  return 1;
}

void TlsSocket::State::advance() {
  reads_left = kReadsInTurnMax;
  if (!established && !read_error && !write_error) shake_hands();
  if (established && !read_error && operations.pending(reader)) decrypt();
  input.shrink();
  send();
  if (established && !write_error && taken == 0 && output.empty() && operations.pending(writer))
    taken = encrypt(from);
  if (!established && (read_error || write_error)) end(read_error ? read_error : write_error);
  if (!read_error && (!established || operations.pending(reader))) await_input();
  if (established || read_error) operations.complete(shaker, {});
  if (read_error) operations.complete(reader, read_error);
  if (write_error) operations.complete(room_waiter, write_error);
  if (output.empty() && operations.pending(room_waiter)) {
    space_waiter_below = std::exchange(room_waiter, {});
    carrier->wait_for_room(space_waiter_below);
  }
  if (write_error)
    operations.complete(writer, write_error);
  else if (taken > 0 && output.empty() && operations.pending(writer))
    report_taken();
}

// Completes the write. After a cancelled write, more may be encrypted than this write holds.
void TlsSocket::State::report_taken() {
  const size_t count = std::min(taken, asio::buffer_size(from));
  taken -= count;
  operations.complete(writer, {}, count);
}

// SSL_get_error() needs an empty queue of errors. A look at the queue is cheaper than clearing it.
void TlsSocket::State::enter_openssl() {
  if (ERR_peek_error() != 0) ERR_clear_error();
  memory->use(ssl.get());
}

void TlsSocket::State::shake_hands() {
  enter_openssl();
  established = succeeded(SSL_do_handshake(ssl.get()));
}

// OpenSSL does not read ahead, so it never holds a whole record that it has not decrypted.
void TlsSocket::State::decrypt() {
  const auto may_yield = [this] {
    return !input.empty() || can_receive() || SSL_pending(ssl.get()) > 0;
  };
  if (!may_yield()) return;
  enter_openssl();
  size_t total = 0;
  do {
    size_t count = 0;
    if (!succeeded(SSL_read_ex(ssl.get(), into.data(), into.size(), &count))) break;
    total += count;
    into += count;
  } while (into.size() > 0 && may_yield());
  if (total > 0) operations.complete(reader, {}, total);
}

// Encrypts one batch of records, and starts to send it. Returns the plaintext bytes consumed.
size_t TlsSocket::State::encrypt(std::span<const asio::const_buffer> pieces) {
  enter_openssl();
  size_t total = 0;
  for (TlsRecordSplitter records(pieces); !records.done() && !ends_burst;) {
    const asio::const_buffer record =
        records.next(first_bytes_left > 0 ? kFirstRecordBytes : kRecordBytes);
    if (record.size() == kFirstRecordBytes)
      first_bytes_left -= std::min(first_bytes_left, record.size());
    // Use the actual ciphertext size, because the peer may have negotiated shorter records.
    ends_burst =
        records.done() || output.bytes().size() + record.size() + kRecordBytes / 2 > kBurstBytes;
    size_t count = 0;
    if (!succeeded(SSL_write_ex(ssl.get(), record.data(), record.size(), &count))) break;
    total += count;
  }
  ends_burst = false;
  send();
  return total;
}

bool TlsSocket::State::succeeded(int result) {
  if (result == 1) return true;
  switch (SSL_get_error(ssl.get(), result)) {
    case SSL_ERROR_WANT_READ: return false;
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

// Reads little more ciphertext than OpenSSL `asked` for or the reader can take, because the
// connection would have to buffer the surplus.
void TlsSocket::State::receive(size_t asked) {
  --reads_left;
  const size_t wanted = std::max(asked, into.size()) + kInputAheadBytes;
  const std::span<char> space = input.space().first(std::min(wanted, kInputBytesMax));
  input.filled(carrier->read_at_once({space.data(), space.size()}, read_error));
}

void TlsSocket::State::await_input() {
  if (std::exchange(awaits_input, true)) return;
  carrier->wait_for_bytes(operations.park([weak = weak_from_this()](error_code error, size_t) {
    const auto self = weak.lock();
    if (!self) return;
    self->awaits_input = false;
    if (!self->read_error) self->read_error = error;
    self->advance();
  }));
}

// Sends the queued ciphertext and then `last`, without blocking. Returns the unsent part of `last`.
std::span<const char> TlsSocket::State::send_at_once(std::span<const char> last) {
  const std::span<const char> first = output.bytes();
  const std::array<asio::const_buffer, 2> both{
      {{first.data(), first.size()}, {last.data(), last.size()}}};
  const size_t sent = carrier->write_at_once(std::span(both).subspan(first.empty() ? 1 : 0));
  const size_t of_first = std::min(sent, first.size());
  output.drop(of_first);
  return last.subspan(sent - of_first);
}

// Starts to send the queued ciphertext. After a failure `output_lent` stays set, which stops sends.
void TlsSocket::State::send() {
  if (output_lent || output.empty()) return;
  send_at_once({});
  if (output.empty()) return;
  output.shrink();
  output_lent = true;
  const asio::const_buffer rest(output.bytes().data(), output.bytes().size());
  carrier->write({&rest, 1},
                 operations.park([weak = weak_from_this()](error_code error, size_t count) {
                   if (const auto self = weak.lock()) self->sent(error, count);
                 }));
}

void TlsSocket::State::sent(error_code error, size_t count) {
  if (error) {
    write_error = error;
  } else {
    output_lent = false;
    output.drop(count);
    if (!output.append(std::exchange(later_output, {}))) end(asio::error::connection_reset);
  }
  advance();
}

TlsSocket::TlsSocket(Operations& operations, Stream stream, ssl_st* session,
                     std::shared_ptr<TlsMemory> memory, std::function<void(std::string)> failed)
    : state_(std::make_shared<State>(operations, std::move(stream), session, std::move(memory))) {
  state_->failed = std::move(failed);
}

TlsSocket::~TlsSocket() { close(); }

void TlsSocket::handshake(OperationRef op) {
  state_->shaker = op;
  state_->advance();
}

Result<void> TlsSocket::record_peer_credentials() {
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

// While ciphertext is still queued, this reports one byte less than it took. The caller must then
// call write(), which waits for the flush, and so cannot close the stream too early.
size_t TlsSocket::write_at_once(std::span<const asio::const_buffer> from) {
  State& state = *state_;
  if (!state.established || state.write_error || state.taken > 0 || !state.output.empty()) return 0;
  const size_t count = state.encrypt(from);
  if (state.write_error) return 0;
  state.taken = state.output.empty() ? 0 : 1;
  return count - state.taken;
}

size_t TlsSocket::room(size_t unsent_max) {
  State& state = *state_;
  if (!state.output.empty() && !state.write_error) return 0;
  const size_t room = state.carrier->room(unsent_max);
  return room - room / 128;  // for the headers and tags of records
}

void TlsSocket::wait_for_room(OperationRef op) {
  state_->room_waiter = op;
  state_->advance();
}

// Sends close_notify only if that is possible without waiting.
void TlsSocket::close() {
  State& state = *state_;
  // End any wait for send space first, because the transport accepts no write during such a wait.
  state.operations.complete(state.space_waiter_below, asio::error::operation_aborted);
  if (state.established && !state.write_error) SSL_shutdown(state.ssl.get());
  state.end(asio::error::operation_aborted);
  state.advance();
  state.carrier->close();
}

Address TlsSocket::peer() const { return state_->carrier->peer(); }

bool TlsSocket::is_local() const { return state_->carrier->is_local(); }

}  // namespace dogfs::net
