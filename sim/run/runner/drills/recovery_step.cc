#include "sim/run/runner/drills/recovery_step.h"

#include <optional>
#include <string>
#include <utility>

#include "nodes/metadata/membership/group_recovery.h"
#include "sim/world/host.h"

namespace dogfs::sim {
namespace {

Task<> keep_recovery_result(Task<Result<void>> work, std::optional<Result<void>>& result) {
  result = co_await std::move(work);
}

// Runs `work` on `host`, and cuts the power when the work ends or the events are used up.
Result<void> work_until_power_fails(Host& host, const nodes::DirectoryWork& work,
                                    uint64_t& events) {
  std::optional<Result<void>> result;
  host.boot_with([&](Env& env) { return keep_recovery_result(work(env), result); });
  for (; !result && events > 0; --events) host.world().step();
  host.power_off();
  return result.value_or(fail(Code::kClosed, "the power has failed"));
}

}  // namespace

bool recover_by_force(DrillFixture& fixture, const std::vector<Host*>& survivors, uint64_t events) {
  fixture.history_is_rewritten();
  std::vector<nodes::SurvivingDirectory> directories;
  directories.reserve(survivors.size());
  for (Host* host : survivors)
    directories.push_back({host->name(), [host, &events](const auto& work) {
                             return work_until_power_fails(*host, work, events);
                           }});
  auto lines = nodes::recover_cluster(directories, false);
  if (!lines) ++fixture.tally()["drill_recoveries_cut"];
  events = UINT64_MAX;
  if (!lines) lines = nodes::recover_cluster(directories, false);
  if (!lines) {
    fixture.violations().add(Oracle::kLiveness, "the recovery fails: {}", lines.error());
    return false;
  }
  for (const std::string& line : *lines) fixture.world().trace().act("operator", "{}", line);
  return true;
}

}  // namespace dogfs::sim
