// Drawn runs of the simulator that once failed for a bug of the nodes.

#include "sim/run/run.h"
#include "sim/run/swarm.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

// 250: a leader that had applied nothing yet took the cluster for one of an earlier version.
// 815: a newcomer with a hung disk was waited for. 895: the model saw a replaced directory first,
// the state machine a file in the way. 527: a run in which nearly everything is refused. 972: all
// disks of a chunk server hung for so long that it gave them up, and ended. 1455: a server that had
// asked for its own place with a blank directory was back, and the newcomer awaited for ever.
// 364: a repair was checked by a second one, from sources that could not be read. 16: a cluster
// that was too small was told as a condition that did not hold. 295: a listing missed the object of
// a directory that had just been made anew. 1550, 3368: one failed read made a sound directory a
// restored copy. 3504: a blank directory took the name of a server that had just come to count as
// gone. 4036: a disk that was given up after passing errors was needed beside a paused server.
TEST_CASE("drawn runs that failed once pass") {
  for (const uint64_t seed :
       {250, 527, 815, 895, 972, 1455, 364, 16, 295, 1550, 3368, 3504, 4036}) {
    const RunResult result = run_scenario(draw_scenario(seed), seed, {});
    CAPTURE(seed);
    for (const Violation& violation : result.violations)
      FAIL_CHECK(oracle_name(violation.oracle), ": ", violation.text);
    CHECK(result.ok());
  }
}

}  // namespace
}  // namespace dogfs::sim
