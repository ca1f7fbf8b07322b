#include "tools/dogfs/session/client_session.h"

#include <CLI/CLI.hpp>

#include "nodes/client/client.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/snapshots/snapshot_hold.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/transport/session.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/session/broken_pipe_stop.h"
#include "tools/dogfs/session/cluster_target.h"

namespace dogfs::tool {

void add_session_options(CLI::App& command, Output& output, std::string& cluster) {
  output.add_json_option(command);
  add_cluster_option(command, cluster);
}

namespace {

bool reads_stale = false;  // as the command line says of the one command that runs
struct SnapshotToRead {
  std::string path;
  std::string name;
  std::string reader;
};
std::optional<SnapshotToRead> snapshot_to_read;  // likewise

Task<Result<void>> run_at_snapshot(Env& env, nodes::Client& client, ClientBody body) {
  CO_TRY(found, co_await nodes::find_tree_snapshot(client, snapshot_to_read->path,
                                                   snapshot_to_read->name));
  client.put_parts().session.set_snapshot(found.number);
  const BrokenPipeStop broken_pipe;
  co_return co_await nodes::while_holding_snapshot(
      env, client, found.number, snapshot_to_read->reader, [&] { return body(env, client); });
}

// Who has no such method is of another kind, or older: then that is the mistake to be told.
Task<Result<void>> run_with_metadata(Env& env, nodes::Client& client, ClientBody body) {
  auto done = co_await (snapshot_to_read ? run_at_snapshot(env, client, body) : body(env, client));
  if (done || !done.error().is(Code::kUnsupported)) co_return done;
  for (const auto& server : co_await client.metadata_status())
    if (!server.status && server.status.error().is(Code::kUnsupported))
      co_return fail(Code::kInvalid,
                     "{} is not a metadata server; perhaps it is a chunk server. Give --cluster "
                     "the addresses of metadata servers",
                     server.address.to_string());
  co_return done;
}

// A client that has reached no server of its cluster may have taken a key that was not meant.
Error name_key(Error error, const std::optional<Profile>& profile,
               const std::shared_ptr<trust::Trust>& trust) {
  if (profile && error.is(Code::kDenied) && trust->mode() == trust::Mode::kOff)
    error.message += fmt::format(" (the access key comes from {})", profile->source());
  return error;
}

}  // namespace

void read_at_snapshot(std::string path, std::string name, std::string reader) {
  snapshot_to_read = {std::move(path), std::move(name), std::move(reader)};
}

void add_stale_option(CLI::App& command) {
  command.add_flag(
      "--stale", reads_stale,
      "Answer from any metadata server, even when there is no leader: the last changes "
      "may be missing");
}

void run_command(Output& output, const std::string& cluster, const ClientBody& body) {
  auto target = find_cluster(cluster);
  if (!target) return output.error(target.error());
  const auto profile = target->profile();
  if (!profile) return output.error(profile.error());
  run_command(output, *target, *profile, body);
}

void run_command(Output& output, const ClusterTarget& target, const std::optional<Profile>& profile,
                 const ClientBody& body) {
  const auto trust = trust_of(profile);
  if (!trust) return output.error(trust.error());
  const ClientBody metadata_body = [&body](Env& env, nodes::Client& client) {
    return run_with_metadata(env, client, body);
  };
  int signal = 0;
  nodes::ClientOptions options = target.client_options();
  options.stale = reads_stale;
  const auto result = run_with_trust(*trust, options, metadata_body, &signal, target.moved());
  if (!result) output.error(target.explain(name_key(result.error(), profile, *trust)));
  if (signal != 0) output.set_exit_code(kSignalled + signal);
}

}  // namespace dogfs::tool
