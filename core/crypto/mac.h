#pragma once
// HMAC-SHA-256, and keys derived with HKDF. Both are pure; compare a tag with same(), never with
// the equality operator.

#include <memory>
#include <string_view>

#include "core/crypto/key.h"

struct evp_mac_ctx_st;

namespace dogfs::crypto {

// An HMAC that prepares its key once, so that a short message costs only two rounds of SHA-256. One
// thread at a time.
class Mac {
 public:
  explicit Mac(std::string_view key);
  explicit Mac(const Key& key) : Mac(view(key)) {}

  Key of(std::string_view message) const;

 private:
  struct Free {
    void operator()(evp_mac_ctx_st* context) const;
  };
  std::unique_ptr<evp_mac_ctx_st, Free> context_;
};

// HKDF-SHA-256 with `purpose` as the salt and `context` as the information. The secret must be hard
// to guess: this is no hash for passwords.
Key derive(std::string_view secret, std::string_view purpose, std::string_view context = {});

}  // namespace dogfs::crypto
