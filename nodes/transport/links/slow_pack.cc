#include "nodes/transport/links/slow_pack.h"

#include <algorithm>
#include <utility>

#include "core/env/run_concurrently.h"
#include "core/rpc/client.h"
#include "core/rpc/echo.h"
#include "core/rpc/waits.h"
#include "nodes/transport/links/pace.h"
#include "nodes/transport/server_health.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kPackLookEvery = 250ms;
constexpr Duration kPackPacePeriod = 500ms;
constexpr size_t kEchoesPerProbe = 3;

Task<> send_echo(rpc::Client* rpc, Address server, Buffer padding, uint64_t* echoed) {
  const auto reply = co_await rpc->call(std::move(server), rpc::Method::kEcho, Buffer(),
                                        waits::kOpinion, std::move(padding));
  if (reply) *echoed += reply->bulk.size();
}

// A record travels on one connection, which cannot show whether the link could carry more.
// `echoed` counts the bytes of all simultaneous probes.
Task<> probe_uplink(Env* env, rpc::Client* rpc, ServerHealth* health, metadata::PlacedShard replica,
                    uint64_t* echoed) {
  const auto address = Address::parse(replica.address);
  if (!address) co_return;
  const Instant begun = env->now();
  co_await run_concurrently(*env, kEchoesPerProbe, kEchoesPerProbe, [&](size_t) {
    return send_echo(rpc, *address, rpc::echo_padding(), echoed);
  });
  health->uplink().note(replica.node, rpc->estimate(*address), {begun, env->now(), *echoed});
}

OtherServers other_replicas(const rpc::Client& rpc, ServerHealth& health,
                            const std::vector<metadata::PlacedShard>& replicas, Instant since) {
  std::vector<ReachedRates::Server> servers;
  for (size_t i = 1; i < replicas.size(); ++i)
    if (const auto address = Address::parse(replicas[i].address))
      servers.push_back({replicas[i].node, rpc.estimate(*address).round_trip_min});
  return health.uplink().among(servers, since);
}

}  // namespace

Task<> await_slow_pack(Env* env, rpc::Client* rpc, ServerHealth* health,
                       std::vector<metadata::PlacedShard> replicas, uint64_t bytes) {
  const Address primary = Address::parse(replicas.front().address).value_or(Address());
  const Instant begun = env->now();
  // An upload sends no more bytes than the replicas hold, and may wait for the same slow server.
  const uint64_t upload_bytes = bytes * replicas.size();
  Instant delivered = begun;
  uint64_t carried = 0;
  uint64_t best_rate = 0;
  Pace pace(begun, {carried, health->written_bytes()});
  for (;;) {
    co_await env->sleep(kPackLookEvery);
    const Instant now = env->now();
    const rpc::LinkEstimate link = rpc->estimate(primary);
    if (link.delivered > delivered) {
      const Duration time = link.delivered - std::exchange(delivered, link.delivered);
      carried += reported_bytes(link.send_rate, time, kPackLookEvery);
    }
    best_rate = std::max(best_rate, link.send_rate);
    // The primary keeps reporting its work on the record, although it has got all bytes long ago.
    const Duration copying = link.heard - delivered - waits::kShardLag - link.round_trip;
    if (link.heard > delivered && now - link.heard < kPackLookEvery && copying > Duration() &&
        (best_rate == 0 || bytes_within(copying, best_rate) > upload_bytes))
      co_return;

    const OtherServers others = other_replicas(*rpc, *health, replicas, begun);
    pace.update(now, {carried, carried + health->written_bytes()},
                Pace::period(kPackPacePeriod, link.round_trip_min, others));
    // One period is enough, since a needless upload costs little.
    const auto straggler = pace.latest(bytes_left_of(bytes, carried));
    if (!straggler || straggler->bytes_left <= bytes_within(waits::kShardLag, straggler->rate))
      continue;
    // Echoes are short, and cross the link twice. If they find room, the earlier rate counts, too.
    const bool has_room = has_spare_capacity(straggler->link_rate, others.reached_rate);
    const Detour upload{upload_bytes, std::max(others.reached_rate, has_room ? best_rate : 0),
                        waits::kShardLag + distance_allowance(others.round_trip)};
    if (is_detour_quicker(*straggler, upload)) {
      health->stalled_appends(replicas.front().node, now);
      health->failed(replicas.front().node, now);
      co_return;
    }
    uint64_t echoed = 0;
    if (others.reached_rate == 0 && health->uplink().take_probe_turn(straggler->link_rate, now))
      co_await run_concurrently(*env, replicas.size(), replicas.size() - 1, [&](size_t i) {
        return probe_uplink(env, rpc, health, replicas[i + 1], &echoed);
      });
  }
}

}  // namespace dogfs::nodes
