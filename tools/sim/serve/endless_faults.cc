#include "tools/sim/serve/endless_faults.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "sim/run/faults/injector.h"
#include "sim/world/world.h"
#include "tools/harness/endpoint/endpoint.h"

namespace dogfs::tool {
namespace {

struct TransientFault {
  sim::FaultKind kind;
  const char* victim;
  uint64_t amount = 0;
};

// The faults are grouped by the symptom that a program notices.
constexpr TransientFault kSlowReplies[] = {
    {sim::FaultKind::kKill, "metadata:leader"},  {sim::FaultKind::kPowerLoss, "metadata:leader"},
    {sim::FaultKind::kPause, "metadata:leader"}, {sim::FaultKind::kPartition, "metadata:leader"},
    {sim::FaultKind::kClog, "gateway:any", 300}, {sim::FaultKind::kDiskSlow, "metadata:all", 50}};
constexpr TransientFault kMissingShards[] = {{sim::FaultKind::kKill, "chunk:any"},
                                             {sim::FaultKind::kDiskStall, "chunk:any"},
                                             {sim::FaultKind::kKill, "chunk-1,chunk-2,chunk-3"}};
// Faults that fail requests. A write queued in a hung or paused server may still be applied later.
constexpr TransientFault kOutages[] = {{sim::FaultKind::kPowerLoss, "metadata:all"},
                                       {sim::FaultKind::kPause, "metadata:all"},
                                       {sim::FaultKind::kDiskStall, "metadata:all"}};
constexpr TransientFault kBrokenConnections[] = {{sim::FaultKind::kKill, "gateway:any"}};

struct FaultFamily {
  std::span<const TransientFault> troubles;
  Duration least;
  Duration most;
};

constexpr FaultFamily kFaultFamilies[] = {
    {kSlowReplies, 300ms, 4s},
    {kMissingShards, 300ms, 4s},
    {kOutages, EndlessFaults::kOperationLimit + 1s, EndlessFaults::kOperationLimit + 3s},
    {kBrokenConnections, 300ms, 3s}};

// The categories for the first fault. A short program may meet only the first fault, so that fault
// comes early and usually fails a request. Missing shards are left out, because small objects have
// no shards.
constexpr size_t kFirstFaultFamilies[] = {0, 2, 2, 3, 3};
constexpr uint64_t kSuccessesBeforeFirstFault[] = {0, 0, 1, 2};
// The longest gap between two faults grows with each fault, up to the maximum.
constexpr uint64_t kFaultGapGrowth = 4;
constexpr uint64_t kFaultGapRequestsMax = 50;
constexpr Duration kFaultDelayMax = 20ms;

}  // namespace

EndlessFaults::EndlessFaults(sim::World& world, sim::Injector& injector)
    : world_(world), injector_(injector), random_(world.random("endless faults")) {
  successes_until_fault_ =
      kSuccessesBeforeFirstFault[random_.below(std::size(kSuccessesBeforeFirstFault))];
}

Duration EndlessFaults::generate_time(Duration least, Duration most) {
  return std::chrono::milliseconds(
      random_.between(static_cast<uint64_t>(to_ms(least)), static_cast<uint64_t>(to_ms(most))));
}

size_t EndlessFaults::next_family() {
  if (faults_ == 0) return kFirstFaultFamilies[random_.below(std::size(kFirstFaultFamilies))];
  if (families_to_come_.empty())
    for (size_t i = 0; i < std::size(kFaultFamilies); ++i) families_to_come_.push_back(i);
  std::swap(families_to_come_[random_.below(families_to_come_.size())], families_to_come_.back());
  const size_t family = families_to_come_.back();
  families_to_come_.pop_back();
  return family;
}

void EndlessFaults::before_request(const std::string& method) {
  if (successes_until_fault_ > 0) return;
  const FaultFamily& family = kFaultFamilies[next_family()];
  const TransientFault& trouble = family.troubles[random_.below(family.troubles.size())];
  const Duration lasts = generate_time(family.least, family.most);
  latest_ = {
      .kind = trouble.kind, .victim = trouble.victim, .amount = trouble.amount, .duration = lasts};
  // Delay the fault by at most the fastest such request so far, so that it hits this one in flight.
  Duration delay = 0s;
  if (const auto fastest = fastest_by_method_.find(method); fastest != fastest_by_method_.end())
    delay = Duration(random_.between(0, static_cast<uint64_t>(fastest->second.count())));
  world_.after(delay, [this] { injector_.inject_now(latest_); });
  latest_ends_ = world_.now() + delay + lasts;
  ++faults_;
  successes_until_fault_ =
      random_.between(1, std::min(faults_ * kFaultGapGrowth, kFaultGapRequestsMax));
}

void EndlessFaults::after_request(const sim::FinishedRequest& request) {
  if (request.failure) return;
  Duration& fastest = fastest_by_method_.try_emplace(request.method, kFaultDelayMax).first->second;
  fastest = std::min(fastest, world_.now() - request.began);
  if (world_.now() >= latest_ends_ && successes_until_fault_ > 0) --successes_until_fault_;
}

}  // namespace dogfs::tool
