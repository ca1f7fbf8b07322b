#include "sim/run/workloads/operators/inline_operator.h"

#include <algorithm>
#include <array>
#include <set>

#include "core/base/limits.h"
#include "sim/run/cluster/cluster.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace dogfs::sim {

void InlineOperator::start() {
  if (scenario_.inline_every == 0s) return;
  Host& host = world_.add_host("inline-operator", {});
  host.set_main([this](Env& env) {
    return work_at_desk(env, cluster_.client_options(),
                        [this](Desk desk) { return keep_changing(desk); });
  });
  host.boot();
}

Task<> InlineOperator::keep_changing(Desk desk) {
  constexpr std::array<uint32_t, 6> kSizes = {0, 64, 512, 4096, 16384, limits::kInlineBytesMax};
  // The search for an order knows one limit for joined files, so runs with joins keep theirs.
  const bool joins = std::ranges::any_of(
      scenario_.workload, [](const Workload& load) { return load.mix.concatenate > 0; });
  const uint32_t most = joins ? scenario_.cluster.inline_bytes : limits::kInlineBytesMax;
  Random random = world_.random("inline sizes", 0);
  uint32_t present = scenario_.cluster.inline_bytes;
  while (world_.now() + scenario_.inline_every < Instant(scenario_.faults_until)) {
    co_await desk.env.sleep(scenario_.inline_every);
    const uint32_t bytes = std::min(most, kSizes.at(random.below(kSizes.size())));
    if (!co_await desk.client.set_inline_bytes(bytes)) continue;
    lowered_ += bytes < present ? 1 : 0;
    raised_ += bytes > present ? 1 : 0;
    present = bytes;
  }
}

void InlineOperator::count(Tally& tally) const {
  tally["inline_size_lowered"] = lowered_;
  tally["inline_size_raised"] = raised_;
}

std::function<bool(const Operation&)> InlineOperator::inline_puts(
    const History& history, const std::vector<LogIndex>& positions,
    const std::vector<CommittedCommand>& commands) const {
  if (scenario_.inline_every == 0s) return {};
  std::set<LogIndex> in_log;
  for (const CommittedCommand& committed : commands)
    if (std::holds_alternative<metadata::PutInline>(committed.command.operation))
      in_log.insert(committed.position);
  std::vector<bool> by_number;
  by_number.reserve(positions.size());
  for (const LogIndex position : positions) by_number.push_back(in_log.contains(position));
  return [first = history.operations().data(), by_number](const Operation& put) -> bool {
    return by_number.at(static_cast<size_t>(&put - first));
  };
}

}  // namespace dogfs::sim
