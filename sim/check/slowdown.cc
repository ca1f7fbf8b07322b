#include "sim/check/slowdown.h"

namespace dogfs::sim {
namespace {

constexpr int kSlowdownFactorMax = 3;

}  // namespace

void check_slowdown(const WireRecord& slow, const WireRecord& dead, Violations& violations) {
  const Duration took = slow.ended - slow.began;
  const Duration when_dead = dead.ended - dead.began;
  const Duration allowed = kSlowdownFactorMax * when_dead;
  if (dead.refusal)
    violations.add({.oracle = Oracle::kService, .when = slow.ended},
                   "{} fails when these servers are dead instead: {}", slow.what, *dead.refusal);
  else if (slow.refusal)
    violations.add({.oracle = Oracle::kService, .when = slow.ended},
                   "{} fails, although it succeeds when these servers are dead: {}", slow.what,
                   *slow.refusal);
  else if (took > allowed)
    violations.add({.oracle = Oracle::kService, .when = slow.ended, .limit = limit_text(allowed)},
                   "{} takes {} ms, and only {} ms when these servers are dead", slow.what,
                   to_ms(took), to_ms(when_dead));
}

}  // namespace dogfs::sim
