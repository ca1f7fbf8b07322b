// The functions of dogfs/c.h that locate the cluster and credentials, and create and close clients.
#include <charconv>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>

#include <nlohmann/json.hpp>

#include "core/base/saved_text.h"
#include "tools/c/client/handles.h"
#include "tools/c/client/options.h"
#include "tools/c/client/process_exit.h"
#include "tools/client/shell_word.h"
#include "tools/client/thread_worker.h"
#include "tools/client/user_directories.h"

namespace dogfs::c {
namespace {

namespace fs = std::filesystem;

constexpr uint64_t kTimeoutMsMax = 24ULL * 60 * 60 * 1000;

Result<void> take_local_servers(const nlohmann::json& shape, ClientSetup& setup) {
  const auto id = shape.at("cluster").get<std::string>();
  std::from_chars(id.data(), id.data() + id.size(), setup.options.cluster.value, 16);
  for (const auto& node : shape.at("nodes")) {
    if (!node.at("name").get<std::string>().starts_with("meta-")) continue;
    TRY(address, Address::parse(node.at("address").get<std::string>()));
    setup.options.metadata.push_back(std::move(address));
  }
  const nlohmann::json moved = shape.value("moved", nlohmann::json::object());
  for (const auto& row : moved.items()) {
    TRY(before, Address::parse(row.key()));
    TRY(now, Address::parse(row.value().get<std::string>()));
    setup.moved[before] = now;
  }
  if (setup.options.metadata.empty()) return fail(Code::kInvalid, "it names no metadata server");
  return {};
}

// Reads the client's setup from the cluster.json in a local cluster's directory.
Result<ClientSetup> local_setup(const fs::path& directory) {
  const fs::path path = directory / "cluster.json";
  std::ifstream file(path, std::ios::binary);
  if (!file)
    return fail(Code::kInvalid,
                "{0} holds no cluster that can be read; make one with: dogfs cluster up --dir {0}",
                tool::as_shell_word(directory.string()));
  ClientSetup setup;
  Result<void> taken;
  try {
    const auto text = saved_json(std::string(std::istreambuf_iterator<char>(file), {}));
    taken = text ? take_local_servers(nlohmann::json::parse(*text), setup) : fail(text.error());
  } catch (const nlohmann::json::exception& wrong) {
    taken = fail({Code::kInvalid, wrong.what()});
  }
  if (taken) return setup;
  return fail(Code::kInvalid, "{} is damaged: {}; `dogfs cluster status` says more", path.string(),
              taken.error().message);
}

Result<std::optional<Profile>> given_profile(const Options& options) {
  Profile profile{.credentials = {.access_key = options.text("access_key"),
                                  .secret = options.text("secret_key")}};
  const bool has_key = !profile.credentials.access_key.empty();
  if (has_key == profile.credentials.secret.empty())
    return fail(Code::kInvalid, "give both access_key and secret_key, or neither");
  const std::string file = options.text("profile");
  if (has_key && !file.empty())
    return fail(Code::kInvalid, "give either an access key or a profile, not both");
  if (has_key) return profile;
  if (file.empty()) return profile_of_variables();
  TRY(read, Profile::read(file));
  return read;
}

// Returns the cluster's addresses or directory, or "" if the profile's servers are to be used.
Result<std::string> selected_cluster(const Options& options,
                                     const std::optional<Profile>& profile) {
  if (std::string given = options.text("cluster"); !given.empty()) return given;
  const char* const variable = std::getenv("DOGFS_CLUSTER");
  if (variable != nullptr && *variable != '\0') return variable;
  if (profile && !profile->servers.empty()) return "";
  if (const fs::path last = last_cluster_directory(); !last.empty()) return last.string();
  return fail(Code::kInvalid,
              "no cluster is named; give the addresses of its metadata servers as the option "
              "`cluster` or in DOGFS_CLUSTER, or start one with: dogfs cluster up --dir DIR");
}

Result<ClientSetup> setup_for(const Options& options) {
  TRY(profile, given_profile(options));
  TRY(cluster, selected_cluster(options, profile));
  std::error_code error;
  const bool local = fs::is_directory(cluster, error);
  ClientSetup setup;
  if (cluster.empty()) {
    setup.options.metadata = profile->servers;
  } else if (local) {
    TRY(found, local_setup(cluster));
    setup = std::move(found);
  } else if (auto servers = parse_servers(cluster); servers && !cluster.contains('/')) {
    setup.options.metadata = *std::move(servers);
  } else {
    return fail(Code::kInvalid,
                "the cluster {:?} is neither the directory of a local cluster nor a list of "
                "metadata servers such as hosta:7000,hostb:7000",
                cluster);
  }
  TRY(key, profile ? with_pinned_authority(std::move(profile))
                   : find_profile(setup.options.cluster, setup.options.metadata,
                                  local ? fs::path(cluster) : fs::path()));
  setup.profile = std::move(key);
  if (const auto limit = options.number("timeout_ms", 10, kTimeoutMsMax))
    setup.options.operation_limit = setup.options.refused_limit = std::chrono::milliseconds(*limit);
  return setup;
}

}  // namespace
}  // namespace dogfs::c

dogfs_call* dogfs_connect(dogfs_options options, dogfs_client** client) {
  using namespace dogfs;
  return c::make_finished_call([&] {
    *c::required(client, "client") = nullptr;
    const c::Options given(options,
                           {"cluster", "access_key", "secret_key", "profile", "timeout_ms"});
    const auto worker = value_or_throw(start_worker(value_or_throw(c::setup_for(given))));
    c::shut_down_at_exit(worker);
    *client = new dogfs_client{worker};
    return Reply();
  });
}

void dogfs_disconnect(dogfs_client* client) {
  if (client != nullptr) client->worker->shut_down();
}

void dogfs_free_client(dogfs_client* client) {
  dogfs_disconnect(client);
  delete client;
}
