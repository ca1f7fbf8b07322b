#include "nodes/metadata/security/trust/https_service.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "core/proto/admin_messages.h"
#include "core/proto/trust.pb.h"
#include "core/trust/https_authority.h"
#include "nodes/metadata/raft/leader_replies.h"
#include "nodes/metadata/state/cluster_clock.h"

namespace dogfs::nodes {
namespace {

Result<trust::HttpsIssuer> https_issuer(Env& env, const MetadataGroup& root,
                                        const trust::State& state) {
  if (state.authorities.empty())
    return fail(Code::kPrecondition,
                "this cluster is open and has no authority; first run: dogfs admin security allow");
  trust::HttpsIssuer issuer{
      .seeds = {}, .nonce = env.secret_key(), .now = root.time(), .earliest = root.trusted_time()};
  for (uint32_t i = 0; i < state.authorities.size(); ++i) {
    if (state.authorities[i].retired) continue;
    const auto seed = env.trust()->authority_seed(i);
    if (!seed)
      return fail(Code::kUnavailable,
                  "the leader does not have the authority's key; dogfs status names the next step");
    issuer.seeds.push_back(*seed);
  }
  return issuer;
}

// In modes other than `require` the RPC layer admits every caller, so the role is checked here.
Result<std::string> answer_gateway(Env& env, const trust::State& state, trust::HttpsIssuer issuer,
                                   const rpc::Call& call) {
  if (call.peer.principal.role != trust::Role::kGateway) {
    if (state.mode == trust::Mode::kOff)
      return fail(Code::kPrecondition, "security is off; first run: dogfs admin security allow");
    return fail(Code::kDenied,
                "only a gateway with the cluster's root key gets a certificate; check --root-key");
  }
  proto::CertifyGatewayRequest request;
  TRY_VOID(rpc::parse(call.message, request));
  proto::CertifyGatewayReply reply;
  for (const trust::Fingerprint& authority : state.fingerprints())
    reply.issuers.append(crypto::view(authority));
  if (request.issuers() == reply.issuers) return to_wire(reply);
  // The cluster's time may rest on one clock, and the gateway's clock may be the correct clock.
  if (const int64_t seconds = request.wall_seconds(); seconds > 0 && seconds < issuer.now.seconds())
    issuer.earliest = std::min(issuer.earliest.value_or(issuer.now),
                               WallTime{Duration(std::chrono::seconds(seconds)).count()});
  const std::vector<std::string> names(request.names().begin(), request.names().end());
  TRY(chain, trust::certify_gateway(issuer, request.key(), names));
  env.log().info("a gateway got a certificate for {}", fmt::join(names, ", "));
  reply.chain = std::move(chain);
  return to_wire(reply);
}

Task<Result<rpc::Reply>> answer_about_https(HttpsServiceParts parts, rpc::Call call) {
  if (!parts.group.leading()) co_return redirection(parts.group.host().core(), parts.peers);
  co_await parts.group.gauges().clock->check();
  CO_TRY_VOID(co_await parts.book.barrier());
  CO_TRY(issuer, https_issuer(parts.env, parts.group, parts.book.state()));
  const LogIndex applied = parts.group.host().applied();
  if (call.method == rpc::Method::kHttpsAuthorities)
    co_return leader_reply(applied, trust::https_authorities(issuer));
  CO_TRY(body, answer_gateway(parts.env, parts.book.state(), std::move(issuer), call));
  co_return leader_reply(applied, body);
}

}  // namespace

void register_https_service(rpc::Server& server, const HttpsServiceParts& parts) {
  for (const rpc::Method method : {rpc::Method::kCertifyGateway, rpc::Method::kHttpsAuthorities})
    server.handle(method,
                  [parts](rpc::Call call) { return answer_about_https(parts, std::move(call)); });
}

}  // namespace dogfs::nodes
