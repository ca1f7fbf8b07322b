// Tests how long the gateway delays its refusals after failed logins from one address.
#include "nodes/gateway/auth/failed_logins.h"

#include "tests/doctest.h"

namespace dogfs::nodes {

TEST_CASE("after ten failed logins the refusals of an address slow down, and later recover") {
  LoginDelays delays;
  const Instant begin(1h);
  for (int i = 0; i < 10; ++i) CHECK(delays.add("2001:db8::1", begin) == 0s);
  for (const Duration expected : {100ms, 200ms, 400ms, 800ms, 1600ms, 3200ms, 3200ms})
    CHECK(delays.add("2001:db8::2", begin) == expected);
  CHECK(delays.add("2001:db8:0:1::1", begin) == 0s);
  CHECK(delays.add("192.0.2.1", begin) == 0s);
  CHECK(delays.add("2001:db8::1", begin + 30s) == 200ms);
  CHECK(delays.add("2001:db8::1", begin + 2min) == 0s);
}

}  // namespace dogfs::nodes
