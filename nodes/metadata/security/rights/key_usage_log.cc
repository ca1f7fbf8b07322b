#include "nodes/metadata/security/rights/key_usage_log.h"

#include "core/env/disk.h"
#include "nodes/metadata/raft/small_file.h"

namespace dogfs::nodes::rights {
namespace {

constexpr const char* kKeyUsesFile = "key-uses";
constexpr Duration kSaveKeyUsesEvery = 2s;
// Servers fetch each other's uses, so that the uses survive a rolling replacement of all servers.
constexpr Duration kFirstKeyUsesFetch = 5s;
constexpr Duration kFetchKeyUsesEvery = 60s;

Task<Result<Buffer>> read_key_uses(Env& env) {
  CO_TRY(file, co_await env.disk().open(kKeyUsesFile, OpenMode::kRead));
  co_return co_await file->read(0, limits::kFrameBulkBytesMax);
}

}  // namespace

void KeyUsageLog::register_with(rpc::Server& server) {
  server.handle_directly(
      rpc::Method::kKeyUses, [this](const rpc::Call& call, rpc::Responder respond) {
        uses_.merge(call.bulk.text());
        respond(rpc::Reply{{}, call.bulk.empty() ? Buffer::take(uses_.text()) : Buffer()});
      });
}

Task<> KeyUsageLog::run() {
  if (const auto stored = co_await read_key_uses(env_)) uses_.merge(stored->text());
  Instant fetch_at = env_.now() + kFirstKeyUsesFetch;
  for (uint64_t saved = 0;; co_await env_.sleep(kSaveKeyUsesEvery)) {
    if (env_.now() >= fetch_at) {
      fetch_at = env_.now() + kFetchKeyUsesEvery;
      const auto known =
          co_await exchange_key_uses(env_, client_, metadata_addresses(state_.cluster_map()));
      if (known) uses_.merge(known->text());
    }
    const uint64_t version = uses_.version();
    if (version == saved) continue;
    if (co_await replace_small_file(env_, kKeyUsesFile, uses_.text())) saved = version;
  }
}

}  // namespace dogfs::nodes::rights
