// The parts of rehearsal.h that need no simulation.
#include "sim/rehearsal/rehearsal.h"

namespace dogfs::sim {
namespace {

constexpr std::pair<const char*, uint64_t RehearsalOutcome::*> kOutcomeFigures[] = {
    {"bytes_moved", &RehearsalOutcome::bytes_moved},
    {"ms", &RehearsalOutcome::ms},
    {"ms_degraded", &RehearsalOutcome::ms_degraded},
    {"ms_without_margin", &RehearsalOutcome::ms_without_margin},
    {"blocks", &RehearsalOutcome::blocks},
    {"blocks_lost", &RehearsalOutcome::blocks_lost},
    {"faults", &RehearsalOutcome::faults},
    {"data_scale_percent", &RehearsalOutcome::data_scale_percent},
    {"time_scale_percent", &RehearsalOutcome::time_scale_percent}};

}  // namespace

uint64_t Rehearsal::bytes_concerned() const {
  uint64_t all = 0;
  uint64_t leaving = 0;
  bool any_leaves = false;
  for (const Server& server : servers) {
    all += server.shard_bytes;
    leaving += server.leaves() ? server.shard_bytes : 0;
    any_leaves |= server.leaves();
  }
  return any_leaves ? leaving : all;
}

void RehearsalOutcome::put_into(Tally& tally) const {
  tally["end"] = std::to_underlying(end);
  for (const auto& [name, member] : kOutcomeFigures) tally[name] = this->*member;
}

RehearsalOutcome RehearsalOutcome::from(const Tally& tally) {
  RehearsalOutcome outcome{.end = RehearsalEnd::kUnfinished};
  if (!tally.contains("end")) return outcome;  // the run crashed
  outcome.end = static_cast<RehearsalEnd>(tally.at("end"));
  for (const auto& [name, member] : kOutcomeFigures) outcome.*member = tally.at(name);
  return outcome;
}

}  // namespace dogfs::sim
