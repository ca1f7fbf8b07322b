#include "tools/dogfs/server/server_flags.h"

#include <algorithm>
#include <charconv>
#include <filesystem>

#include <CLI/CLI.hpp>
#include <arpa/inet.h>

#include "core/base/limits.h"
#include "core/chunk/store_identity.h"
#include "nodes/metadata/membership/entrance.h"
#include "nodes/metadata/membership/peer_file.h"
#include "nodes/metadata/raft/directory_check.h"
#include "nodes/server/data_directory.h"
#include "tools/dogfs/cli/settings/setting_text.h"
#include "tools/dogfs/cli/system_error.h"
#include "tools/dogfs/cli/text/quantity.h"
#include "tools/dogfs/server/admission_file.h"
#include "tools/dogfs/server/server_config.h"
#include "tools/dogfs/server/server_master_key.h"
#include "tools/dogfs/server/server_names.h"
#include "tools/dogfs/server/service_notice.h"

namespace dogfs::tool {
namespace {

void add_common_flags(CLI::App& command, ServerFlags& flags) {
  command.add_option("--config", flags.config,
                     "Read this server.json instead of all other options but those for logs");
  command.add_option("--log-level", flags.log_level,
                     "Lowest level to log: debug, info, warning or error [default: info]");
  command
      .add_option("--join", flags.join, "Metadata servers of the cluster, host:port[,host:port]")
      ->delimiter(',');
  add_token_flags(command, flags.trust);
  command.add_option("--admission-file", flags.admission_file,
                     "If the server has no key, wait until dogfs container admit writes this file");
  command.add_option(
      "--name", flags.name,
      "Name of this server. A chunk server needs a name; a metadata server defaults to meta-ID");
  command.add_option("--zone", flags.zone, "Failure domain, such as a rack");
  command.add_option("--listen", flags.listen, "host:port to serve on");
  command.add_option("--advertise", flags.advertise,
                     "host:port at which other machines reach this server [default: --listen]");
  command
      .add_option(
          "--data", flags.data,
          "Data directory; created if it is missing. For a chunk server with several disks, "
          "give the option once for each")
      ->allow_extra_args(false);
}

Result<void> check(const ServerFlags& flags, bool metadata) {
  if (flags.listen.empty() || flags.data.empty())
    return fail(
        Code::kInvalid,
        "give --listen and --data, or --config: where it serves and where it keeps its data");
  const bool has_token = !flags.trust.token.empty() || !flags.trust.token_file.empty();
  if (flags.bootstrap && has_token)
    return fail(Code::kInvalid, "--bootstrap creates a cluster, and a token joins one; give one");
  const bool has_joined = !flags.bootstrap && std::ranges::any_of(flags.data, has_own_key);
  if (!has_token && !has_joined && flags.bootstrap == !flags.join.empty())
    return fail(Code::kInvalid, "give {}--join", metadata ? "one of --bootstrap and " : "");
  if (!flags.bootstrap && (flags.trust.secure || !flags.trust.recovery_file.empty()))
    return fail(Code::kInvalid,
                "--secure and --recovery-file go with --bootstrap; with --join, run: dogfs admin "
                "init --secure");
  if (metadata && flags.data.size() > 1)
    return fail(Code::kInvalid, "a metadata server has one --data; {} were given",
                flags.data.size());
  if (flags.data.size() > chunk::kDisksMax)
    return fail(Code::kInvalid, "{} data directories; at most {}", flags.data.size(),
                chunk::kDisksMax);
  if (metadata && (flags.id == 0 || flags.id >= limits::kFirstAssignedNode))
    return fail(Code::kInvalid, "give --id, a number from 1 to {}", limits::kFirstAssignedNode - 1);
  if (!flags.bootstrap && !flags.cluster_id.empty())
    return fail(Code::kInvalid, "--cluster-id goes with --bootstrap");
  if (!metadata && flags.name.empty()) return fail(Code::kInvalid, "give --name");
  return {};
}

// It is written down for all others, who would reach themselves.
Result<void> check_reachable(const Address& advertise) {
  in_addr address{};
  const bool zero = ::inet_aton(advertise.host.c_str(), &address) != 0 && address.s_addr == 0;
  const bool anywhere = zero || advertise.host == "::";
  if (!anywhere && advertise.port != 0) return {};
  return fail(Code::kInvalid, "others cannot reach {}; give --advertise with this host's address",
              advertise.to_string());
}

Result<void> make_directory(const std::string& path) {
  std::error_code error;
  std::filesystem::create_directories(path, error);
  if (error)
    return fail_errno(error.value(), fmt::format("cannot make the data directory {}", path));
  return {};
}

Result<void> check_repair_settings(const ServerConfig& config) {
  constexpr uint64_t kSecondsMax = uint64_t{10} * 365 * 24 * 3600;
  if (std::max({config.suspect_after_seconds, config.dead_after_seconds,
                config.rebuild_after_seconds}) > kSecondsMax)
    return fail(Code::kInvalid,
                "--suspect-after, --dead-after and --rebuild-after can be ten years at most");
  if (config.replace_after_seconds == 0u || config.replace_after_seconds > kSecondsMax)
    return fail(Code::kInvalid, "--replace-after must be between 1s and ten years");
  if (const auto grace = config.delete_after_seconds;
      grace && (*grace < 30 || *grace > kSecondsMax))
    return fail(Code::kInvalid, "--delete-after must be between 30s and ten years");
  const nodes::LivenessOptions times = config.metadata_options().liveness;
  if (times.suspect_after < 1s)
    return fail(Code::kInvalid,
                "--suspect-after must be at least 1s: heartbeats come twice a second");
  if (times.dead_after <= times.suspect_after)
    return fail(Code::kInvalid, "--dead-after ({} ms) must be longer than --suspect-after ({} ms)",
                to_ms(times.dead_after), to_ms(times.suspect_after));
  if (config.repair_bytes_per_second == 0u)
    return fail(
        Code::kInvalid,
        "repair_bytes_per_second is 0, so nothing would be repaired; leave it out, or raise it");
  return {};
}

Result<ServerConfig> config_of_flags(const ServerFlags& flags, bool metadata) {
  TRY_VOID(check(flags, metadata));
  ServerConfig config;
  config.id = NodeId(flags.id);
  config.name = flags.name.empty() ? fmt::format("meta-{}", flags.id) : flags.name;
  config.data_directory = flags.data.front();
  config.more_directories.assign(flags.data.begin() + 1, flags.data.end());
  config.replace_lost = flags.replace_lost;
  config.bootstraps = flags.bootstrap;
  if (flags.scrub_kib) config.scrub_bytes_per_second = *flags.scrub_kib * limits::kKiB;
  config.zone = flags.zone;
  config.master_key = flags.master_key;
  TRY_VOID(check_server_names(config, ConfigSource::kFlags));
  config.lease_drift_percent = flags.lease_drift_percent;
  if (!flags.memory_limit.empty()) {
    config.memory_limit_bytes = parse_bytes(flags.memory_limit).value_or(0);
    if (config.memory_limit_bytes < limits::kMemoryLimitBytesMin)
      return fail(Code::kInvalid, "--memory-limit takes a size of 128MiB or more, such as 16GiB");
  }
  for (const auto& [text, time] : {std::pair(flags.rebuild_after, &config.rebuild_after_seconds),
                                   std::pair(flags.suspect_after, &config.suspect_after_seconds),
                                   std::pair(flags.delete_after, &config.delete_after_seconds),
                                   std::pair(flags.dead_after, &config.dead_after_seconds),
                                   std::pair(flags.replace_after, &config.replace_after_seconds)}) {
    if (text.empty()) continue;
    TRY(seconds, parse_age(text, 's'));
    *time = seconds;
  }
  if (flags.repair_mib) config.repair_bytes_per_second = *flags.repair_mib * limits::kMiB;
  if (!flags.cluster_id.empty()) {
    TRY(founds, parse_cluster_id(flags.cluster_id));
    config.founds = founds;
  }
  TRY(listen, parse_address_setting(flags.listen));
  config.listen = config.advertise = listen;
  if (!flags.advertise.empty()) {
    TRY(advertise, parse_address_setting(flags.advertise));
    config.advertise = advertise;
  }
  TRY_VOID(check_reachable(config.advertise));
  for (const auto& list : flags.join)
    for (const auto& text : list_items(list)) {
      TRY(address, parse_address_setting(text));
      config.seeds.push_back(address);
    }
  TRY(policy, placement::Policy::parse(flags.policy));
  config.founding.policy = policy;
  TRY_VOID(apply_trust(flags.trust, metadata, config));
  if (!flags.bootstrap && config.seeds.empty() && std::ranges::none_of(flags.data, has_own_key))
    return fail(Code::kInvalid, "--join names no metadata server; write HOST:PORT[,HOST:PORT]");
  for (const auto& directory : flags.data) {
    const auto made = make_directory(directory);
    if (!made && flags.data.size() == 1) return fail(made.error());
  }
  return config;
}

Result<ServerConfig> config_once_admitted(const ServerFlags& flags, bool metadata) {
  if (flags.admission_file.empty()) return config_of_flags(flags, metadata);
  TRY(admitted, await_admission(flags, metadata));
  TRY(config, config_of_flags(admitted, metadata));
  if (admitted.bootstrap) config.spent_file = flags.admission_file;
  return config;
}

}  // namespace

Result<ClusterId> parse_cluster_id(const std::string& text) {
  ClusterId id;
  const char* end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), end, id.value, 16);
  if (error != std::errc() || rest != end || !id)
    return fail(Code::kInvalid, "--cluster-id {}: not an id of 1 to 16 hexadecimal digits", text);
  return id;
}

void add_metadata_flags(CLI::App& command, ServerFlags& flags) {
  add_common_flags(command, flags);
  add_master_key_options(command, flags.master_key);
  command.add_flag("--bootstrap", flags.bootstrap,
                   "Create a new cluster, unless this server already belongs to a cluster. Prefer "
                   "--join, followed by dogfs admin init");
  command.add_option("--cluster-id", flags.cluster_id,
                     "Id of a lost cluster, whose export the new cluster will import");
  add_recovery_flags(command, flags.trust);
  command.add_option("--audit-log", flags.audit_log,
                     "File that gets a line for each change: who, what, from where, outcome");
  command.add_option("--id", flags.id, "Number of this metadata server, unique in the cluster");
  command.add_option("--policy", flags.policy,
                     "Storage policy of a new cluster: rs-k-m or rep-N [default: rs-4-2]");
  command
      .add_option("--lease-drift-percent", flags.lease_drift_percent,
                  "Enable the leader lease, which serves reads without asking a majority. Clock "
                  "rates of metadata servers must differ by at most this percentage. Use the same "
                  "value on all, and change it only while all are down. Do not use it on machines "
                  "that get suspended [default: no lease]")
      ->check(CLI::Range(0, 1000));
  command.add_option(
      "--rebuild-after", flags.rebuild_after,
      "How long a chunk server may be dead before its shards are rebuilt. Blocks without margin "
      "are repaired at once. Use the same value on all metadata servers [default: 10m]");
  command.add_option("--memory-limit", flags.memory_limit,
                     "Memory that this server may use, such as 16GiB. Near it, new files are "
                     "refused [default: that of the machine or the cgroup]");
  command.add_option("--delete-after", flags.delete_after,
                     "How long removed data stays on the disks, for reads that have begun. Use the "
                     "same value on all metadata servers [default: 10m]");
  command.add_option("--suspect-after", flags.suspect_after,
                     "A chunk server that is unresponsive for this time, such as 5s, gets no new "
                     "shards [default: 1.5 seconds]");
  command.add_option(
      "--dead-after", flags.dead_after,
      "A chunk server that is unresponsive for this time counts as dead [default: 15s]");
  command.add_option(
      "--replace-after", flags.replace_after,
      "With `dogfs admin groups auto on`, a metadata server that is unresponsive for this time is "
      "replaced in its groups. Use the same value on all metadata servers [default: 10m]");
}

void add_chunk_flags(CLI::App& command, ServerFlags& flags) {
  add_common_flags(command, flags);
  command
      .add_option("--scrub-kib", flags.scrub_kib,
                  "Scrub rate of each disk in KiB per second; 0 turns the scrub off [default: "
                  "2048, or enough for a pass in 30 days]")
      ->check(CLI::Range(uint64_t{0}, uint64_t{1} << 30));
  command
      .add_option(
          "--repair-mib", flags.repair_mib,
          "Limit on reads for repairing and moving shards, in MiB per second [default: 800]")
      ->check(CLI::Range(uint64_t{1}, uint64_t{1} << 20));
  command.add_flag("--replace-lost", flags.replace_lost,
                   "Accept empty data directories in place of lost disks");
}

Result<ServerConfig> config_of(const ServerFlags& flags, bool metadata) {
  TRY(config, flags.config.empty() ? config_once_admitted(flags, metadata)
                                   : read_server_config(flags.config, metadata));
  TRY_VOID(check_repair_settings(config));
  if (metadata) TRY_VOID(settle_master_key(config));
  config.audit_log = flags.audit_log;
  if (flags.log_level.empty()) return config;
  TRY(log_level, parse_log_level(flags.log_level));
  config.log_level = log_level;
  return config;
}

Task<Result<void>> find_identity(Env& env, ServerConfig& config) {
  if (config.cluster) co_return Result<void>();
  // Nobody is healed by asking himself.
  std::erase(config.seeds, config.advertise);
  CO_TRY_VOID(co_await nodes::check_complete(env, config.data_directory));
  CO_TRY(known, co_await nodes::known_identity(env));
  if (known) {
    config.cluster = known->cluster;
    if (config.founds && config.founds != known->cluster)
      co_return fail(
          Code::kPrecondition,
          "{} belongs to cluster {:016x}; leave --cluster-id out to start it there, or give an "
          "empty directory",
          config.data_directory, known->cluster.value);
    co_return Result<void>();
  }
  // A directory that was set aside as damaged still knows where the others are.
  for (const auto& [node, address] : co_await nodes::read_peer_file(env))
    if (node != config.id) config.seeds.push_back(address);
  CO_TRY(entry,
         co_await nodes::find_entry(env, {.node = config.id,
                                          .listen = config.listen,
                                          .advertise = config.advertise,
                                          .directory = config.data_directory,
                                          .others = config.seeds,
                                          .founds = config.bootstraps && config.seeds.empty(),
                                          .cluster = config.founds,
                                          .listening = [] { tell_service_manager("READY=1"); },
                                          .name = config.name,
                                          .trust = config.trust}));
  config.cluster = entry.cluster;
  config.seeds.insert(config.seeds.end(), entry.others.begin(), entry.others.end());
  if (entry.founds) {
    const StoreId store(env.random().next() | 1);
    config.bootstrap = nodes::Bootstrap{store, {{config.id, store}}};
    if (entry.policy) config.founding.policy = *entry.policy;
  }
  env.log().info("{} cluster {:016x}", entry.founds ? "founds" : "joins", config.cluster.value);
  co_return Result<void>();
}

}  // namespace dogfs::tool
