#include "sim/run/faults/fault_sequence.h"

#include <cstddef>
#include <cstdint>
#include <utility>

#include "sim/run/faults/random_faults.h"

namespace dogfs::sim {

FaultSequence::FaultSequence(Random random, Duration earliest, Duration latest,
                             std::vector<Fault>& faults)
    : random_(random), faults_(faults) {
  for (size_t i = 3; i > 1; --i) std::swap(servers_[i - 1], servers_[random_.below(i)]);
  at_ = generate_duration(random_, earliest, latest);
}

void FaultSequence::vote_on_a_hung_disk() {
  const Duration failure = generate_duration(random_, 800ms, 2500ms);
  add(FaultKind::kDiskStall, "metadata:follower", 0ms, failure + 50ms);
  add(FaultKind::kKill, "metadata:leader", 50ms, generate_duration(random_, 500ms, 3s));
  add(FaultKind::kPowerLoss, "metadata:leader", failure, generate_duration(random_, 2s, 4s));
  add(FaultKind::kPowerLoss, "metadata:all", failure + 10ms, 100ms);
}

void FaultSequence::return_with_a_blank_disk() {
  const Duration lag = generate_duration(random_, 500ms, 3s);
  add(FaultKind::kPartition, servers_[0], 0ms, lag);
  add(FaultKind::kPowerLoss, servers_[2], lag - 100ms, generate_duration(random_, 2s, 6s));
  add(FaultKind::kLostDisk, servers_[1], lag - 100ms, 100ms);
}

void FaultSequence::disk_mounted_late() {
  add(FaultKind::kMissingMount, servers_[0], 0ms, generate_duration(random_, 500ms, 12s));
  add(FaultKind::kPartition, servers_[1], generate_duration(random_, 0ms, 12s),
      generate_duration(random_, 500ms, 4s));
}

void FaultSequence::damage_in_the_log() {
  add(FaultKind::kBitRot, servers_[0], 0ms, 0ms).amount = random_.between(1, 4);
  add(FaultKind::kPowerLoss, servers_[0], generate_duration(random_, 100ms, 3s), 300ms);
  add(FaultKind::kKill, "metadata:leader", generate_duration(random_, 3s, 6s), 2s);
}

void FaultSequence::leader_keeps_one_follower() {
  const Duration lasts = generate_duration(random_, 10s, 15s);
  add(FaultKind::kDiskStall, "metadata:leader", 0ms, lasts);
  add(FaultKind::kPartition, "metadata:leader", 0ms, lasts).peer = "metadata:follower";
}

void FaultSequence::leaders_come_and_go() {
  Duration when{};
  for (uint64_t i = random_.between(3, 6); i > 0; --i) {
    const auto kind = random_.chance(1, 2) ? FaultKind::kKill : FaultKind::kPartition;
    add(kind, "metadata:leader", when, generate_duration(random_, 300ms, 1500ms));
    when += generate_duration(random_, 400ms, 1500ms);
  }
}

void FaultSequence::elections_over_slow_links() {
  add(FaultKind::kClog, "metadata:all", 0ms, 14s).amount = random_.between(100, 350);
  for (Duration when = 500ms; when < 12s; when += generate_duration(random_, 1500ms, 3s))
    add(FaultKind::kKill, "metadata:leader", when, 200ms);
}

void FaultSequence::entries_of_an_earlier_term() {
  add(FaultKind::kPartition, "metadata:leader", 0ms, 1300ms).peer = "metadata:all";
  Fault& second = add(FaultKind::kPartition, "metadata:leader", 100ms, 3s);
  second.peer = "metadata:all";
  second.after[FaultStep::kElection] = generate_duration(random_, 0us, 200us);
  add(FaultKind::kDiskStall, "metadata:leader", 1300ms, 300ms).after[FaultStep::kElection] = 0us;
  add(FaultKind::kPowerLoss, "metadata:leader", 1300ms, 100ms).after[FaultStep::kElection] = 60ms;
  add(FaultKind::kPowerLoss, "metadata:follower", 1300ms, 4s).after[FaultStep::kElection] = 61ms;
}

void FaultSequence::leader_wakes_up_deposed() {
  const Duration asleep = generate_duration(random_, 1500ms, 2s);
  add(FaultKind::kPartition, "metadata:leader", 0ms, asleep + 1s).peer = "metadata:all";
  add(FaultKind::kPause, "metadata:leader", 0ms, asleep);
}

void FaultSequence::primary_is_alone_and_dies() {
  const Duration alone = generate_duration(random_, 200ms, 600ms);
  add(FaultKind::kPartition, "chunk:all", 0ms, alone + 50ms).peer = "chunk:all";
  add(FaultKind::kPowerLoss, "chunk:any", alone, generate_duration(random_, 2s, 3s));
}

Fault& FaultSequence::add(FaultKind kind, std::string victim, Duration after, Duration lasts) {
  return faults_.emplace_back(Fault{.at = at_ + after,
                                    .kind = kind,
                                    .victim = std::move(victim),
                                    .peer = {},
                                    .duration = lasts,
                                    .exempt = true});
}

}  // namespace dogfs::sim
