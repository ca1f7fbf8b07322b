#include "core/base/backoff.h"

#include "tests/doctest.h"

namespace dogfs {

TEST_CASE("pauses double up to the longest, and begin again after a reset") {
  Backoff backoff(50ms, 300ms);
  for (const int64_t expected : {50, 100, 200, 300, 300}) CHECK(to_ms(backoff.next()) == expected);
  backoff.reset();
  CHECK(to_ms(backoff.next()) == 50);
}

TEST_CASE("no number of attempts overflows a pause") {
  const Backoff backoff(1h, Duration::max());
  for (uint64_t pauses = 0; pauses < 200; ++pauses)
    CHECK(backoff.after(pauses).count() <= backoff.after(pauses + 1).count());
  CHECK(backoff.after(UINT64_MAX).count() == Duration::max().count());
}

TEST_CASE("jitter spreads a pause over its upper half") {
  Random random(1);
  int early = 0;
  for (int i = 0; i < 1000; ++i) {
    const Duration pause = with_jitter(1s, random);
    CHECK((pause >= 500ms && pause <= 1s));
    early += pause < 750ms;
  }
  CHECK((early > 400 && early < 600));
}

}  // namespace dogfs
