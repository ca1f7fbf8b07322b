// The cluster's security over REST: its mode, join tokens and the servers' certificates. The
// cluster sees only the gateway's key, so the steps that are for the root key are guarded here.

#include <algorithm>
#include <functional>

#include <nlohmann/json.hpp>

#include "core/env/nursery.h"
#include "core/trust/changes.h"
#include "core/trust/trust.h"
#include "nodes/client/security_admin.h"
#include "nodes/gateway/rest/handlers.h"
#include "nodes/health/security.h"

namespace dogfs::nodes::rest {
namespace {

using nlohmann::json;

constexpr uint64_t kUsualTokenSeconds = 3600;

template <class T>
using SecurityQuestion = std::function<Task<Result<T>>(SecurityAdmin&)>;

template <class T>
Task<> keep_security_answer(Task<Result<T>> question, Result<T>& answer) {
  answer = co_await std::move(question);
}

template <class T>
Task<Result<T>> ask_security(RestCall& call, SecurityQuestion<T> question) {
  CO_TRY(status, co_await call.client.cluster_status());
  std::vector<Address> servers = metadata_addresses(status.map);
  Result<T> answer = fail(Code::kUnavailable, "the cluster is still being created; try again");
  if (servers.empty()) co_return answer;
  SecurityAdmin admin(call.env, {.servers = std::move(servers)}, status.settings.cluster);
  co_await nursery(call.env, [&](Nursery& children) {
    children.spawn(admin.run());
    return keep_security_answer<T>(question(admin), answer);
  });
  co_return answer;
}

SecurityStep security_step_in(const json& body) {
  return {.dry_run = flag_of(body, "plan"), .force = flag_of(body, "force")};
}

Task<Result<void>> change_security(RestCall& call, SecurityQuestion<SecurityPlan> change) {
  CO_TRY(plan, co_await ask_security(call, std::move(change)));
  co_return co_await call.answer({{"plan", plan.lines}, {"locked_out", plan.locked_out}});
}

// Before authentication becomes required, publishes the keys of users that an older program added.
// They endorse the certificate authority that this gateway trusts, which must not be retired.
Task<Result<void>> publish_before_closing(RestCall& call) {
  CO_TRY(report, co_await ask_security<SecurityReport>(call, &SecurityAdmin::report));
  if (report.state.mode != trust::Mode::kAllow) co_return Result<void>();
  const trust::Trust* const own = call.env.trust();
  if (own == nullptr || own->authorities().empty() ||
      std::ranges::count(report.state.fingerprints(), own->authorities().front()) == 0)
    co_return fail(
        Code::kPrecondition,
        "this gateway does not know the cluster's present authority; restart the gateway");
  CO_TRY_VOID(co_await call.access.users().publish_keys());
  co_return Result<void>();
}

}  // namespace

Task<Result<void>> show_security(RestCall& call) {
  CO_TRY(report, co_await ask_security<SecurityReport>(call, &SecurityAdmin::report));
  json answer = security_json(report);
  answer["tokens"] = tokens_json(report);
  answer["certificates"] = certificates_json(report);
  co_return co_await call.answer(std::move(answer));
}

Task<Result<void>> set_security_mode(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(name, text_of(body, "mode"));
  if (name != "allow" && name != "require")
    co_return fail(
        Code::kInvalid,
        R"("mode" must be "allow" or "require"; for off, run: dogfs admin security off)");
  const auto mode = name == "allow" ? trust::Mode::kAllow : trust::Mode::kRequire;
  if (mode == trust::Mode::kAllow && !call.caller.root)
    co_return fail(Code::kDenied, "only the root key may open the cluster; log in with that key");
  const SecurityStep step = security_step_in(body);
  if (mode == trust::Mode::kRequire && !step.dry_run)
    CO_TRY_VOID(co_await publish_before_closing(call));
  co_return co_await change_security(
      call, [&](SecurityAdmin& admin) { return admin.set_mode(mode, step); });
}

Task<Result<void>> create_join_token(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(name, text_of(body, "role"));
  if (name != "chunk" && name != "meta")
    co_return fail(Code::kInvalid, R"("role" must be "chunk" or "meta")");
  if (call.caller.temporary())
    co_return fail(Code::kDenied,
                   "a temporary session cannot make a join token, whose server would outlive the "
                   "session; log in with an access key");
  if (name == "meta" && !call.caller.root)
    co_return fail(Code::kDenied,
                   "only the root key may admit a metadata server, which gets the cluster's "
                   "authority; log in with that key");
  CO_TRY(asked, number_of(body, "seconds", trust::kTokenLifetimeMax / 1s));
  const std::chrono::seconds lifetime(asked.value_or(kUsualTokenSeconds));
  const auto role = name == "meta" ? trust::Role::kMetadata : trust::Role::kChunk;
  const auto create = [&](SecurityAdmin& admin) { return admin.create_token(role, lifetime); };
  CO_TRY(token, co_await ask_security<trust::JoinToken>(call, create));
  const std::string id = trust::token_id(trust::token_digest(token.secret));
  call.exchange.request().note->path = id;
  co_return co_await call.answer(
      {{"token", token.text()}, {"id", id}, {"role", name}, {"seconds_left", lifetime.count()}});
}

// The token comes in the body, so that its secret reaches no log.
Task<Result<void>> revoke_join_token(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(id, text_of(body, "token"));
  if (const auto whole = trust::JoinToken::parse(id))
    id = trust::token_id(trust::token_digest(whole->secret));
  const auto revoke = [&](SecurityAdmin& admin) { return admin.revoke_token(id); };
  CO_TRY_VOID(co_await ask_security<SecurityPlan>(call, revoke));
  call.exchange.request().note->path = id;
  co_return co_await call.answer({{"revoked", id}});
}

Task<Result<void>> renew_certificates(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  co_return co_await change_security(call, [&](SecurityAdmin& admin) {
    return admin.renew(body.value("server", ""), security_step_in(body));
  });
}

Task<Result<void>> revoke_certificate(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(server, text_of(body, "server"));
  if (server.empty())
    co_return fail(Code::kInvalid, R"("server" is empty; give a name or a key's fingerprint)");
  co_return co_await change_security(
      call, [&](SecurityAdmin& admin) { return admin.revoke(server, security_step_in(body)); });
}

}  // namespace dogfs::nodes::rest
