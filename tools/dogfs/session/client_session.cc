#include "tools/dogfs/session/client_session.h"

#include <CLI/CLI.hpp>

#include "nodes/client/client.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/session/cluster_target.h"

namespace dogfs::tool {

void add_session_options(CLI::App& command, Output& output, std::string& cluster) {
  output.add_json_option(command);
  add_cluster_option(command, cluster);
}

namespace {

bool reads_stale = false;  // as the command line says of the one command that runs

// Who has no such method is of another kind, or older: then that is the mistake to be told.
Task<Result<void>> run_with_metadata(Env& env, nodes::Client& client, ClientBody body) {
  auto done = co_await body(env, client);
  if (done || !done.error().is(Code::kUnsupported)) co_return done;
  for (const auto& server : co_await client.metadata_status())
    if (!server.status && server.status.error().is(Code::kUnsupported))
      co_return fail(Code::kInvalid,
                     "{} is not a metadata server; perhaps it is a chunk server. Give --cluster "
                     "the addresses of metadata servers",
                     server.address.to_string());
  co_return done;
}

}  // namespace

void add_stale_option(CLI::App& command) {
  command.add_flag(
      "--stale", reads_stale,
      "Answer from any metadata server, even when there is no leader: the last changes "
      "may be missing");
}

void run_command(Output& output, const std::string& cluster, const ClientBody& body) {
  auto target = find_cluster(cluster);
  if (!target) return output.error(target.error());
  const ClientBody metadata_body = [&body](Env& env, nodes::Client& client) {
    return run_with_metadata(env, client, body);
  };
  int signal = 0;
  nodes::ClientOptions options = target->client_options();
  options.stale = reads_stale;
  const auto result = run_with_client(options, metadata_body, &signal, target->moved());
  if (!result) output.error(target->explain(result.error()));
  if (signal != 0) output.set_exit_code(kSignalled + signal);
}

}  // namespace dogfs::tool
