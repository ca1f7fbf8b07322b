#pragma once
// Sequence: faults that chance alone would hardly bring together. They go beyond the budget in how
// many servers are away, not in what is lost.

#include <string>
#include <vector>

#include "core/base/random.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// The steps of the sequences are timed for the elections of this tick of Raft.
inline constexpr Duration kSequenceTick = 50ms;

class Sequence {
 public:
  // Each member function adds its faults to `faults`, from a time between `earliest` and `latest`.
  Sequence(Random random, Duration earliest, Duration latest, std::vector<Fault>& faults);

  // A follower whose disk hangs is asked for its vote. Then the power fails everywhere, and whom it
  // voted for comes back last.
  void vote_on_a_hung_disk();
  // One server lags; one that did not loses its disk; the third, which holds the rest, is away
  // when the first two meet.
  void return_with_a_blank_disk();
  // One server misses its disk when it starts, joins again without it, and finds it again later.
  void disk_mounted_late();
  // The log of one server rots where nobody looks, until it restarts.
  void damage_in_the_log();
  // A leader whose disk hangs reaches one follower, not the other.
  void leader_holds_on_to_one();
  // Leaders come and go.
  void leaders_come_and_go();
  // Votes and pre-votes are on their way for a good part of an election's timeout.
  void elections_over_slow_links();
  // Figure 8 of the Raft paper. A leader is cut off from its peers, not from its clients; so is the
  // next, as soon as it is elected. The first returns, leads again, and loses power before what it
  // writes in its new term is durable; then the second returns.
  void entries_of_an_earlier_term();
  // A leader stands still while it is replaced. It wakes up without word of its peers, and some
  // clients still ask it.
  void leader_wakes_up_deposed();
  // Chunk servers lose each other. Then one of them is away for so long that its blocks are sealed.
  void primary_is_alone_and_dies();

 private:
  Fault& add(FaultKind kind, std::string victim, Duration after, Duration lasts);

  Random random_;
  std::vector<Fault>& faults_;
  Duration at_;
  std::string servers_[3] = {"meta-1", "meta-2", "meta-3"};
};

}  // namespace dogfs::sim
