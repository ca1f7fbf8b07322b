#include "tools/dogfs/local_cluster/local_gateway.h"

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <thread>
#include <tuple>
#include <vector>

#include "tools/dogfs/cli/companion.h"
#include "tools/dogfs/cli/settings/setting_text.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/cli/system_error.h"
#include "tools/dogfs/local_cluster/local_secrets.h"
#include "tools/dogfs/local_cluster/port.h"
#include "tools/dogfs/local_cluster/root_key.h"
#include "tools/dogfs/local_cluster/server_process.h"

namespace dogfs::tool {
namespace {

namespace fs = std::filesystem;

constexpr uint16_t kPort = 9000;  // the usual port of S3 gateways
constexpr std::string_view kEverywhere = "0.0.0.0";
constexpr Duration kServesWithin = 20s;
constexpr Duration kStopsWithin = 10s;
constexpr auto kLookAgain = std::chrono::milliseconds(20);

fs::path home_of(const LocalCluster& cluster) { return cluster.directory() / kGatewayName; }

// kNotFound: the gateway has no address yet.
Result<Address> saved_gateway_address(const fs::path& home) {
  const fs::path path = home / "address";
  std::ifstream file(path);
  std::string text;
  if (!std::getline(file, text)) return fail(Code::kNotFound, "{} is missing", path.string());
  auto address = parse_address_setting(trimmed_setting(text));
  if (!address) return fail(address.error().in(path.string()));
  return address;
}

// The address is kept so that clients find the gateway again.
Result<Address> save_gateway_address(const fs::path& home, const Address& address) {
  TRY_VOID(replace_file(home / "address", address.to_string() + '\n'));
  return address;
}

// A port that the user names is never replaced by another, and is kept only if it is free.
Result<Address> address_with_port(const fs::path& home, uint16_t port) {
  const auto kept = saved_gateway_address(home);
  if (kept && kept->port == port) return *kept;
  if (kept && ServerProcess(home).running())
    return fail(Code::kPrecondition,
                "the gateway runs on {}; to move it to port {}, stop it first: dogfs cluster kill "
                "gateway",
                kept->to_string(), port);
  if (!port_is_free(port))
    return fail(Code::kExists,
                "the gateway cannot start: port {} is taken, or reserved for root; give another "
                "--gateway-port, or 0 for a free one",
                port);
  return save_gateway_address(home, Address{kept ? kept->host : "127.0.0.1", port});
}

Result<Address> address_in(const fs::path& home, std::optional<uint16_t> port,
                           PortAllocator& ports) {
  if (port && *port != 0) return address_with_port(home, *port);
  if (auto kept = saved_gateway_address(home); kept || !kept.error().is(Code::kNotFound))
    return kept;
  if (!port && port_is_free(kPort)) return save_gateway_address(home, Address{"127.0.0.1", kPort});
  TRY(free, ports.take(1));
  return save_gateway_address(home, Address{"127.0.0.1", free.front()});
}

Result<void> open_to_network(const fs::path& home, Address& address) {
  if (address.host == kEverywhere) return {};
  if (ServerProcess(home).running())
    return fail(Code::kPrecondition,
                "the gateway runs on {}; for --gateway-everywhere, stop it first: dogfs cluster "
                "kill gateway",
                address.to_string());
  address.host = kEverywhere;
  TRY_VOID(save_gateway_address(home, address));
  return {};
}

Result<void> wait_until_serving(const ServerProcess& process, const Address& address) {
  for (Duration waited{}; waited < kServesWithin; waited += kLookAgain) {
    if (!process.running())
      return fail(Code::kIo, "the gateway ended; the end of its log:\n{}", process.log_tail());
    if (port_answers(address.port)) return {};
    std::this_thread::sleep_for(kLookAgain);
  }
  return fail(Code::kDeadline, "the gateway runs, but does not listen on {}", address.to_string());
}

}  // namespace

bool has_gateway(const LocalCluster& cluster) {
  std::error_code error;
  return fs::exists(home_of(cluster), error);
}

ServerProcess gateway_process(const LocalCluster& cluster) {
  return ServerProcess(home_of(cluster));
}

std::optional<GatewayState> gateway_state(const LocalCluster& cluster) {
  if (!has_gateway(cluster)) return std::nullopt;
  GatewayState state{.pid = gateway_process(cluster).running(), .address = {}, .listens = false};
  if (const auto address = saved_gateway_address(home_of(cluster))) state.address = *address;
  state.listens = state.pid && state.address && port_answers(state.address->port);
  return state;
}

Result<LocalGateway> start_gateway(const LocalCluster& cluster, std::optional<uint16_t> port,
                                   bool everywhere) {
  const fs::path home = home_of(cluster);
  std::error_code error;
  fs::create_directories(home, error);
  if (error) return fail_errno(error.value(), fmt::format("cannot make {}", home.string()));
  PortAllocator ports;  // held until the gateway listens, so that no other gateway picks its port
  TRY(address, address_in(home, port, ports));
  if (everywhere) TRY_VOID(open_to_network(home, address));
  TRY(root, local_root_key(cluster));
  ServerProcess process(home);
  if (!process.running()) {
    if (const auto vacated = wait_until_vacated("the gateway", address); !vacated)
      return fail(vacated.error().code, "{}, or give `cluster up` another --gateway-port",
                  vacated.error().message);
    TRY(program, server_program());
    std::vector<std::string> arguments{"gateway",
                                       "--cluster",
                                       cluster.directory().string(),
                                       "--listen",
                                       address.to_string(),
                                       "--root-key",
                                       root_key_file(cluster).string(),
                                       "--audit-log",
                                       (home / "audit.log").string()};
    // Default to one thread, since the gateway shares this machine with all the servers.
    if (std::getenv("DOGFS_THREADS") == nullptr && std::getenv("DOGFS_MEMORY") == nullptr)
      arguments.emplace_back("--threads=1");
    TRY_VOID(process.start(program, arguments));
  }
  TRY_VOID(wait_until_serving(process, address));
  if (address.host == kEverywhere) address.host = "127.0.0.1";
  return LocalGateway{address, root.key};
}

Result<bool> stop_gateway(const LocalCluster& cluster) {
  ServerProcess process(home_of(cluster));
  if (!process.running()) return false;
  TRY_VOID(process.signal(SIGTERM));
  if (process.wait_until_gone(kStopsWithin)) return true;
  std::ignore = process.signal(SIGKILL);  // fails harmlessly if the process has just exited
  TRY_VOID(process.wait_until_gone(kStopsWithin));
  return true;
}

Result<void> forget_gateway(const fs::path& directory) {
  const fs::path home = directory / kGatewayName;
  std::error_code error;
  if (!fs::exists(home, error)) return {};
  TRY_VOID(ServerProcess(home).forget());
  fs::remove(home / "address", error);
  if (error) return fail_errno(error.value(), (home / "address").string());
  return {};
}

}  // namespace dogfs::tool
