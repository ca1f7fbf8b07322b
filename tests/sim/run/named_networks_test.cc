#include "sim/run/scenario/named_networks.h"

#include <set>
#include <string>

#include "sim/run/runner/run.h"
#include "sim/run/runner/swarm/swarm.h"
#include "sim/run/scenario/format/scenario_json.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

Result<Scenario> puts_on_network(const std::string& network) {
  return parse_scenario(R"({"name": "x", "faults": [], "until": "5s",
    "workload": [{"clients": 1, "mix": {"put": 1}, "size": ["125KB", "125KB"], "paths": 2}],
    "expect": {"service": [{"median_max": "100ms"}]},
    "cluster": {"metadata": 1, "chunk": 1, "policy": "rep-1", "network": )" +
                            network + "}}",
                        "x");
}

TEST_CASE("a network has a name, or a rate and a round trip") {
  CHECK(parse_network("10Mbit/40ms").value() == parse_network("home-line").value());
  for (const char* text : {"", "/", "10Mbit", "40ms", "0Mbit/1ms", "10MB/1ms", "1Gbit/-1ms",
                           "1Gbit/1ms/", "99999999999Gbit/1ms"})
    CHECK_MESSAGE(!parse_network(text), std::string(text));
  CHECK(puts_on_network(R"("data-center")").error().message.contains(R"(mean "data-centre")"));
  CHECK(puts_on_network(R"({"site_round_trip": "1s"})").error().message.contains("two or more"));
}

TEST_CASE("the hosts of each kind take turns among the sites") {
  const NetworkShape network{.client_round_trip = 2ms, .sites = 3, .site_round_trip = 80ms};
  CHECK(network.distance("meta-1", "chunk-4") == 0ms);
  CHECK(network.distance("meta-1", "meta-2") == 40ms);
  CHECK(network.distance("client-2", "chunk-5") == 1ms);
  CHECK(network.distance("chunk-3", "mount-1") == 41ms);
}

TEST_CASE("clients feel the rate and the round trip of their network") {
  CHECK(run_scenario(puts_on_network(R"("data-centre")").value(), 1, {}).ok());
  for (const char* slow : {R"("10Mbit/1ms")", R"("1Gbit/100ms")"}) {
    const RunResult result = run_scenario(puts_on_network(slow).value(), 1, {});
    REQUIRE_EQ(result.violations.size(), 1);
    CHECK_EQ(result.violations.front().expectation, "service[0].median_max");
  }
}

TEST_CASE("forty randomised runs use every named network") {
  std::set<std::string_view> used;
  for (uint64_t seed = 1; seed <= 40; ++seed)
    for (const NamedNetwork& named : named_networks())
      if (draw_scenario(seed).cluster.network == named.shape) used.insert(named.name);
  CHECK_EQ(used.size(), named_networks().size());
}

}  // namespace
}  // namespace dogfs::sim
