#pragma once
// The dates of the certificates in a TLS context, in seconds since 1970. Plain functions; the
// context stays with its owner.

#include <cstdint>
#include <string_view>
#include <vector>

#include "core/base/error.h"

struct ssl_ctx_st;

namespace dogfs::net {

struct CertificateDates {
  int64_t begins = 0;
  int64_t ends = 0;

  // Fails with kInvalid outside the validity period. The message begins with `subject`.
  Result<void> check(int64_t now, std::string_view subject) const;
};

// The validity periods of the context's certificate chain, leaf certificate first.
std::vector<CertificateDates> dates_of_chain(ssl_ctx_st* context);
std::vector<CertificateDates> dates_of_authorities(ssl_ctx_st* context);

}  // namespace dogfs::net
