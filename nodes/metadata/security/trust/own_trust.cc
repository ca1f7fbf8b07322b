#include "nodes/metadata/security/trust/own_trust.h"

#include "core/env/nursery.h"
#include "core/rpc/client.h"
#include "nodes/transport/metadata_calls.h"

namespace dogfs::nodes {
namespace {

Task<> run_with_connections(Nursery& children, MetadataCalls& metadata, Task<> work) {
  children.spawn(metadata.run());
  co_await std::move(work);
}

}  // namespace

OwnTrust::OwnTrust(Env& env, TrustOptions options)
    : env_(env),
      bootstrap_secrets_(options.foundation),
      server_(env, trust::Role::kMetadata, std::move(options),
              [&env] { return std::vector<TrustFile::Directory>{{&env, ""}}; }) {}

Task<> OwnTrust::with_calls(rpc::Identity identity, std::vector<Address> servers, Work work) {
  rpc::Client client(env_, std::move(identity));
  MetadataCalls metadata(env_, client, {.servers = std::move(servers)});
  co_await nursery(env_, [&](Nursery& children) {
    return run_with_connections(children, metadata, work(metadata));
  });
}

Task<> OwnTrust::join(MetadataCalls& metadata, ServerTrust::Self self, Result<void>& joined) {
  joined = co_await server_.join(metadata, std::move(self));
}

Task<Result<void>> OwnTrust::establish(ServerTrust::Self self, std::vector<Address> others) {
  CO_TRY_VOID(co_await server_.load());
  if (bootstrap_secrets_) CO_TRY_VOID(co_await server_.self_certify(*bootstrap_secrets_, self));
  // A certified server may be needed for a quorum, so do not block: run() uses its token later.
  if (!server_.is_to_join() || !env_.trust()->credentials().chain.empty()) co_return Result<void>();
  others = server_.with_token_servers(std::move(others));
  if (others.empty())
    co_return fail(Code::kInvalid, "the join token names no metadata server; add --join");
  Result<void> joined;
  co_await with_calls({.node = self.node}, std::move(others),
                      [&](MetadataCalls& metadata) { return join(metadata, self, joined); });
  co_return joined;
}

Task<> OwnTrust::run(ClusterId cluster, ServerTrust::Self self, std::vector<Address> servers) {
  co_await with_calls({.cluster = cluster, .node = self.node},
                      server_.with_token_servers(std::move(servers)),
                      [&](MetadataCalls& metadata) { return server_.run(metadata, self); });
}

}  // namespace dogfs::nodes
