#pragma once
// FailedLogins: counts, logs and slows down the requests whose credentials are wrong. Only the
// refusal waits, so nobody can lock out or delay a caller who has the right secret. The wait
// depends on the client's address alone, never on the name that it tried. Its memory is fixed.
// Owned by Access; any number of calls at a time.

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/env/task.h"
#include "core/s3/error.h"

namespace dogfs {
class Env;
}

namespace dogfs::nodes {

class HttpExchange;

enum class LoginWay : uint8_t { kS3, kRest, kSso, kSts, kMetrics };
inline constexpr auto kLoginWayNames =
    std::to_array<std::string_view>({"s3", "rest", "sso", "sts", "metrics"});
using LoginCounts = std::array<uint64_t, kLoginWayNames.size()>;  // by LoginWay

// The credentials are wrong. Credentials that are only too old are no guess.
bool is_failed_login(const s3::Error& error);

// The waits alone. Pure.
class LoginDelays {
 public:
  LoginDelays();
  // Notes a failure from this address, and gives the time that its refusal has to wait.
  Duration add(std::string_view host, Instant now);

 private:
  // When all failures of a slot are forgotten. Addresses that share a slot only lengthen each
  // other's refusals, so nothing needs to be evicted.
  std::vector<Instant> forgotten_;
};

class FailedLogins {
 public:
  explicit FailedLogins(Env& env) : env_(env) {}

  // Before the refusal is sent. `reason` goes into the log, and holds no secret.
  Task<> add(HttpExchange& exchange, LoginWay way, std::string reason);
  const LoginCounts& counts() const { return counts_; }

 private:
  Env& env_;
  LoginDelays delays_;
  LoginCounts counts_{};
  Instant next_line_;      // of the log
  uint64_t unlogged_ = 0;  // failures since the last line
};

}  // namespace dogfs::nodes
