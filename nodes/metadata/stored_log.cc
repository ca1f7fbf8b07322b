#include "nodes/metadata/stored_log.h"

#include "core/env/disk.h"
#include "core/raft/record.h"
#include "core/wal/wal.h"
#include "nodes/data_directory.h"

namespace dogfs::nodes {

Task<Result<chunk::StoreIdentity>> identity_of_log(Env& env) {
  CO_TRY(identity, co_await known_identity(env));
  const auto files = co_await env.disk().list(kWalDirectory);
  if (!identity || !files || files->empty())
    co_return fail(Code::kNotFound, "this is not the data directory of a metadata server");
  co_return *identity;
}

wal::Options stored_log(const chunk::StoreIdentity& identity) {
  return {.directory = kWalDirectory, .cluster = identity.cluster, .store = identity.store};
}

Task<Result<raft::Recovered>> read_stored_log(Env& env, chunk::StoreIdentity identity) {
  raft::Replay replay;
  const auto add = [&replay](const wal::Record& logged) -> Result<void> {
    TRY(record, raft::decode_record(logged.payload.view()));
    return record.group == kRootGroup ? replay.add(record.body) : Result<void>();
  };
  CO_TRY_VOID(co_await wal::inspect(env, stored_log(identity), add));
  co_return std::move(replay).take();
}

Task<Result<bool>> stores_other_groups(Env& env, chunk::StoreIdentity identity) {
  bool found = false;
  const auto look = [&found](const wal::Record& logged) -> Result<void> {
    TRY(record, raft::decode_record(logged.payload.view()));
    found = found || record.group != kRootGroup;
    return {};
  };
  CO_TRY_VOID(co_await wal::inspect(env, stored_log(identity), look));
  co_return found;
}

}  // namespace dogfs::nodes
