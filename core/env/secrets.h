#pragma once
// Secrets: where keys come from. In the real world OpenSSL's generator, which the kernel seeds; in
// the simulator a stream of the run's seed, so that a secure run can be replayed.

#include <cstdint>
#include <span>

namespace dogfs {

class Secrets {
 public:
  virtual ~Secrets() = default;
  virtual void fill(std::span<uint8_t> bytes) = 0;
};

}  // namespace dogfs
