#include "tools/sim/serve/endless_faults.h"

#include <iterator>
#include <span>
#include <utility>

#include "sim/run/injector.h"
#include "sim/world/world.h"

namespace dogfs::tool {
namespace {

struct PassingTrouble {
  sim::FaultKind kind;
  const char* victim;
  uint64_t amount = 0;
};

// By what a program notices.
constexpr PassingTrouble kSlowReplies[] = {
    {sim::FaultKind::kKill, "metadata:leader"},  {sim::FaultKind::kPowerLoss, "metadata:leader"},
    {sim::FaultKind::kPause, "metadata:leader"}, {sim::FaultKind::kPartition, "metadata:leader"},
    {sim::FaultKind::kClog, "gateway:any", 300}, {sim::FaultKind::kDiskSlow, "metadata:all", 50}};
constexpr PassingTrouble kMissingShards[] = {{sim::FaultKind::kKill, "chunk:any"},
                                             {sim::FaultKind::kDiskStall, "chunk:any"},
                                             {sim::FaultKind::kKill, "chunk-1,chunk-2,chunk-3"}};
// A change that waits in a hung or paused server may be made after its refusal.
constexpr PassingTrouble kOutages[] = {{sim::FaultKind::kPowerLoss, "metadata:all"},
                                       {sim::FaultKind::kPause, "metadata:all"},
                                       {sim::FaultKind::kDiskStall, "metadata:all"}};
constexpr PassingTrouble kBrokenConnections[] = {{sim::FaultKind::kKill, "gateway:any"}};

struct TroubleFamily {
  std::span<const PassingTrouble> troubles;
  Duration least;
  Duration most;
};

constexpr TroubleFamily kTroubleFamilies[] = {
    {kSlowReplies, 300ms, 4s},
    {kMissingShards, 300ms, 4s},
    {kOutages, EndlessFaults::kOperationLimit + 1s, EndlessFaults::kOperationLimit + 3s},
    {kBrokenConnections, 300ms, 3s}};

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
  if (families_to_come_.empty())
    for (size_t i = 0; i < std::size(kTroubleFamilies); ++i) families_to_come_.push_back(i);
  std::swap(families_to_come_[random_.below(families_to_come_.size())], families_to_come_.back());
  const TroubleFamily& family = kTroubleFamilies[families_to_come_.back()];
  families_to_come_.pop_back();
  const PassingTrouble& trouble = family.troubles[random_.below(family.troubles.size())];
  const Duration lasts = draw_time(family.least, family.most);
  latest_ = {
      .kind = trouble.kind, .victim = trouble.victim, .amount = trouble.amount, .duration = lasts};
  injector_.inject_now(latest_);
  world_.after(lasts + draw_time(1s, 5s), [this] { strike(); });
}

}  // namespace dogfs::tool
