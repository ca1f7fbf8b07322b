#include "core/placement/outliers.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tests/doctest.h"

namespace dogfs::placement {
namespace {

// Servers that report twice a second. A server without a latency does not report.
struct LatencyReporters {
  explicit LatencyReporters(size_t count = 9, Duration usual = 1ms) : latencies(count, usual) {}

  void pass(Duration time) {
    for (const Instant until = now + time; now < until;) {
      now += 500ms;
      for (uint32_t i = 0; i < latencies.size(); ++i)
        if (latencies[i]) outliers.hear({NodeId(i + 1)}, {.latency = latencies[i]}, now);
      outliers.update_verdicts(now);
    }
  }
  // The indexes of the slow servers, as digits.
  std::string slow() const {
    std::string digits;
    for (uint32_t i = 0; i < latencies.size(); ++i)
      if (outliers.slow({NodeId(i + 1)})) digits += std::to_string(i);
    return digits;
  }

  std::vector<std::optional<Duration>> latencies;
  Outliers outliers;
  Instant now;
};

TEST_CASE("an outlier is called slow after three seconds, and is sound after five quick ones") {
  LatencyReporters servers;
  servers.latencies[2] = 400ms;
  servers.pass(3s);
  CHECK_EQ(servers.slow(), "");
  CHECK(servers.outliers.needs_peer_reports());
  servers.pass(1s);
  CHECK_EQ(servers.slow(), "2");
  CHECK_FALSE(servers.outliers.needs_peer_reports());
  servers.latencies[2] = 1ms;
  servers.pass(5s);
  CHECK_EQ(servers.slow(), "2");
  servers.pass(500ms);
  CHECK_EQ(servers.slow(), "");
}

TEST_CASE("an outlier must also exceed ten times the least usual latency") {
  LatencyReporters servers(6, 0ms);
  servers.outliers.set_usual_min(164ms);
  servers.latencies[1] = 492ms;
  servers.latencies[2] = 1700ms;
  servers.pass(10s);
  CHECK_EQ(servers.slow(), "2");
}

TEST_CASE("an outlier needs both the factor and the margin") {
  const auto verdict = [](Duration usual, Duration own) {
    LatencyReporters servers(9, usual);
    servers.latencies[0] = own;
    servers.pass(60s);
    return servers.slow();
  };
  CHECK_EQ(verdict(100us, 90ms), "");
  CHECK_EQ(verdict(100us, 110ms), "0");
  CHECK_EQ(verdict(300ms, 2900ms), "");
  CHECK_EQ(verdict(300ms, 3s), "0");
}

TEST_CASE("fewer than half of the servers are ever slow, also when they slow down one by one") {
  LatencyReporters servers;
  for (auto& latency : servers.latencies) {
    latency = 2s;
    servers.pass(10s);
    CHECK_LE(servers.slow().size(), 4u);
  }
  CHECK_EQ(servers.slow(), "");
}

TEST_CASE("hiccups do not add up") {
  LatencyReporters servers;
  for (int i = 0; i < 20; ++i) {
    servers.latencies[0] = 900ms;
    servers.pass(2500ms);
    servers.latencies[0] = i % 2 == 0 ? std::optional<Duration>(1ms) : std::nullopt;
    servers.pass(i % 2 == 0 ? 500ms : 4000ms);
    CHECK_EQ(servers.slow(), "");
  }
}

TEST_CASE("nobody is called slow without fresh reports of two peers") {
  LatencyReporters servers;
  servers.pass(1s);
  std::fill(servers.latencies.begin() + 2, servers.latencies.end(), std::nullopt);
  servers.pass(4s);
  servers.latencies[0] = 1s;
  servers.pass(60s);
  CHECK_EQ(servers.slow(), "");
  servers.latencies[2] = 1ms;
  servers.pass(4s);
  CHECK_EQ(servers.slow(), "0");
}

TEST_CASE("a slow server that wavers about the limit stays slow") {
  LatencyReporters servers;
  servers.latencies[0] = 120ms;
  servers.pass(4s);
  servers.latencies[0] = 80ms;
  servers.pass(60s);
  CHECK_EQ(servers.slow(), "0");
}

TEST_CASE("a far server that stays within the limit for over a minute is sound again") {
  LatencyReporters servers;
  servers.latencies[0] = 400ms;
  servers.pass(4s);
  servers.latencies[0] = 80ms;
  servers.pass(61s);
  CHECK_EQ(servers.slow(), "");
}

TEST_CASE("each relapse doubles the wait, up to a minute") {
  LatencyReporters servers;
  for (const Duration wait : {5s, 10s, 20s, 40s, 60s, 60s}) {
    servers.latencies[0] = 1s;
    servers.pass(4s);
    servers.latencies[0] = 1ms;
    servers.pass(wait);
    CHECK_EQ(servers.slow(), "0");
    servers.pass(500ms);
    CHECK_EQ(servers.slow(), "");
  }
}

TEST_CASE("a new leader keeps the verdict of the last leader until it has reason not to") {
  LatencyReporters servers;
  servers.outliers.hear({NodeId(1)}, {.latency = std::nullopt, .called_slow = true}, servers.now);
  servers.pass(2s);
  CHECK_EQ(servers.slow(), "0");
  servers.pass(4s);
  CHECK_EQ(servers.slow(), "");
}

}  // namespace
}  // namespace dogfs::placement
