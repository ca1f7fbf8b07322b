#include "sim/run/workloads/appends/stranded_files.h"

#include <algorithm>
#include <utility>

#include "core/namespace/store/tables.h"
#include "sim/check/mixed/inventory.h"

namespace dogfs::sim {
namespace {

constexpr Duration kLookForStrandedEvery = 500ms;

}  // namespace

StrandedFiles::StrandedFiles(const RunContext& run,
                             std::function<std::vector<std::string>()> directories)
    : run_(run), directories_(std::move(directories)) {
  for (const ServiceLimit& limit : run.scenario.expect.service) {
    if (!limit.excuses_open_blocks || !limit.fault_at || run.simulation == nullptr) continue;
    std::set<std::string> victims;
    Duration until = run.scenario.faults_until;
    for (const Fault& fault : run.scenario.faults) {
      if (fault.at != limit.fault_at) continue;
      victims.insert(fault.victim);
      if (fault.duration) until = std::min(until, fault.at + *fault.duration);
    }
    run.simulation->world.look_at(Instant(*limit.fault_at),
                                  [this, victims, until] { look(victims, Instant(until)); });
  }
}

void StrandedFiles::look(const std::set<std::string>& victims, Instant until) {
  const metadata::StateMachine& state = run_.simulation->census.state();
  const Instant next = run_.machines.now() + kLookForStrandedEvery;
  if (next < until)
    run_.simulation->world.look_at(next, [this, victims, until] { look(victims, until); });
  std::set<InodeId> stranded;
  for (const auto& [file, directory] : state.tables().local().usage().unsealed()) {
    const auto end = state.locate(file, {.offset = UINT64_MAX, .length = 0});
    if (!end || end->blocks.empty()) continue;
    const auto& replicas = end->blocks.back().shards;
    const auto lost = std::ranges::count_if(
        replicas, [&](const auto& replica) { return victims.contains(replica.name); });
    if (2 * lost > std::ssize(replicas)) stranded.insert(file.file);
  }
  if (stranded.empty()) return;
  const mixed::Inventory files = mixed::take_inventory({&state.tables()}, directories_());
  for (const mixed::InventoryItem& item : files.items)
    if (stranded.contains(item.file)) stranded_until_[item.path] = next;
}

bool StrandedFiles::has(const std::string& path, Instant since) const {
  const auto found = stranded_until_.find(path);
  return found != stranded_until_.end() && found->second >= since;
}

bool StrandedFiles::has_prefix(std::string_view prefix, Instant since) const {
  return std::ranges::any_of(stranded_until_, [&](const auto& file) {
    return file.first.starts_with(prefix) && file.second >= since;
  });
}

}  // namespace dogfs::sim
