// `dogfs container probe`: whether the server or gateway of this container is ready. A server is
// asked with its own key, so its container needs no other secret.

#include <algorithm>
#include <memory>

#include "core/env/await_both.h"
#include "core/proto/admin_messages.h"
#include "core/proto/metadata.pb.h"
#include "core/rpc/client.h"
#include "core/rpc/waits.h"
#include "tools/dogfs/cli/command.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/settings/setting_text.h"
#include "tools/dogfs/server/server_trust.h"
#include "tools/dogfs/session/client_session.h"
#include "tools/dogfs/session/cluster_target.h"
#include "tools/gateway/container/container_commands.h"
#include "tools/gateway/container/short_exchange.h"

namespace dogfs::tool {
namespace {

constexpr Duration kProbeAnswerLimit = waits::kDiskAnswer;
// The most log entries by which a ready follower may lag. Load causes less lag, and log replay
// more.
constexpr uint64_t kReadyLagEntriesMax = 10'000;

struct ProbeRequest {
  std::string listen = "127.0.0.1:9000";
  std::string data;
  std::optional<uint64_t> id;
  std::string tls_cert;
  bool tls_from_cluster = false;
  bool live = false;
};

Task<Result<void>> probe_gateway(Env& env, Address address, bool https, bool live) {
  if (https) {
    if (co_await accepts_connections(env, address)) co_return Result<void>();
    co_return fail(Code::kUnavailable, "no gateway listens on {}", address.to_string());
  }
  CO_TRY(answer,
         co_await exchange_once(
             env, nullptr,
             {.server = address, .method = "GET", .target = live ? "/-/live" : "/-/cluster"}));
  if (answer.status == 200) co_return Result<void>();
  co_return fail(Code::kUnavailable, "the gateway answers {}: {}", answer.status,
                 trimmed_setting(answer.body));
}

Task<Result<void>> probe_metadata(rpc::Client& rpc, Address address, bool live) {
  CO_TRY(answer, co_await rpc.call<proto::MetadataStatusReply>(
                     address, rpc::Method::kMetadataStatus, proto::MetadataStatusRequest(),
                     kProbeAnswerLimit));
  if (live) co_return Result<void>();
  const proto::MetadataStatusReply& status = answer.message;
  const auto is_own_vote = [&](const proto::MemberStatus& member) {
    return member.store == status.store && member.voter;
  };
  if (!status.leader || !status.leader->node)
    co_return fail(Code::kUnavailable, "this server knows no leader");
  if (std::ranges::none_of(status.members, is_own_vote))
    co_return fail(Code::kUnavailable, "this server has no vote yet");
  if (status.applied.value + kReadyLagEntriesMax < status.commit.value)
    co_return fail(Code::kUnavailable, "this server has applied {} of {} entries", status.applied,
                   status.commit);
  co_return Result<void>();
}

// A chunk server answers only after the leader has registered it.
Task<Result<void>> probe_chunk(rpc::Client& rpc, Address address) {
  CO_TRY_VOID(co_await rpc.call(address, rpc::Method::kChunkPing, Buffer(), kProbeAnswerLimit));
  co_return Result<void>();
}

Task<Result<void>> probe_container(Env& env, ProbeRequest request) {
  CO_TRY(address, parse_address_setting(request.listen));
  if (address.host == "0.0.0.0") address.host = "127.0.0.1";
  if (address.host == "::") address.host = "::1";
  if (request.data.empty())
    co_return co_await probe_gateway(
        env, address, request.tls_from_cluster || !request.tls_cert.empty(), request.live);
  // Use the server's own certificate, if any. An unsecured cluster has none.
  if (auto own = read_own_key(request.data); own && !own->chain.empty())
    env.set_trust(trust::Trust::of_server(*std::move(own)));
  rpc::Client rpc(env, {});
  co_return co_await with_background(
      env, rpc.run(),
      request.id ? probe_metadata(rpc, address, request.live) : probe_chunk(rpc, address));
}

}  // namespace

void add_probe_command(CLI::App& container, Output& output) {
  const auto request = std::make_shared<ProbeRequest>();
  Command command(container, "probe",
                  "Exit with 0 if this container's server is ready, otherwise with 1");
  command
      .option("--listen", request->listen,
              "Address of the server or gateway [default: 127.0.0.1:9000]")
      .option("--data", request->data, "Data directory of a server; without it, a gateway is asked")
      .number("--id", request->id, "Number of a metadata server; a chunk server has none")
      .option("--tls-cert", request->tls_cert,
              "As given to a gateway. With HTTPS it is only asked for a connection")
      .flag("--tls-from-cluster", request->tls_from_cluster, "Likewise")
      .flag("--live", request->live, "Only require an answer, whatever the state of the cluster")
      .on_run([&output, request] {
        // A dummy address: run_command() creates a client, which the probe never uses.
        const ClusterTarget unused{.metadata = {Address{"127.0.0.1", 1}}};
        run_command(output, unused, std::nullopt,
                    [&](Env& env, nodes::Client&) { return probe_container(env, *request); });
        // Report every failure as exit code 1, because Docker reserves 2 in health checks.
        if (output.exit_code() == kOk) return output.line(request->live ? "live" : "ready");
        output.set_exit_code(kFailed);
      });
}

}  // namespace dogfs::tool
