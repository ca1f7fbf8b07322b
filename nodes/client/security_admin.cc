#include "nodes/client/security_admin.h"

#include <algorithm>

#include "core/proto/admin_messages.h"
#include "core/proto/trust.pb.h"

namespace dogfs::nodes {

bool SecurityReport::is_awaited(const Server& server) const {
  if (!server.certified) return state.mode != trust::Mode::kRequire;
  return !server.current || server.renewing;
}

bool SecurityReport::settled() const {
  return std::ranges::none_of(servers, [this](const Server& server) { return is_awaited(server); });
}

SecurityAdmin::SecurityAdmin(Env& env, MetadataCallOptions options, ClusterId cluster,
                             Duration limit)
    : env_(env),
      limit_(limit),
      rpc_(env, {.cluster = cluster}),
      calls_(env, rpc_, std::move(options)) {}

Task<Result<proto::ChangeTrustReply>> SecurityAdmin::ask(proto::ChangeTrustRequest request) {
  CO_TRY(answer, co_await calls_.ask(rpc::Method::kChangeTrust, rpc::serialize(request), limit_));
  proto::ChangeTrustReply reply;
  CO_TRY_VOID(rpc::parse(answer.body, reply));
  co_return reply;
}

Task<Result<SecurityPlan>> SecurityAdmin::change(proto::ChangeTrustRequest request,
                                                 SecurityStep step) {
  request.set_dry_run(step.dry_run);
  request.set_force(step.force);
  CO_TRY(reply, co_await ask(std::move(request)));
  co_return SecurityPlan{std::move(reply.lines), std::move(reply.locked_out)};
}

Task<Result<SecurityReport>> SecurityAdmin::report() {
  CO_TRY(reply, co_await ask({}));
  CO_TRY(state, trust::State::decode(reply.state));
  co_return SecurityReport{rpc_.identity().cluster, std::move(state), std::move(reply.servers),
                           std::move(reply.callers), reply.now};
}

Task<Result<SecurityPlan>> SecurityAdmin::install(trust::BootstrapSecrets foundation,
                                                  SecurityStep step) {
  proto::ChangeTrustRequest request;
  request.set_install(foundation.encode());
  return change(std::move(request), step);
}

Task<Result<SecurityPlan>> SecurityAdmin::set_mode(trust::Mode mode, SecurityStep step) {
  proto::ChangeTrustRequest request;
  request.set_mode(static_cast<uint32_t>(mode));
  return change(std::move(request), step);
}

Task<Result<trust::BootstrapSecrets>> SecurityAdmin::fetch_bootstrap_secrets(bool next) {
  proto::ChangeTrustRequest request;
  request.set_next_foundation(next);
  CO_TRY(reply, co_await ask(std::move(request)));
  co_return trust::BootstrapSecrets::decode(reply.foundation);
}

Task<Result<trust::BootstrapSecrets>> SecurityAdmin::bootstrap_secrets() {
  return fetch_bootstrap_secrets(false);
}
Task<Result<trust::BootstrapSecrets>> SecurityAdmin::next_bootstrap_secrets() {
  return fetch_bootstrap_secrets(true);
}

Task<Result<SecurityPlan>> SecurityAdmin::retire_authorities(SecurityStep step) {
  proto::ChangeTrustRequest request;
  request.set_retire(true);
  return change(std::move(request), step);
}

Task<Result<SecurityPlan>> SecurityAdmin::replace_root_key(std::string access_key,
                                                           std::string secret, SecurityStep step) {
  CO_TRY(now, co_await report());
  if (now.state.authorities.empty())
    co_return fail(Code::kPrecondition, "this cluster is open, and has no root key of its own");
  CO_TRY(keys, trust::root_keys_of(access_key, secret, now.state.fingerprints().front()));
  proto::ChangeTrustRequest request;
  for (const trust::ClientKey& key : keys) {
    proto::RootKey& row = *request.mutable_root_keys()->add_keys();
    row.set_key(std::string(crypto::view(key.key)));
    row.set_role(static_cast<uint32_t>(key.role));
    row.set_endorsement(key.endorsement);
  }
  co_return co_await change(std::move(request), step);
}

Task<Result<trust::JoinToken>> SecurityAdmin::create_token(trust::Role role, Duration lifetime) {
  trust::JoinToken token{.role = role, .secret = env_.secret_key(), .servers = {}};
  proto::ChangeTrustRequest request;
  request.mutable_token()->set_digest(std::string(crypto::view(trust::token_digest(token.secret))));
  request.mutable_token()->set_role(static_cast<uint32_t>(role));
  request.mutable_token()->set_seconds(
      static_cast<uint64_t>(std::max<int64_t>(to_ms(lifetime) / 1000, 0)));
  CO_TRY(reply, co_await ask(std::move(request)));
  CO_TRY(state, trust::State::decode(reply.state));
  if (state.authorities.empty()) co_return fail(Code::kCorrupt, "the leader names no authority");
  token.authority = state.fingerprints().front();
  for (const proto::TrustedServer& row : reply.servers) {
    auto address = Address::parse(row.address);
    if (address && row.role == trust::Role::kMetadata) token.servers.push_back(std::move(*address));
  }
  if (token.servers.empty()) token.servers = calls_.servers();
  co_return token;
}

Task<Result<SecurityPlan>> SecurityAdmin::revoke_token(std::string id, SecurityStep step) {
  proto::ChangeTrustRequest request;
  request.set_revoke_token(std::move(id));
  return change(std::move(request), step);
}

Task<Result<SecurityPlan>> SecurityAdmin::renew(std::string server, SecurityStep step) {
  proto::ChangeTrustRequest request;
  request.set_renew(std::move(server));
  return change(std::move(request), step);
}

Task<Result<SecurityPlan>> SecurityAdmin::revoke(std::string server, SecurityStep step) {
  proto::ChangeTrustRequest request;
  request.set_revoke(std::move(server));
  return change(std::move(request), step);
}

Task<Result<std::string>> SecurityAdmin::https_authorities() {
  CO_TRY(answer, co_await calls_.ask(rpc::Method::kHttpsAuthorities, {}, limit_));
  co_return std::string(answer.body.text());
}

Task<Result<GatewayCertificate>> SecurityAdmin::certify_gateway(std::string public_key,
                                                                std::vector<std::string> names,
                                                                std::string issuers) {
  proto::CertifyGatewayRequest request;
  request.set_key(std::move(public_key));
  request.mutable_names()->Assign(names.begin(), names.end());
  request.set_issuers(std::move(issuers));
  request.set_wall_seconds(env_.wall_now().seconds());
  CO_TRY(answer,
         co_await calls_.ask(rpc::Method::kCertifyGateway, rpc::serialize(request), limit_));
  proto::CertifyGatewayReply reply;
  CO_TRY_VOID(rpc::parse(answer.body, reply));
  co_return reply;
}

}  // namespace dogfs::nodes
