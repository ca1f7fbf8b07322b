#include "tools/bench/security/plain_exchange.h"

#include <array>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/crypto/signing.h"
#include "core/trust/certificate.h"
#include "net/tls/tls_socket.h"
#include "tools/bench/data/loopback.h"

namespace dogfs::tool {
namespace {

using BioChain = std::unique_ptr<BIO, decltype(&BIO_free_all)>;

double own_thread_cpu_us() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return static_cast<double>(time.tv_sec) * 1e6 + static_cast<double>(time.tv_nsec) / 1e3;
}

// Takes ownership of the descriptor. Returns null for -1.
BioChain own_descriptor(int descriptor) {
  return {descriptor < 0 ? nullptr : BIO_new_fd(descriptor, BIO_CLOSE), BIO_free_all};
}

int descriptor_in(const BioChain& chain) {
  return static_cast<int>(BIO_get_fd(chain.get(), nullptr));
}

// Opens a loopback TCP connection, and returns the client's end and the server's end.
Result<std::array<BioChain, 2>> connect_plain_ends() {
  uint16_t port = 0;
  const BioChain listener = own_descriptor(listen_on_loopback(port));
  BioChain client = own_descriptor(listener ? connect_on_loopback(port) : -1);
  BioChain server = own_descriptor(
      client ? ::accept4(descriptor_in(listener), nullptr, nullptr, SOCK_CLOEXEC) : -1);
  if (!server)
    return fail(Code::kIo, "the baseline cannot connect over loopback: {}", std::strerror(errno));
  const int on = 1;
  for (const int socket : {descriptor_in(client), descriptor_in(server)})
    ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return std::array{std::move(client), std::move(server)};
}

// Starts TLS on the connection, with buffering so that many records share a system call.
bool start_plain_tls(BioChain& end, bool is_client) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_method()),
                                                                  SSL_CTX_free);
  const crypto::Key seed{1};
  const std::string der = trust::certify_self(seed);
  if (!context || SSL_CTX_set_min_proto_version(context.get(), TLS1_3_VERSION) != 1 ||
      SSL_CTX_set_ciphersuites(context.get(), "TLS_AES_128_GCM_SHA256") != 1 ||
      SSL_CTX_set_max_send_fragment(context.get(), net::TlsSocket::kRecordBytes) != 1 ||
      SSL_CTX_set_num_tickets(context.get(), 0) != 1 ||
      SSL_CTX_use_certificate_ASN1(context.get(), static_cast<int>(der.size()),
                                   crypto::bytes_of(der)) != 1 ||
      SSL_CTX_use_PrivateKey(context.get(), crypto::openssl_private_key(seed).get()) != 1)
    return false;
  end.reset(BIO_push(BIO_new(BIO_f_buffer()), end.release()));
  if (BIO_set_read_buffer_size(end.get(), 128 << 10) != 1 ||
      BIO_set_write_buffer_size(end.get(), 1 << 20) != 1)
    return false;
  end.reset(BIO_push(BIO_new_ssl(context.get(), is_client ? 1 : 0), end.release()));
  return BIO_do_handshake(end.get()) == 1;
}

bool read_from_end(const BioChain& end, std::span<char> into) {
  for (size_t count = 0; !into.empty(); into = into.subspan(count))
    if (BIO_read_ex(end.get(), into.data(), into.size(), &count) != 1) return false;
  return true;
}

bool write_to_end(const BioChain& end, std::span<const char> from) {
  for (size_t count = 0; !from.empty(); from = from.subspan(count))
    if (BIO_write_ex(end.get(), from.data(), from.size(), &count) != 1) return false;
  return BIO_flush(end.get()) == 1;
}

// Runs the client side, and returns its CPU time, or nothing on failure. Closing `end` stops the
// server side.
std::optional<double> ask_plainly(BioChain end, const PlainExchange& exchange) {
  if (exchange.tls && !start_plain_tls(end, true)) return std::nullopt;
  const std::vector<char> requests(exchange.in_flight * exchange.request_bytes);
  std::vector<char> replies(exchange.in_flight * exchange.reply_bytes);
  const double before = own_thread_cpu_us();
  for (uint64_t batch = 0; batch < exchange.batches; ++batch)
    if (!write_to_end(end, requests) || !read_from_end(end, replies)) return std::nullopt;
  return own_thread_cpu_us() - before;
}

std::optional<double> reply_plainly(BioChain end, const PlainExchange& exchange,
                                    const BioChain& file) {
  if (exchange.tls && !start_plain_tls(end, false)) return std::nullopt;
  const size_t together = file ? 1 : exchange.in_flight;
  std::vector<char> requests(together * exchange.request_bytes);
  std::vector<char> replies(together * exchange.reply_bytes);
  const off_t size = std::ssize(replies);
  const off_t file_size = file ? ::lseek(descriptor_in(file), 0, SEEK_END) : 0;
  const auto reply = [&](off_t offset) {
    if (exchange.sendfile)
      return ::sendfile(descriptor_in(end), descriptor_in(file), &offset, replies.size()) == size;
    if (file && ::pread(descriptor_in(file), replies.data(), replies.size(), offset) != size)
      return false;
    return write_to_end(end, replies);
  };
  const double before = own_thread_cpu_us();
  off_t offset = 0;
  for (uint64_t done = 0; done < exchange.batches * exchange.in_flight; done += together) {
    if (!read_from_end(end, requests) || !reply(offset)) return std::nullopt;
    offset = offset + 2 * size <= file_size ? offset + size : 0;
  }
  return own_thread_cpu_us() - before;
}

}  // namespace

Result<double> plain_exchange_cpu_us(const PlainExchange& exchange) {
  const BioChain file = own_descriptor(::open(exchange.file.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file && !exchange.file.empty())
    return fail(Code::kIo, "cannot open {}: {}", exchange.file.string(), std::strerror(errno));
  TRY(ends, connect_plain_ends());
  std::optional<double> server_us;
  std::thread server([&] { server_us = reply_plainly(std::move(ends[1]), exchange, file); });
  const std::optional<double> client_us = ask_plainly(std::move(ends[0]), exchange);
  server.join();
  if (!client_us || !server_us)
    return fail(Code::kIo, "the baseline's connection {} TLS ended early",
                exchange.tls ? "with" : "without");
  return (*client_us + *server_us) / static_cast<double>(exchange.batches * exchange.in_flight);
}

double aes_pass_cpu_us(uint64_t mib) {
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> cipher(EVP_CIPHER_CTX_new(),
                                                                               EVP_CIPHER_CTX_free);
  std::array<unsigned char, SSL3_RT_MAX_PLAIN_LENGTH> block{};
  CHECK(cipher &&
        EVP_EncryptInit(cipher.get(), EVP_aes_128_gcm(), block.data(), block.data()) == 1);
  const double before = own_thread_cpu_us();
  int count = 0;
  for (uint64_t done = 0; done < mib * limits::kMiB; done += block.size())
    CHECK(EVP_EncryptUpdate(cipher.get(), block.data(), &count, block.data(),
                            SSL3_RT_MAX_PLAIN_LENGTH) == 1);
  return own_thread_cpu_us() - before;
}

}  // namespace dogfs::tool
