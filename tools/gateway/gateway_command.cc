#include "tools/gateway/gateway_command.h"

#include <csignal>
#include <filesystem>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "net/runtime.h"
#include "net/tls/tls_context.h"
#include "nodes/gateway/gateway.h"
#include "tools/dogfs/cli/exit_code.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/quantity.h"
#include "tools/dogfs/local_cluster/root_key.h"
#include "tools/dogfs/server/log_file.h"
#include "tools/dogfs/server/server_config.h"
#include "tools/dogfs/server/service_notice.h"
#include "tools/dogfs/session/cluster_target.h"

namespace dogfs::tool {
namespace {

struct GatewayRequest {
  std::string cluster;
  std::string listen = "127.0.0.1:9000";
  std::string root_key = "dogfs-root-key.json";
  std::string region = "us-east-1";
  std::vector<std::string> domains;
  std::vector<std::string> trusted_proxies;
  std::string log_level = "info";
  std::string audit_log;
  std::string tls_cert;
  std::string tls_key;
  std::string memory = "256MiB";
  std::string lifecycle_day = "1d";
};

Task<> run_gateway(Env& env, nodes::GatewayOptions options, GatewayRequest request,
                   Result<void>& ended) {
  net::TlsServer tls(env, request.tls_cert, request.tls_key);
  if (!request.tls_cert.empty()) {
    ended = tls.load();
    if (!ended) co_return;
    options.secure = [&tls](Stream stream) { return tls.secure(std::move(stream)); };
  }
  nodes::Gateway gateway(env, std::move(options));
  ended = co_await gateway.run();
}

Result<nodes::GatewayOptions> gateway_options(const GatewayRequest& request) {
  constexpr uint64_t kMemoryMin = 128 * limits::kMiB;
  constexpr uint64_t kOwnMemory = 64 * limits::kMiB;  // of the program and its connections
  TRY(listen, Address::parse(request.listen));
  TRY(memory, parse_bytes(request.memory));
  TRY(day, parse_age(request.lifecycle_day, 's'));
  if (memory < kMemoryMin) return fail(Code::kInvalid, "--memory must be at least 128MiB");
  if (day == 0 || day > s3::kDaySeconds)
    return fail(Code::kInvalid, "--lifecycle-day must be from 1s to 1d");
  if (request.root_key.empty()) return fail(Code::kInvalid, "--root-key must name a file");
  if (request.tls_cert.empty() != request.tls_key.empty())
    return fail(Code::kInvalid, "give both --tls-cert and --tls-key, or neither");
  auto proxies = nodes::TrustedProxies::parse(request.trusted_proxies);
  if (!proxies) return fail(proxies.error().in("--trusted-proxies"));
  // A quarter is left to the allocator.
  return nodes::GatewayOptions{.listen = listen,
                               .s3 = {.region = request.region, .domains = request.domains},
                               .bounds = {.memory = (memory - kOwnMemory) / 4 * 3},
                               .lifecycle_day_seconds = static_cast<int64_t>(day),
                               .proxies = *std::move(proxies)};
}

// The service manager never restarts a gateway that ends as after a wrong command line. But a
// certificate, a key file or a host name that is wrong now may be right in a minute.
Error may_pass(Error error) {
  if (exit_code(error.code) == kUsage) error.code = Code::kUnavailable;
  return error;
}

Result<RootKey> load_root_key(Output& output, const std::string& file) {
  std::error_code error;
  const std::filesystem::path path = std::filesystem::absolute(file, error);
  if (error) return fail(Code::kIo, "cannot find the root key {}: {}", file, error.message());
  TRY(root, read_root_key(path));
  if (!root.made) return root;
  output.object({{"access_key", root.key.id}, {"secret_key", root.key.secret}});
  output.line(fmt::format("a new root key, kept in {}:", path.string()));
  output.line(fmt::format("AWS_ACCESS_KEY_ID={}", root.key.id));
  output.line(fmt::format("AWS_SECRET_ACCESS_KEY={}", root.key.secret));
  return root;
}

// The options are valid: any error comes from the machine, the files or the cluster.
Result<int> serve(Output& output, const GatewayRequest& request, const ClusterTarget& target,
                  nodes::GatewayOptions gateway, LogLevel level) {
  TRY(root, load_root_key(output, request.root_key));
  (void)std::signal(SIGPIPE, SIG_IGN);  // the gateway outlives the reader of its output
  net::Runtime::Options options;
  options.process.name = "gateway";
  options.process.log.level = level;
  options.process.audit_log = request.audit_log;
  options.process.moved = target.moved();
  options.loop.disk_threads = 1;
  options.loop.compute_threads = std::thread::hardware_concurrency() + 1;
  reopen_log_on_hang_up(options);
  TRY(runtime, net::Runtime::make(std::move(options)));
  Result<void> ended;
  gateway.client = target.client_options();
  gateway.s3.keys = {{root.key.id, root.key.secret}};
  const int signal = runtime->run(run_gateway(runtime->env(), std::move(gateway), request, ended));
  tell_service_manager("STOPPING=1");
  if (signal != 0) return kOk;
  return fail(ended ? Error{Code::kClosed, "the gateway ended by itself"} : ended.error());
}

Result<int> check_and_serve(Output& output, const GatewayRequest& request) {
  TRY(gateway, gateway_options(request));
  TRY(level, parse_log_level(request.log_level));
  auto target = find_cluster(request.cluster);
  // A directory may be mounted or filled later; a list of addresses stays as it is.
  if (!target && request.cluster.contains('/')) return fail(may_pass(target.error()));
  TRY_VOID(target);
  const auto code = serve(output, request, *target, std::move(gateway), level);
  if (!code) return fail(may_pass(code.error()));
  return code;
}

}  // namespace

void add_gateway_command(CLI::App& app, Output& output) {
  CLI::App& command =
      *app.add_subcommand("gateway", "Serve S3, REST and the console in this process");
  const auto request = std::make_shared<GatewayRequest>();
  output.add_json_option(command);
  add_cluster_option(command, request->cluster);
  command.add_option("--listen", request->listen, "host:port to serve on")->capture_default_str();
  command
      .add_option("--root-key", request->root_key,
                  "File with the access key that may do everything; made if it is missing")
      ->capture_default_str();
  command.add_option("--region", request->region, "Region that clients are told")
      ->capture_default_str();
  command.add_option("--domain", request->domains,
                     "Host below which buckets have names of their own: BUCKET.s3.example.org");
  command
      .add_option("--trusted-proxies", request->trusted_proxies,
                  "Addresses or CIDR ranges of proxies whose X-Forwarded-For and X-Forwarded-Proto "
                  "are believed")
      ->delimiter(',');
  command
      .add_option("--log-level", request->log_level,
                  "Lowest level to log: debug, info, warning or error")
      ->capture_default_str();
  command.add_option("--audit-log", request->audit_log,
                     "File that gets a line for each change: who, what, from where, outcome");
  command.add_option("--tls-cert", request->tls_cert,
                     "Serve HTTPS with this certificate chain (PEM); read again when it changes");
  command.add_option("--tls-key", request->tls_key, "The key of that certificate (PEM)");
  command
      .add_option("--memory", request->memory,
                  "Memory to stay within; more lets more transfers run at once")
      ->capture_default_str();
  command
      .add_option(
          "--lifecycle-day", request->lifecycle_day,
          "Length of a day for lifecycle rules. For test clusters only: objects expire sooner")
      ->capture_default_str();
  command.callback([&output, request] {
    if (const auto code = check_and_serve(output, *request))
      output.set_exit_code(*code);
    else
      output.error(code.error());
  });
}

}  // namespace dogfs::tool
