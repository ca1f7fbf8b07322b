#include "tools/staging/staged_log.h"

#include <set>
#include <utility>

#include "core/namespace/state_machine.h"
#include "core/namespace/store/tables.h"
#include "core/proto/namespace_codec.h"
#include "net/runtime.h"
#include "nodes/metadata/raft/stored_log.h"

namespace dogfs::tool {
namespace {

Task<Result<raft::Recovered>> read(Env& env) {
  CO_TRY(identity, co_await nodes::identity_of_log(env));
  co_return co_await nodes::read_stored_log(env, identity);
}

Task<> read_into(Env& env, Result<raft::Recovered>& result) { result = co_await read(env); }

Result<raft::Recovered> read_directory(const std::string& directory) {
  net::Runtime::Options options;
  options.process.name = "reader";
  options.process.log.level = LogLevel::kError;
  options.process.data_directory = directory;
  TRY(runtime, net::Runtime::make(std::move(options)));
  Result<raft::Recovered> result = fail(Code::kUnavailable, "interrupted");
  runtime->run(read_into(runtime->env(), result));
  return result;
}

Result<StagedLog> replay(const std::vector<raft::Entry>& entries, LogIndex committed) {
  StagedLog log;
  metadata::StateMachine state;
  std::set<Term> terms;
  for (const raft::Entry& entry : entries) {
    if (entry.index > committed) break;
    terms.insert(entry.term);
    if (entry.kind != raft::EntryKind::kNormal) {
      state.skip(entry.index);
      continue;
    }
    TRY(command, proto::decode_command(entry.payload.text()));
    auto response = state.apply(entry.index, command);
    // A request that waits for the recall of a lease comes again, and has changed nothing so far.
    if (response && std::holds_alternative<metadata::Unfinished>(*response)) continue;
    log.commands.push_back({entry.index, std::move(command), std::move(response)});
    log.commands.back().cluster_version = state.tables().settings().settings.cluster_version;
  }
  log.elections = terms.size();
  return log;
}

bool holds_all(const raft::Recovered& log, LogIndex committed) {
  return !log.snapshot.last.index && !log.entries.empty() && log.entries.back().index >= committed;
}

}  // namespace

Result<StagedLog> read_committed(const LocalCluster& cluster, LogIndex committed) {
  if (!committed) return fail(Code::kNotFound, "no leader said how far the log is committed");
  for (const auto& node : cluster.nodes()) {
    if (!node.metadata()) continue;
    const auto log = read_directory((cluster.directory() / node.name / "data").string());
    if (log && holds_all(*log, committed)) return replay(log->entries, committed);
  }
  return fail(Code::kNotFound, "no metadata server holds all that was committed, up to entry {}",
              committed);
}

}  // namespace dogfs::tool
