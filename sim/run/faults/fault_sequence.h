#pragma once
// FaultSequence: scripted combinations of faults that chance would hardly produce. They may take
// down more servers than the cluster tolerates, but never destroy more data than it tolerates.

#include <string>
#include <vector>

#include "core/base/random.h"
#include "sim/run/scenario/scenario.h"

namespace dogfs::sim {

// The fault sequences are timed for the election timeouts that this Raft tick gives.
inline constexpr Duration kSequenceTick = 50ms;

class FaultSequence {
 public:
  // Each member function adds its faults to `faults`, from a time between `earliest` and `latest`.
  FaultSequence(Random random, Duration earliest, Duration latest, std::vector<Fault>& faults);

  // A follower whose disk hangs is asked for its vote. Then the power fails everywhere, and the
  // candidate that it voted for comes back last.
  void vote_on_a_hung_disk();
  // One server lags, and a second loses its disk. The third, which alone has the newest entries, is
  // down when the first two meet.
  void return_with_a_blank_disk();
  // One server starts with its disk unmounted, rejoins without it, and gets the disk back later.
  void disk_mounted_late();
  // One server's log is corrupted, which goes unnoticed until the server restarts.
  void damage_in_the_log();
  // A leader whose disk hangs reaches one follower, not the other.
  void leader_keeps_one_follower();
  // Forces several changes of leader in a row.
  void leaders_come_and_go();
  // Delays votes and pre-votes by a large part of the election timeout.
  void elections_over_slow_links();
  // Figure 8 of the Raft paper. A leader is cut off from its peers, not from its clients; so is the
  // next, as soon as it is elected. The first returns, leads again, and loses power before the
  // entries of its new term are durable; then the second returns.
  void entries_of_an_earlier_term();
  // A leader is paused while it is replaced. It resumes cut off from its peers, and some clients
  // still send it requests.
  void leader_wakes_up_deposed();
  // Partitions chunk servers from each other. Then one is down until its blocks are sealed.
  void primary_is_alone_and_dies();

 private:
  Fault& add(FaultKind kind, std::string victim, Duration after, Duration lasts);

  Random random_;
  std::vector<Fault>& faults_;
  Duration at_;
  std::string servers_[3] = {"meta-1", "meta-2", "meta-3"};
};

}  // namespace dogfs::sim
