#include "tools/sim/serve/endless_faults.h"

#include <iterator>

#include "sim/run/injector.h"
#include "sim/world/world.h"

namespace dogfs::tool {
namespace {

struct PassingTrouble {
  sim::FaultKind kind;
  const char* victim;
  uint64_t amount = 0;
};

constexpr PassingTrouble kPassingTroubles[] = {
    // Slow replies, while the metadata servers elect another leader.
    {sim::FaultKind::kKill, "metadata:leader"},
    {sim::FaultKind::kPowerLoss, "metadata:leader"},
    {sim::FaultKind::kPause, "metadata:leader"},
    {sim::FaultKind::kPartition, "metadata:leader"},
    {sim::FaultKind::kClog, "gateway:any", 300},
    {sim::FaultKind::kDiskSlow, "metadata:all", 50},
    // Degraded reads and writes.
    {sim::FaultKind::kKill, "chunk:any"},
    {sim::FaultKind::kDiskStall, "chunk:any"},
    // Refusals. A change that waits in a hung or paused server is made after its refusal.
    {sim::FaultKind::kPowerLoss, "metadata:all"},
    {sim::FaultKind::kPause, "metadata:all"},
    {sim::FaultKind::kDiskStall, "metadata:all"},
    {sim::FaultKind::kKill, "chunk-1,chunk-2,chunk-3"},
    // Broken connections.
    {sim::FaultKind::kKill, "gateway:any"},
};

}  // namespace

EndlessFaults::EndlessFaults(sim::World& world, sim::Injector& injector)
    : world_(world), injector_(injector), random_(world.random("endless faults")) {
  world_.after(draw_time(100ms, 2s), [this] { strike(); });
}

Duration EndlessFaults::draw_time(Duration least, Duration most) {
  return std::chrono::milliseconds(
      random_.between(static_cast<uint64_t>(to_ms(least)), static_cast<uint64_t>(to_ms(most))));
}

void EndlessFaults::strike() {
  const PassingTrouble& trouble = kPassingTroubles[random_.below(std::size(kPassingTroubles))];
  const Duration lasts = draw_time(300ms, 2 * kOperationLimit);
  latest_ = {
      .kind = trouble.kind, .victim = trouble.victim, .amount = trouble.amount, .duration = lasts};
  injector_.inject_now(latest_);
  world_.after(lasts + draw_time(2s, 6s), [this] { strike(); });
}

}  // namespace dogfs::tool
