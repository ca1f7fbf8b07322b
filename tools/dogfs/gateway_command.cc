#include "tools/dogfs/gateway_command.h"

#include <csignal>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "net/runtime.h"
#include "nodes/gateway/gateway.h"
#include "tools/dogfs/cluster_target.h"
#include "tools/dogfs/log_file.h"
#include "tools/dogfs/output.h"
#include "tools/dogfs/root_key.h"
#include "tools/dogfs/server_config.h"
#include "tools/dogfs/service_notice.h"

namespace dogfs::tool {
namespace {

struct GatewayRequest {
  std::string cluster;
  std::string listen = "127.0.0.1:9000";
  std::string root_key = "dogfs-root-key.json";
  std::string region = "us-east-1";
  std::vector<std::string> domains;
  std::string log_level = "info";
};

Task<> run_gateway(Env& env, nodes::GatewayOptions options, Result<void>& ended) {
  nodes::Gateway gateway(env, std::move(options));
  ended = co_await gateway.run();
}

Result<int> serve(Output& output, const GatewayRequest& request) {
  TRY(target, find_cluster(request.cluster));
  TRY(listen, Address::parse(request.listen));
  TRY(level, parse_log_level(request.log_level));
  TRY(root, read_root_key(request.root_key));
  if (root.made) {
    output.object({{"access_key", root.key.id}, {"secret_key", root.key.secret}});
    output.line(fmt::format("a new root key, kept in {}:", request.root_key));
    output.line(fmt::format("AWS_ACCESS_KEY_ID={}\nAWS_SECRET_ACCESS_KEY={}", root.key.id,
                            root.key.secret));
  }
  (void)std::signal(SIGPIPE, SIG_IGN);  // it outlives whoever reads what it says
  net::Runtime::Options options;
  options.process.name = "gateway";
  options.process.log.level = level;
  options.process.moved = target.moved();
  options.loop.disk_threads = 1;
  options.loop.compute_threads = std::thread::hardware_concurrency() + 1;
  reopen_log_on_hang_up(options);
  TRY(runtime, net::Runtime::make(std::move(options)));
  Result<void> ended;
  nodes::GatewayOptions gateway{
      .listen = listen,
      .client = target.client_options(),
      .s3 = {.keys = {root.key}, .region = request.region, .domains = request.domains},
      .bounds = {}};
  const int signal = runtime->run(run_gateway(runtime->env(), std::move(gateway), ended));
  tell_service_manager("STOPPING=1");
  if (signal != 0) return kOk;
  return fail(ended ? Error{Code::kClosed, "the gateway ended by itself"} : ended.error());
}

}  // namespace

void add_gateway_command(CLI::App& app, Output& output) {
  CLI::App& command = *app.add_subcommand("gateway", "Serve the S3 API in this process");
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
      .add_option("--log-level", request->log_level,
                  "What the log is told: debug, info, warning or error")
      ->capture_default_str();
  command.callback([&output, request] {
    if (const auto code = serve(output, *request))
      output.set_exit_code(*code);
    else
      output.error(code.error());
  });
}

}  // namespace dogfs::tool
