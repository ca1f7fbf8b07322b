#include "net/system_secrets.h"

#include <openssl/rand.h>

#include "core/base/check.h"

namespace dogfs::net {
namespace {

class SystemSecrets final : public Secrets {
 public:
  void fill(std::span<uint8_t> bytes) override {
    CHECK(RAND_priv_bytes_ex(nullptr, bytes.data(), bytes.size(), 0) == 1,
          "OpenSSL has no source of randomness");
  }
};

}  // namespace

Secrets& system_secrets() {
  static SystemSecrets secrets;
  return secrets;
}

}  // namespace dogfs::net
