// The options that simulated servers and clients really get, against the product's defaults. The
// members are found by reflection, so that a new setting is compared without a new line here.

#include <optional>
#include <set>
#include <string>
#include <type_traits>
#include <utility>

#include <boost/pfr/core.hpp>
#include <fmt/ranges.h>

#include "nodes/chunk/chunk_node.h"
#include "nodes/metadata/metadata_node.h"
#include "sim/run/cluster/cluster.h"
#include "sim/run/runner/swarm/swarm.h"
#include "sim/run/scenario/format/scenario_json.h"
#include "sim/world/world.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

// "metadata.0.7" is the eighth member of the first member of MetadataNodeOptions.
using ChangedSettings = std::set<std::string>;

template <class T>
constexpr bool kIsSetting =
    std::is_arithmetic_v<T> || std::is_enum_v<T> || std::is_same_v<T, Duration>;
template <class T>
constexpr bool kIsSetting<std::optional<T>> = kIsSetting<T>;

// These option types have no default: every operator must choose their values.
template <class T>
constexpr bool kHasNoDefault = std::is_same_v<T, Address> || std::is_same_v<T, NodeId> ||
                               std::is_same_v<T, ClusterId> || std::is_same_v<T, placement::Policy>;

template <class T>
void compare_settings(const T& given, const T& usual, const std::string& path,
                      ChangedSettings& changed) {
  if constexpr (kIsSetting<T>) {
    if (given != usual) changed.insert(path);
  } else if constexpr (std::is_aggregate_v<T> && !kHasNoDefault<T>) {
    [&]<size_t... Index>(std::index_sequence<Index...>) {
      (compare_settings(boost::pfr::get<Index>(given), boost::pfr::get<Index>(usual),
                        path + "." + std::to_string(Index), changed),
       ...);
    }(std::make_index_sequence<boost::pfr::tuple_size_v<T>>());
  }
}

ChangedSettings settings_changed_by(const ClusterShape& shape) {
  ChangedSettings changed;
  Cluster::Tuning look;
  look.metadata = [&](const nodes::MetadataNodeOptions& given) {
    nodes::MetadataNodeOptions usual;
    usual.raft.reserve_bytes = limits::kMetadataReserveBytes;  // as `dogfs meta` sets it
    compare_settings(given, usual, "metadata", changed);
  };
  look.chunk = [&](uint32_t, const nodes::ChunkNodeOptions& given, HostOptions&) {
    compare_settings(given, nodes::ChunkNodeOptions(), "chunk", changed);
  };
  Violations violations;
  World world(1);
  RaftWatch watch(world, violations);
  const Cluster cluster(world, shape, watch, look);
  compare_settings(cluster.client_options(), nodes::ClientOptions(), "client", changed);
  compare_settings(shape.capability_period, nodes::TrustOptions().capability_period,
                   "capability_period", changed);
  return changed;
}

std::string settings_text(const ChangedSettings& changed) {
  return fmt::format("{}", fmt::join(changed, " "));
}

TEST_CASE("no setting differs from the product's in every randomised run") {
  ChangedSettings always = settings_changed_by(draw_scenario(1).cluster);
  REQUIRE_FALSE(always.empty());
  for (uint64_t seed = 2; seed <= 40; ++seed) {
    const ChangedSettings changed = settings_changed_by(draw_scenario(seed).cluster);
    std::erase_if(always, [&](const std::string& path) { return !changed.contains(path); });
  }
  CHECK_EQ(settings_text(always), "");
}

TEST_CASE("a scenario with the product's settings changes only those that it names") {
  const auto changed_with = [](const std::string& more) {
    const auto read = parse_scenario(R"({"name": "x", "faults": [], "cluster":
      {"metadata": 3, "chunk": 3, "policy": "rep-3", "settings": "product")" +
                                         more + "}}",
                                     "x");
    REQUIRE(read);
    return settings_changed_by(read->cluster);
  };
  CHECK_EQ(settings_text(changed_with("")), "");
  for (const char* one : {R"(, "tick": "50ms")", R"(, "scrub": "1MiB")", R"(, "pack": false)"})
    CHECK_EQ(changed_with(one).size(), 1);
}

TEST_CASE("a scenario without a tick has the product's election timer") {
  CHECK(ClusterShape().tick == nodes::RaftServerOptions().tick);
}

}  // namespace
}  // namespace dogfs::sim
