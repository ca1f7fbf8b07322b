#pragma once
// StrategyKind: which strategy (placement.h) a cluster has chosen, and what people call it. A plain
// value. Its numbers stand in the log and in snapshots, and its names in exports, so neither ever
// changes.

#include <cstdint>
#include <string_view>
#include <utility>

#include "core/base/error.h"

namespace dogfs::placement {

enum class StrategyKind : uint8_t { kWeightedSpread = 0, kFirstHealthy = 1 };

constexpr std::pair<StrategyKind, StrategyKind> choices(StrategyKind) {
  return {StrategyKind::kWeightedSpread, StrategyKind::kFirstHealthy};
}

constexpr std::string_view strategy_name(StrategyKind kind) {
  return kind == StrategyKind::kFirstHealthy ? "first-healthy" : "weighted-spread";
}

inline Result<StrategyKind> parse_strategy(std::string_view name) {
  for (const auto kind : {StrategyKind::kWeightedSpread, StrategyKind::kFirstHealthy})
    if (name == strategy_name(kind)) return kind;
  return fail(Code::kInvalid,
              "there is no placement strategy '{}'; use weighted-spread or first-healthy", name);
}

}  // namespace dogfs::placement
