#include "sim/world/tls.h"

#include <cstring>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include "core/crypto/signing.h"
#include "sim/world/connection.h"
#include "sim/world/process.h"

namespace dogfs::sim {
namespace {

// The first byte of a handshake message. One field follows: a four-byte length and the content. A
// peer's identity nests further fields: its key, and then its certificates.
constexpr char kHandshakeRecord = 0x16;
constexpr size_t kLengthBytes = sizeof(uint32_t);
constexpr size_t kHandshakeBytesMax = 100 << 10;  // OpenSSL's limit for a chain

std::string tls_field(std::string_view content) {
  const auto length = static_cast<uint32_t>(content.size());
  std::string field(kLengthBytes, '\0');
  std::memcpy(field.data(), &length, kLengthBytes);
  return field.append(content);
}

size_t tls_length(std::string_view field) {
  uint32_t length = 0;
  std::memcpy(&length, field.data(), kLengthBytes);
  return length;
}

std::unexpected<Error> tls_failure(std::string_view cause) {
  return fail(Code::kUnavailable, "the TLS handshake failed: {}", cause);
}

Result<TlsProof> parse_proof(std::string_view fields) {
  TlsProof proof;
  while (fields.size() >= kLengthBytes && tls_length(fields) <= fields.size() - kLengthBytes) {
    proof.chain.emplace_back(fields.substr(kLengthBytes, tls_length(fields)));
    fields.remove_prefix(kLengthBytes + proof.chain.back().size());
  }
  const auto key = proof.chain.empty() ? std::nullopt : crypto::key_from(proof.chain.front());
  if (!key || !fields.empty()) return tls_failure("the peer showed no key");
  proof.key = *key;
  proof.chain.erase(proof.chain.begin());
  return proof;
}

Task<Result<void>> send_handshake(Stream& stream, std::string content) {
  const std::string message = kHandshakeRecord + tls_field(content);
  const auto [error, sent] = co_await asio::async_write(stream, asio::buffer(message),
                                                        asio::as_tuple(asio::use_awaitable));
  if (error) co_return tls_failure(error.message());
  co_return Result<void>();
}

Task<Result<std::string>> receive_exactly(Stream& stream, size_t count) {
  std::string bytes(count, '\0');
  const auto [error, received] =
      co_await asio::async_read(stream, asio::buffer(bytes), asio::as_tuple(asio::use_awaitable));
  if (error) co_return tls_failure(error.message());
  co_return bytes;
}

Task<Result<std::string>> receive_handshake(Stream& stream) {
  CO_TRY(header, co_await receive_exactly(stream, 1 + kLengthBytes));
  if (header.front() != kHandshakeRecord) co_return tls_failure("the peer does not speak TLS");
  const size_t length = tls_length(std::string_view(header).substr(1));
  if (length > kHandshakeBytesMax) co_return tls_failure("a message is too long");
  co_return co_await receive_exactly(stream, length);
}

// Every simulated stream has a ConnectionSocket, so the cast is safe.
std::unique_ptr<ConnectionSocket> socket_of(Stream stream) {
  return std::unique_ptr<ConnectionSocket>(
      static_cast<ConnectionSocket*>(stream.release().release()));
}

}  // namespace

Task<Result<Stream>> ModelledTls::start(Stream stream, std::shared_ptr<const TlsIdentity> self) {
  auto socket = socket_of(std::move(stream));
  socket->protect();
  stream = Stream(process_, std::move(socket));
  CO_TRY_VOID(co_await send_handshake(stream, "hello"));
  CO_TRY(shown, co_await receive_handshake(stream));
  CO_TRY(proof, parse_proof(shown));
  CO_TRY_VOID(co_await send_handshake(stream, message_of(std::move(self))));
  co_return with_proof(std::move(stream), std::move(proof));
}

Task<Result<Stream>> ModelledTls::accept(Stream stream, Network::IdentitySource self) {
  auto socket = socket_of(std::move(stream));
  co_await suspend(process_, [waiting = socket.get()](OperationRef op) { waiting->peek(op); });
  const bool is_tls = socket->next_byte() == kHandshakeRecord;
  stream = Stream(process_, std::move(socket));
  if (!is_tls) co_return stream;
  CO_TRY_VOID(co_await receive_handshake(stream));
  auto identity = self();
  if (identity == nullptr) co_return tls_failure("this server has no key");
  CO_TRY_VOID(co_await send_handshake(stream, message_of(std::move(identity))));
  CO_TRY(shown, co_await receive_handshake(stream));
  CO_TRY(proof, parse_proof(shown));
  co_return with_proof(std::move(stream), std::move(proof));
}

std::string ModelledTls::message_of(std::shared_ptr<const TlsIdentity> self) {
  if (self == last_) return last_message_;
  last_ = std::move(self);
  last_message_ = tls_field(crypto::view(crypto::public_key(last_->seed)));
  for (const std::string& certificate : last_->proof.chain) last_message_ += tls_field(certificate);
  return last_message_;
}

Stream ModelledTls::with_proof(Stream stream, TlsProof proof) {
  auto socket = socket_of(std::move(stream));
  socket->set_proof(std::move(proof));
  return {process_, std::move(socket)};
}

}  // namespace dogfs::sim
