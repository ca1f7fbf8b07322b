#include "nodes/chunk/latency/disk_probes.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "core/base/buffer.h"
#include "core/chunk/disks.h"
#include "core/env/disk.h"
#include "core/env/nursery.h"
#include "core/placement/outliers.h"

namespace dogfs::nodes {
namespace {

constexpr std::string_view kLatencyFile = "probe.latency";
constexpr size_t kLatencyProbeBytes = 512;
constexpr Duration kLongWait = placement::Outliers::kMargin / 2;
constexpr Duration kDiskProbesApart = 750ms;
constexpr Duration kDiskProbeHoldsFor = 2500ms;

}  // namespace

DiskProbes::DiskProbes(Env& env, chunk::Disks& disks) : env_(env), disks_(disks) {
  for (size_t i = 0; i < disks.count(); ++i) gauges_.emplace_back(env);
}

Task<> DiskProbes::run() {
  return nursery(env_, [this](Nursery& children) { return probe_all(children); });
}

Task<> DiskProbes::probe_all(Nursery& children) {
  for (size_t i = 0; i < gauges_.size(); ++i) children.spawn(keep_probing(i));
  co_await children.join();
}

void DiskProbes::look(bool all) {
  for (size_t i = 0; i < gauges_.size(); ++i)
    if (disks_.take_longest_wait(i) >= kLongWait || all) gauges_[i].wanted.set();
}

std::optional<Duration> DiskProbes::latency(size_t disk) const {
  const Gauge& gauge = gauges_[disk];
  if (disks_.failed(disk)) return std::nullopt;
  if (gauge.in_flight_since) {
    const Duration so_far = env_.now() - *gauge.in_flight_since;
    if (so_far >= kLongWait) return std::max(so_far, gauge.latency.value_or(Duration()));
  }
  return env_.now() - gauge.measured <= kDiskProbeHoldsFor ? gauge.latency : std::nullopt;
}

Task<> DiskProbes::keep_probing(size_t disk) {
  Gauge& gauge = gauges_[disk];
  for (;;) {
    co_await gauge.wanted.wait();
    gauge.wanted.reset();
    gauge.latency = co_await probe(disk);
    gauge.in_flight_since.reset();
    gauge.measured = env_.now();
    // Repeat a slow probe, so that a single outlier is replaced before it is reported often.
    if (gauge.latency >= kLongWait) gauge.wanted.set();
    co_await env_.sleep(kDiskProbesApart);
  }
}

// Ignores I/O errors, because the Disks class sees and handles them, too.
Task<std::optional<Duration>> DiskProbes::probe(size_t disk) {
  if (disks_.failed(disk)) co_return std::nullopt;
  const Instant begun = env_.now();
  gauges_[disk].in_flight_since = begun;
  const auto file =
      co_await disks_.env(disk).disk().open(disks_.path(disk, kLatencyFile), OpenMode::kAlways);
  if (!file) co_return std::nullopt;
  const Buffer bytes = Buffer::copy(std::string(kLatencyProbeBytes, 'p'));
  if (!co_await (*file)->write_durably(0, bytes)) co_return std::nullopt;
  co_return env_.now() - begun;
}

}  // namespace dogfs::nodes
