#pragma once
// How many round trips between metadata servers a wait allows for (RaftHost::stretched). The
// caller's own link does not tell: a near leader may have far voters. Each count allows for one
// lost packet.

namespace dogfs::nodes::round_trips {

// Round trips for a commit or a read barrier that waits for the previous one.
inline constexpr int kCommit = 4;
// Round trips for a call that a group's leader commits, and the search for that leader.
inline constexpr int kGroupCall = 8;
// Round trips for a transaction's locks, decision and outcomes, after a conflicting transaction.
inline constexpr int kTransaction = 16;
// Round trips for an election timeout, the votes and a first commit.
inline constexpr int kElection = 24;

}  // namespace dogfs::nodes::round_trips
