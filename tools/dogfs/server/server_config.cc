#include "tools/dogfs/server/server_config.h"

#include <cerrno>
#include <fstream>

#include <nlohmann/json.hpp>

#include "tools/dogfs/cli/home.h"
#include "tools/dogfs/cli/quantity.h"
#include "tools/dogfs/cli/system_error.h"
#include "tools/dogfs/cli/text_file.h"
#include "tools/dogfs/server/service_notice.h"

namespace dogfs::tool {
namespace {
using nlohmann::json;

// Ids travel as hexadecimal text: JSON numbers are exact only up to 2^53.
uint64_t hex(const json& value) { return std::stoull(value.get<std::string>(), nullptr, 16); }

Result<nodes::Bootstrap> read_bootstrap(const json& value) {
  nodes::Bootstrap bootstrap;
  bootstrap.store = StoreId(hex(value.at("store")));
  for (const auto& row : value.at("voters"))
    bootstrap.voters.push_back(
        {NodeId(row.at("id").get<uint32_t>()), StoreId(hex(row.at("store")))});
  return bootstrap;
}

Result<ServerConfig> read(const json& value) {
  ServerConfig config;
  config.id = NodeId(value.value("id", uint32_t{0}));
  config.name = value.at("name");
  config.cluster = ClusterId(hex(value.at("cluster")));
  config.data_directory = value.at("data");
  config.more_directories = value.value("more_data", std::vector<std::string>());
  config.replace_lost = value.value("replace_lost", false);
  if (value.contains("scrub_bytes_per_second"))
    config.scrub_bytes_per_second = value.at("scrub_bytes_per_second").get<uint64_t>();
  TRY(log_level, parse_log_level(value.value("log_level", "info")));
  config.log_level = log_level;
  config.usage_file = value.value("usage", "");
  config.zone = value.value("zone", "");
  TRY(listen, Address::parse(value.at("listen").get<std::string>()));
  config.listen = listen;
  for (const auto& row : value.at("metadata")) {
    TRY(address, Address::parse(row.at("address").get<std::string>()));
    config.metadata.push_back({NodeId(row.at("id").get<uint32_t>()), row.at("name"), address});
  }
  for (const auto& [from, to] : value.value("moved", std::map<std::string, std::string>())) {
    TRY(before, Address::parse(from));
    TRY(now, Address::parse(to));
    config.moved.emplace(before, now);
  }
  if (value.contains("policy")) {
    TRY(policy, placement::Policy::parse(value.at("policy").get<std::string>()));
    config.founding.policy = policy;
    config.founding.block_bytes = value.at("block_bytes");
    config.founding.inline_bytes = value.value("inline_bytes", config.founding.inline_bytes);
  }
  if (value.contains("lease_drift_percent"))
    config.lease_drift_percent = value.at("lease_drift_percent").get<uint64_t>();
  for (const auto& [key, number] :
       {std::pair("rebuild_after_seconds", &config.rebuild_after_seconds),
        std::pair("suspect_after_seconds", &config.suspect_after_seconds),
        std::pair("dead_after_seconds", &config.dead_after_seconds),
        std::pair("repair_bytes_per_second", &config.repair_bytes_per_second)})
    if (value.contains(key)) *number = value.at(key).get<uint64_t>();
  if (value.contains("bootstrap")) {
    TRY(bootstrap, read_bootstrap(value.at("bootstrap")));
    config.bootstrap = bootstrap;
    config.founded_file = value.value("founded", "");
  }
  return config;
}

// In a copied cluster the paths and ports are those of the original, which may be running. A copy
// of this file alone, without the data beside it, still means the same server.
Result<void> check_home(const json& value, const std::filesystem::path& path) {
  if (!value.contains("home")) return {};  // written by an older version
  const Home home = home_from(value.at("home"));
  const auto directory = std::filesystem::absolute(path).parent_path();
  const auto data = std::filesystem::path(value.at("data").get<std::string>()).filename();
  std::error_code error;
  if (!std::filesystem::exists(directory / data, error)) return {};
  TRY(here, Home::of(directory));
  if (home.same_directory(here)) return {};
  return fail(Code::kPrecondition,
              "it was copied from {}, and names that server's data and ports; start the servers of "
              "a copied cluster with: dogfs cluster up --dir {}",
              home.path, directory.parent_path().string());
}

}  // namespace

nodes::MetadataNodeOptions ServerConfig::metadata_options() const {
  nodes::MetadataNodeOptions options;
  options.raft.node = id;
  options.raft.cluster = cluster;
  options.raft.directory = data_directory;
  options.raft.peers = metadata;
  options.raft.bootstrap = bootstrap;
  options.raft.reserve_bytes = limits::kMetadataReserveBytes;
  if (!founded_file.empty())
    options.raft.founded = [path = founded_file] {
      return replace_file(path, "This metadata server is a member, and never again a first one.\n");
    };
  options.raft.seeds = seeds;
  options.raft.lease_drift_percent = lease_drift_percent;
  options.name = name;
  options.advertise = advertise;
  options.listen = listen;
  options.listening = [] { tell_service_manager("READY=1"); };
  options.founding = founding;
  if (suspect_after_seconds)
    options.liveness.suspect_after = std::chrono::seconds(*suspect_after_seconds);
  if (dead_after_seconds) options.liveness.dead_after = std::chrono::seconds(*dead_after_seconds);
  if (rebuild_after_seconds)
    options.repair.rebuild_after = std::chrono::seconds(*rebuild_after_seconds);
  return options;
}

nodes::ChunkNodeOptions ServerConfig::chunk_options(const std::vector<Disk*>& disks) const {
  nodes::ChunkNodeOptions options;
  options.directories = {{.path = "", .disk = disks.at(0), .name = data_directory}};
  for (size_t i = 0; i < more_directories.size(); ++i)
    options.directories.push_back(
        {.path = "", .disk = disks.at(i + 1), .name = more_directories[i]});
  options.replace_lost = replace_lost;
  options.scrub.bytes_per_second = scrub_bytes_per_second.value_or(options.scrub.bytes_per_second);
  if (repair_bytes_per_second) options.repair.bytes_per_second = *repair_bytes_per_second;
  if (scrub_bytes_per_second) options.scrub.pass_within = {};
  options.name = name;
  options.zone = zone;
  options.cluster = cluster;
  options.listen = listen;
  options.listening = [] { tell_service_manager("READY=1"); };
  options.advertise = advertise.host.empty() ? listen : advertise;
  options.metadata = seeds;
  for (const auto& peer : metadata) options.metadata.push_back(peer.address);
  return options;
}

Result<ServerConfig> read_server_config(const std::filesystem::path& path) {
  std::ifstream file(path);
  if (!file) return fail_errno(errno, fmt::format("cannot read {}", path.string()));
  try {
    const json value = json::parse(file);
    const auto at_home = check_home(value, path);
    auto config = at_home ? read(value) : fail(at_home.error());
    if (!config) return fail(config.error().in(path.string()));
    return config;
  } catch (const std::exception& wrong) {
    return fail(Code::kInvalid, "{}: {}", path.string(), wrong.what());
  }
}

}  // namespace dogfs::tool
