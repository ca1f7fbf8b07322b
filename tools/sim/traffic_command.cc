#include "tools/sim/traffic_command.h"

#include <memory>
#include <optional>
#include <string_view>

#include <nlohmann/json.hpp>

#include "core/base/limits.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/slots.h"
#include "sim/run/runner/scale/traffic_run.h"
#include "tools/dogfs/cli/command.h"
#include "tools/dogfs/cli/output.h"

namespace dogfs::tool {
namespace {

constexpr uint32_t kTrafficChunkServersMax = 2000;

struct TrafficRequest {
  std::optional<uint64_t> servers, chunk, groups, version, seed;
};

struct TrafficRange {
  uint64_t least = 0;
  uint64_t most = 0;
};

Result<uint32_t> within(std::string_view option, uint64_t value, TrafficRange range) {
  if (value >= range.least && value <= range.most) return static_cast<uint32_t>(value);
  return fail(Code::kInvalid, "{} must be from {} to {}, not {}", option, range.least, range.most,
              value);
}

Result<sim::TrafficShape> traffic_shape_of(const TrafficRequest& request) {
  const sim::TrafficShape usual;
  const uint32_t newest = metadata::newest_cluster_version();
  TRY(servers, within("--servers", request.servers.value_or(usual.metadata),
                      {1, limits::kGroupMembersMax / 2}));
  TRY(chunk, within("--chunk", request.chunk.value_or(usual.chunk),
                    {sim::kTrafficChunkServersMin, kTrafficChunkServersMax}));
  TRY(groups, within("--groups", request.groups.value_or(usual.groups), {2, metadata::kGroupsMax}));
  TRY(version, within("--cluster-version", request.version.value_or(newest),
                      {metadata::kGroupsVersion, newest}));
  return sim::TrafficShape{.metadata = servers,
                           .chunk = chunk,
                           .groups = groups,
                           .cluster_version = version,
                           .seed = request.seed.value_or(usual.seed)};
}

Result<void> report_traffic(Output& output, const TrafficRequest& request) {
  TRY(shape, traffic_shape_of(request));
  TRY(figures, sim::measure_traffic(shape));
  const auto seconds = static_cast<uint64_t>(to_ms(sim::kTrafficMeasured) / 1000);
  for (const sim::TrafficMeasurements::Server& server : figures.servers) {
    output.object({{"type", "server"},
                   {"name", server.name},
                   {"leads_root", server.leads_root},
                   {"messages", server.messages},
                   {"with_chunk_servers", server.with_chunk_servers}});
    output.line(fmt::format("{:<8} {:>6} messages a second, {:>6} with chunk servers{}",
                            server.name, server.messages / seconds,
                            server.with_chunk_servers / seconds,
                            server.leads_root ? "; leads the root group" : ""));
  }
  output.object({{"type", "traffic"},
                 {"seconds", seconds},
                 {"puts", figures.puts},
                 {"shards_deleted", figures.shards_deleted},
                 {"repair_bytes", figures.repair_bytes},
                 {"busiest_ratio", figures.busiest_ratio()}});
  output.line(fmt::format(
      "The busiest server handles {:.2f} times the mean. In {} simulated seconds: {} puts, {} "
      "shards deleted, {} bytes of repair.",
      figures.busiest_ratio(), seconds, figures.puts, figures.shards_deleted,
      figures.repair_bytes));
  return {};
}

}  // namespace

void add_traffic_command(CLI::App& app, Output& output) {
  const auto request = std::make_shared<TrafficRequest>();
  Command command(app, "traffic",
                  "Count the messages of each metadata server, with many chunk servers and groups");
  output.add_json_option(command.app());
  command.number("--servers", request->servers, "Metadata servers [default: 12]")
      .number("--chunk", request->chunk, "Chunk servers [default: 500]")
      .number("--groups", request->groups, "Metadata groups [default: 64]")
      .number("--cluster-version", request->version, "Cluster version [default: the newest]")
      .number("--seed", request->seed, "Random seed [default: 1]")
      .on_run(command_callback(output, request, report_traffic));
}

}  // namespace dogfs::tool
