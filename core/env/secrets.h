#pragma once
// Secrets: the source of random bytes for keys. Real processes use OpenSSL's generator. The
// simulator derives the bytes from its seed, so that runs with encryption can be replayed.

#include <cstdint>
#include <span>

namespace dogfs {

class Secrets {
 public:
  virtual ~Secrets() = default;
  virtual void fill(std::span<uint8_t> bytes) = 0;
};

}  // namespace dogfs
