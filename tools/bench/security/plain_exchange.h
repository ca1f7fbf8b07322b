#pragma once
// The minimum cost of TLS: two threads exchange requests and replies over loopback, with blocking
// calls and no protocol. With TLS they use OpenSSL's own sockets and buffers, and the cluster's
// cipher. The caller ignores SIGPIPE.

#include <cstddef>
#include <cstdint>
#include <filesystem>

#include "core/base/error.h"

namespace dogfs::tool {

struct PlainExchange {
  bool tls = false;
  size_t request_bytes = 128;
  size_t reply_bytes = 4096;
  size_t in_flight = 1;  // requests that are sent together
  uint64_t batches = 1;  // each batch has `in_flight` requests
  // If set, each reply is the next part of this file, which holds at least one reply. Otherwise the
  // replies of a batch come from memory, in one write.
  std::filesystem::path file = {};
  bool sendfile = false;  // only with a file, and without TLS
};

// The CPU time of both threads for one request, without the handshake. kIo.
Result<double> plain_exchange_cpu_us(const PlainExchange& exchange);

// The CPU time of AES-128-GCM over `mib` MiB, in cached blocks of 16 KiB, as in `openssl speed`.
double aes_pass_cpu_us(uint64_t mib);

}  // namespace dogfs::tool
