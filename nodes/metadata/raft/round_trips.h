#pragma once
// How many round trips between metadata servers a wait allows for (RaftHost::stretched). The
// caller's own link does not tell: a near leader may have far voters.
// Each count has room for one lost packet.

namespace dogfs::nodes::round_trips {

// A commit or a read barrier, after the one that is under way.
inline constexpr int kCommit = 4;
// A call that a group's leader commits, and the search for that leader.
inline constexpr int kGroupCall = 8;
// Locks, decision and outcomes, after those of a rival.
inline constexpr int kTransaction = 16;
// An election timeout, the votes and a first commit.
inline constexpr int kElection = 24;

}  // namespace dogfs::nodes::round_trips
