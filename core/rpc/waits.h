#pragma once
// The fixed durations that wait for a peer, each with its reason. They bound silence, not the
// duration of a transfer, and a call stretches them on a long link (README.md, "Time limits").
// tools/manual/data/network.md lists them.

#include "core/base/time.h"

namespace dogfs::waits {

// A call may be silent for so many round trips, whatever its limit: a packet may be lost twice.
inline constexpr int kRoundTrips = 4;

// A first look-up of a name. The resolver's defaults allow three name servers two tries of 5 s.
inline constexpr Duration kNameLookUp = 45s;
// Each step of a connection (TCP, TLS, hello), with one lost packet.
inline constexpr Duration kConnect = 2s;
// Between pings, which measure the round trip and show that the peer is there.
inline constexpr Duration kPingEvery = 2s;
// Without a byte, a connection counts as dead: several pings went unanswered.
inline constexpr Duration kConnectionSilence = 8s;
// The most that a congested connection adds to each limit: the time that it needs for 256 KiB.
inline constexpr Duration kStall = 12s;
// For a refused peer to read why. If that takes longer, only the reason is lost.
inline constexpr Duration kGoodbye = 300ms;

// A server that is probably down, or a sign of life that has another route.
inline constexpr Duration kGlance = 250ms;
// A call that a chunk server's next heartbeat waits for.
inline constexpr Duration kInsideHeartbeat = 400ms;
// One of several servers that may know a leader or a group.
inline constexpr Duration kSearch = 500ms;
// An answer that the caller can do without, or soon asks for again.
inline constexpr Duration kOpinion = 1s;
// A step of a transaction in another group. The coordinator must still answer its own caller.
inline constexpr Duration kParticipant = 1200ms;
// All that a server asks of other servers for one request.
inline constexpr Duration kInsideRequest = 1500ms;
// One attempt at one server. A healthy server needs milliseconds.
inline constexpr Duration kAnswer = 2s;
// An answer that needs a disk, a page of rows or a change of leader.
inline constexpr Duration kDiskAnswer = 3s;
// The calls with which a chunk server takes over an append block while a record waits.
inline constexpr Duration kActivation = 4s;
// An answer that waits for further servers and their disks.
inline constexpr Duration kCommit = 5s;
// All attempts of an operation, with time for several elections.
inline constexpr Duration kOperation = 10s;
// Several operations in a row, such as sealing an append block.
inline constexpr Duration kProcedure = 20s;
// A server that runs its command for the master key, which may have to run twice.
inline constexpr Duration kKeyCommand = 25s;
// Work that visits all rows of a group.
inline constexpr Duration kSurvey = 60s;

// Before a writer goes on without a server that failed a moment ago, on a quick network.
inline constexpr Duration kDoubtedServer = 100ms;
// Before a writer moves a stalled shard to a spare server, on a quick network.
inline constexpr Duration kSpareServer = 400ms;
// The least before a client asks other metadata servers about a silent leader.
inline constexpr Duration kSilentLeader = 120ms;
// Before a server that works for a waiting client turns to other servers.
inline constexpr Duration kQuickHedge = 200ms;
// The most before a silent read is also sent elsewhere. Measured reads shorten it.
inline constexpr Duration kHedge = 1s;
// Before a writer goes on without a silent server that it can spare.
inline constexpr Duration kShardLag = 3s;
// Before a client's read fails, with time to ask every other shard.
inline constexpr Duration kShardRead = 6s;
// The same for repair, whose reads yield to those of clients.
inline constexpr Duration kRepairRead = 15s;
// A server or writer that cannot be spared, and may wait for a busy disk.
inline constexpr Duration kShardWork = 30s;
// A server verifies a whole shard, or waits for other servers over a congested link.
inline constexpr Duration kShardCheck = 5min;

// A mount's call waits for an absent cluster. The mount's options can change it.
inline constexpr Duration kMountTimeout = 30s;
// Three missed heartbeats: a chunk server gets no new shards.
inline constexpr Duration kSuspectAfter = 1500ms;
// A silent chunk server's shards count as missing. A restart takes less.
inline constexpr Duration kDeadAfter = 15s;
// The leader forgets a silent gateway, after three missed announcements.
inline constexpr Duration kGatewaySilence = 4s;
// A silent mount loses its locks, after six missed renewals.
inline constexpr Duration kClaimSilence = 30s;
// A silent writer loses its unfinished file, after six missed renewals.
inline constexpr Duration kLeaseSilence = 1min;
// A silent client loses its session, and opens another when it returns.
inline constexpr Duration kSessionSilence = 10min;

// An identity provider, for which a person waits at a login.
inline constexpr Duration kIdentityProvider = 10s;
// An HTTP server that has not answered yet, so that its address may be wrong.
inline constexpr Duration kHttpFirstAnswer = 20s;
// All headers of a request to a gateway, at most 16 KiB. Their sender is still anonymous, so this
// bounds their duration.
inline constexpr Duration kHttpHead = 30s;
// A gateway's client within a body or between requests, and the source of an import.
inline constexpr Duration kHttpSilence = 60s;
// A backup's store, which may copy a pack to other sites before it answers.
inline constexpr Duration kBackupStore = 5min;
// A gateway's client that takes no byte of an answer. TCP shows progress only in steps of 64 KiB or
// more, so a slow reader looks like a reader that pauses.
inline constexpr Duration kHttpReader = 1h;

}  // namespace dogfs::waits
