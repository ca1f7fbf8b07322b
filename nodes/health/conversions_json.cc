#include "nodes/health/conversions_json.h"

#include <nlohmann/json.hpp>

namespace dogfs::nodes {

nlohmann::json conversions_json(const metadata::ConversionListing& all) {
  nlohmann::json row{{"conversions", nlohmann::json::array()},
                     {"blocks_left", all.blocks},
                     {"bytes_left", all.bytes}};
  for (const auto& [path, policy, rate] : all.conversions) {
    row["conversions"].push_back({{"path", path}, {"policy", policy.text()}});
    if (rate) row["conversions"].back()["bytes_per_second"] = *rate;
  }
  for (const metadata::PostponedConversion& part : all.postponed)
    row["postponed"].push_back(
        {{"path", part.path}, {"blocks", part.blocks}, {"bytes", part.bytes}});
  if (!all.obstacle.empty()) row["obstacle"] = all.obstacle;
  return row;
}

}  // namespace dogfs::nodes
