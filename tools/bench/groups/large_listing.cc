// Measures how fast one client lists a whole large bucket through the gateway.

#include <string>

#include <nlohmann/json.hpp>

#include "tools/bench/gateway/s3_stores.h"
#include "tools/bench/groups/comparisons.h"
#include "tools/bench/groups/group_work.h"
#include "tools/dogfs/cli/output.h"

namespace dogfs::tool {
namespace {

constexpr uint64_t kListedKeysOfFolder = 100;

// Fills a bucket on a new cluster, and returns the keys listed per second in the median round.
Result<double> fill_and_list(const Comparison& comparison, const group_work::FolderTree& tree,
                             uint32_t groups) {
  TRY(placed, comparison.start({.groups = groups}));
  TRY(gateway, placed.cluster->gateway());
  TRY_VOID(require_success_status(S3Connection(gateway).ask({.method = "PUT", .path = tree.bucket}),
                                  tree.bucket));
  TRY_VOID(group_work::fill(*placed.cluster, tree));
  S3Stores stores(comparison.output, {gateway}, comparison.options.rounds);
  TRY(seconds, stores.take_turns([&](const nodes::S3Endpoint& store, uint32_t) -> Result<double> {
    TRY_VOID(comparison.check_signals());
    return list_all_keys(stores, store, "", tree.files);
  }));
  return static_cast<double>(tree.files) / seconds.front();
}

}  // namespace

Result<void> compare_listings(const Comparison& comparison) {
  const uint64_t keys = comparison.options.keys;
  const group_work::FolderTree tree{std::string(kBenchBucket), keys / kListedKeysOfFolder, keys};
  double of_one_group = 0;
  for (const uint32_t groups : comparison.options.groups) {
    TRY(rate, fill_and_list(comparison, tree, groups));
    if (groups == 1) of_one_group = rate;
    nlohmann::json object{{"bench", "groups"}, {"part", "listing"},       {"groups", groups},
                          {"keys", keys},      {"folders", tree.folders}, {"keys_per_s", rate}};
    std::string line = fmt::format("listing of {} keys in {} folders, groups: {:>3}: {:.0f} keys/s",
                                   keys, tree.folders, groups, rate);
    if (of_one_group > 0) {
      object["ratio"] = rate / of_one_group;
      line += fmt::format(", {:.2f} of one group's rate", rate / of_one_group);
    }
    comparison.output.object(object);
    comparison.output.line(line);
  }
  return {};
}

}  // namespace dogfs::tool
