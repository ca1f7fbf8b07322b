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

enum class LoginMethod : uint8_t { kS3, kRest, kSso, kSts, kMetrics };
inline constexpr auto kLoginMethodNames =
    std::to_array<std::string_view>({"s3", "rest", "sso", "sts", "metrics"});
using LoginCounts = std::array<uint64_t, kLoginMethodNames.size()>;  // indexed by LoginMethod

// Whether the error means wrong credentials. Expired session credentials do not count as a guess.
bool is_failed_login(const s3::Error& error);

// Computes the delays, without waiting or logging. Pure.
class LoginDelays {
 public:
  LoginDelays();
  // Notes a failure from this address, and gives the time that its refusal has to wait.
  Duration add(std::string_view host, Instant now);

 private:
  // For each slot, the time at which all its failures are forgotten. Addresses that share a slot
  // only lengthen each other's refusals, so nothing needs to be evicted.
  std::vector<Instant> forgotten_;
};

class FailedLogins {
 public:
  explicit FailedLogins(Env& env) : env_(env) {}

  // Counts, logs and waits. Call it before the refusal is sent. `reason` is logged: no secrets.
  Task<> add(HttpExchange& exchange, LoginMethod way, std::string reason);
  const LoginCounts& counts() const { return counts_; }

 private:
  Env& env_;
  LoginDelays delays_;
  LoginCounts counts_{};
  Instant next_line_;      // the earliest time for the next log line
  uint64_t unlogged_ = 0;  // failures since the last line
};

}  // namespace dogfs::nodes
