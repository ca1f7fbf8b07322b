#include "tools/dogfs/session/cluster_target.h"

#include <algorithm>
#include <cstdlib>

#include <CLI/CLI.hpp>

#include "core/base/outcome.h"
#include "tools/client/profile_members.h"
#include "tools/client/shell_word.h"
#include "tools/dogfs/cli/settings/setting_text.h"
#include "tools/dogfs/cli/warning.h"
#include "tools/dogfs/local_cluster/local_secrets.h"

namespace dogfs::tool {
namespace {

bool is_directory(const std::string& text) {
  std::error_code error;
  return !text.empty() && std::filesystem::is_directory(text, error);
}

Result<ClusterTarget> local_target(const std::filesystem::path& directory) {
  TRY(cluster, LocalCluster::open(directory));
  for (const std::string& warning : cluster.warnings()) warn(warning);
  return ClusterTarget::of(cluster);
}

}  // namespace

ClusterTarget ClusterTarget::of(const LocalCluster& cluster) {
  return {.metadata = cluster.metadata_addresses(), .local = cluster};
}

Result<std::optional<Profile>> ClusterTarget::profile() const {
  if (local) return find_profile(local->cluster(), metadata, local->directory());
  return find_profile({}, metadata);
}

Result<void> run_as_owner(const LocalCluster& cluster, const ClientBody& body, int* signal) {
  TRY(profile, admin_profile(cluster));
  TRY(trust, trust_of(profile));
  return run_with_trust(std::move(trust), ClusterTarget::of(cluster).client_options(), body, signal,
                        cluster.moved());
}

nodes::ClientOptions ClusterTarget::client_options() const {
  nodes::ClientOptions options;
  options.metadata = metadata;
  options.refused_limit = 1500ms;  // a person waits; servers that are starting need less
  if (local)
    options.cluster = local->cluster();
  else
    options.saved = members_of_profile(profile().value_or(std::nullopt), metadata);
  return options;
}

std::map<Address, Address> ClusterTarget::moved() const {
  return local ? local->moved() : std::map<Address, Address>();
}

Error ClusterTarget::explain(Error error) const {
  if (!local && error.is(Code::kUnsupported))
    error.message += "; --cluster takes the addresses of metadata servers";
  if (!local || !is_transient(error)) return error;
  uint32_t voters = 0;
  uint32_t running = 0;
  for (const auto& node : local->nodes()) {
    if (!node.metadata()) continue;
    ++voters;
    if (local->process(node).running()) ++running;
  }
  if (running > voters / 2) return error;
  error.message +=
      fmt::format("; {} of {} metadata servers run, {} are needed: dogfs cluster up --dir {}",
                  running, voters, voters / 2 + 1, as_shell_word(local->directory().string()));
  return error;
}

void add_cluster_option(CLI::App& command, std::string& text) {
  command.add_option("--cluster", text,
                     "Metadata servers as host:port[,host:port], or the directory of a local "
                     "cluster [default: that of the last `cluster up`]");
}

Result<ClusterTarget> find_cluster(const std::string& given) {
  const std::string text = is_directory(given) ? given : std::string(trimmed_setting(given));
  if (text.empty()) {
    TRY(directory, find_cluster_directory(text));
    return local_target(directory);
  }
  const bool may_be_host = text.find('/') == std::string::npos && text != "." && text != "..";
  if (text.find(':') == std::string::npos && may_be_host && !is_directory(text))
    return fail(Code::kInvalid,
                "--cluster {}: there is no such directory, and an address needs its port, as in "
                "{}:7000",
                text, text);
  if (is_directory(text) || text.find(':') == std::string::npos) return local_target(text);
  ClusterTarget target;
  for (const auto& part : list_items(text)) {
    auto address = parse_address_setting(part);
    if (!address)
      return fail(Code::kInvalid,
                  "--cluster {}: '{}' is not host:port; give the addresses of metadata servers "
                  "with their ports, or the directory of a local cluster",
                  text, part);
    target.metadata.push_back(*address);
  }
  return target;
}

Result<std::filesystem::path> find_cluster_directory(const std::string& text) {
  if (!text.empty()) return text;
  const char* value = std::getenv("DOGFS_CLUSTER");
  const std::string variable = value == nullptr ? "" : value;
  if (!variable.empty()) {
    // Never another cluster than the one that was meant.
    if (is_directory(variable)) return variable;
    return fail(Code::kInvalid,
                "DOGFS_CLUSTER={} is no directory of a local cluster; name one with --dir. Servers "
                "that are known by their addresses are shown by: dogfs admin group",
                variable);
  }
  const auto last = last_cluster_directory();
  if (!last.empty()) return last;
  return fail(Code::kInvalid,
              "which cluster? Start one with: dogfs cluster up --dir DIR; or name one with "
              "--cluster host:port or DOGFS_CLUSTER");
}

}  // namespace dogfs::tool
