#include "tools/dogfs/server/server_flags.h"

#include <algorithm>
#include <charconv>
#include <filesystem>

#include <arpa/inet.h>

#include "core/base/limits.h"
#include "core/chunk/store_identity.h"
#include "nodes/metadata/membership/cluster_discovery.h"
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
#include "tools/dogfs/server/server_settings.h"
#include "tools/dogfs/server/service_notice.h"

namespace dogfs::tool {
namespace {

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

Result<ServerConfig> config_of_flags(ServerSettings& settings, bool metadata) {
  const ServerFlags& flags = settings.flags;
  ServerConfig& config = settings.config;
  TRY_VOID(check(flags, metadata));
  config.id = NodeId(flags.id);
  config.name = flags.name.empty() ? fmt::format("meta-{}", flags.id) : flags.name;
  config.data_directory = flags.data.front();
  config.more_directories.assign(flags.data.begin() + 1, flags.data.end());
  config.bootstraps = flags.bootstrap;
  TRY_VOID(check_server_names(config, ConfigSource::kFlags));
  TRY_VOID(settings.convert_flags());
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
  config.metadata_node.founding.policy = policy;
  TRY_VOID(apply_trust(flags.trust, metadata, config));
  if (!flags.bootstrap && config.seeds.empty() && std::ranges::none_of(flags.data, has_own_key))
    return fail(Code::kInvalid, "--join names no metadata server; write HOST:PORT[,HOST:PORT]");
  for (const auto& directory : flags.data) {
    const auto made = make_directory(directory);
    if (!made && flags.data.size() == 1) return fail(made.error());
  }
  return config;
}

Result<ServerConfig> config_once_admitted(ServerSettings& settings, bool metadata) {
  if (!settings.flags.admission_file.empty()) {
    TRY(admitted, await_admission(settings.flags, metadata));
    if (admitted.bootstrap) settings.config.spent_file = admitted.admission_file;
    settings.flags = std::move(admitted);
  }
  return config_of_flags(settings, metadata);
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

Result<ServerConfig> config_of(ServerSettings& settings, bool metadata) {
  const ServerFlags& flags = settings.flags;
  TRY(config, flags.config.empty() ? config_once_admitted(settings, metadata)
                                   : read_server_config(flags.config, metadata));
  TRY_VOID(check_setting_bounds(config));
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
                                          .listening = [] { notify_service_manager("READY=1"); },
                                          .name = config.name,
                                          .trust = config.trust}));
  config.cluster = entry.cluster;
  config.seeds.insert(config.seeds.end(), entry.others.begin(), entry.others.end());
  if (entry.founds) {
    const StoreId store(env.random().next() | 1);
    config.bootstrap = nodes::Bootstrap{store, {{config.id, store}}};
    if (entry.policy) config.metadata_node.founding.policy = *entry.policy;
  }
  env.log().info("{} cluster {:016x}", entry.founds ? "founds" : "joins", config.cluster.value);
  co_return Result<void>();
}

}  // namespace dogfs::tool
