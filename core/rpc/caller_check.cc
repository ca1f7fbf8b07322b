#include "core/rpc/caller_check.h"

#include <utility>

#include "core/env/env.h"
#include "core/env/telemetry.h"
#include "core/trust/trust.h"

namespace dogfs::rpc {

using trust::Mode;
using trust::Role;

void CallerCheck::identify() {
  trust::Trust* const trust = env_.trust();
  if (trust == nullptr) return;
  peer_.principal = trust->identify(proof_);
  generation_ = trust->generation();
}

void CallerCheck::audit_login() {
  const trust::Trust* const trust = env_.trust();
  const trust::Principal& caller = peer_.principal;
  if (trust == nullptr || !trust->knows_users() || trust->state().authorities.empty()) return;
  if (!caller.key || caller.pinned || greeting_.is_server) return;
  if (trust->endorsement_for(*caller.key).empty())
    audit_refusal("login", "unknown access key, wrong secret or disabled user");
}

// A key that the cluster does not know has no name, and is identified by its first bytes.
void CallerCheck::audit_refusal(std::string_view action, std::string_view detail) {
  constexpr size_t kShownBytes = 8;
  Telemetry* const telemetry = env_.telemetry();
  if (telemetry == nullptr || !telemetry->audits()) return;
  const trust::Principal& caller = peer_.principal;
  const std::string user =
      caller.key && caller.name.empty()
          ? "key:" + crypto::to_hex(crypto::view(*caller.key).substr(0, kShownBytes))
          : caller.name;
  if (!env_.trust()->is_new_refusal(fmt::format("{} {} {}", peer_.address.host, user, action),
                                    env_.now()))
    return;
  telemetry->audit({.user = user,
                    .from = peer_.address.to_string(),
                    .action = action,
                    .path = "",
                    .detail = detail,
                    .outcome = code_name(Code::kDenied)});
}

bool CallerCheck::is_about_to_upgrade() const {
  return env_.trust() != nullptr && env_.trust()->mode() != Mode::kOff && proof_ == nullptr &&
         greeting_.has_key;
}

bool CallerCheck::take_upgrade() {
  return is_about_to_upgrade() && !std::exchange(upgrade_sent_, true);
}

bool CallerCheck::is_proven(bool was_served) const {
  if (peer_.principal.role == Role::kStranger) return was_served && !env_.trust()->knows_users();
  return peer_.principal.role != Role::kNobody;
}

Result<void> CallerCheck::admit(Method method) {
  trust::Trust* const trust = env_.trust();
  if (trust == nullptr) return {};
  const trust::Principal& caller = peer_.principal;
  // Re-identify users on every call, because user changes do not raise the trust generation.
  const bool may_be_user = trust->knows_users() && caller.key && !caller.pinned;
  if (generation_ != trust->generation() || may_be_user) identify();
  const bool is_client = !peer_.identity.node && !is_about_to_upgrade() &&
                         (method == Method::kMetadataExecute || method == Method::kMetadataQuery);
  if (caller.role == Role::kUnchecked && trust->mode() == Mode::kAllow && is_client)
    trust->note_unauthenticated(peer_.address.host, caller.key.has_value(), env_.now());
  if (may_call(caller.role, method)) return {};
  Error error = refusal(method);
  if (error.is(Code::kDenied) && !std::exchange(refusal_logged_, true))
    env_.log().info("rpc: {} from {} is refused: {}", method_name(method),
                    peer_.address.to_string(), error.message);
  // A server that is about to join asks for the status before it has a certificate.
  const bool joins = greeting_.is_server && method == Method::kMetadataStatus;
  if (error.is(Code::kDenied) && !joins)
    audit_refusal(caller.key ? method_name(method) : "login", caller.key ? "" : "no credentials");
  return fail(std::move(error));
}

Error CallerCheck::refusal(Method method) const {
  constexpr std::string_view kRejoin =
      "a server joins with --token, which dogfs admin token create prints";
  const trust::Principal& caller = peer_.principal;
  if (is_about_to_upgrade()) return {Code::kUnavailable, "this cluster requires TLS; try again"};
  if (caller.role != Role::kNobody && caller.role != Role::kStranger)
    return {Code::kDenied,
            fmt::format("{} may not ask for {}", caller.to_string(), method_name(method))};
  const MethodRule* const rule = rule_of(method);
  const bool for_clients = rule != nullptr && rule->callers.has(Role::kAdmin);
  const std::string_view next =
      for_clients ? "run dogfs login, or set DOGFS_ACCESS_KEY and DOGFS_SECRET_KEY" : kRejoin;
  if (!caller.key)
    return {Code::kDenied, fmt::format("this cluster requires credentials; {}", next)};
  const trust::ServerKey* const pin = env_.trust()->server_key(*caller.key);
  if (pin != nullptr && pin->standing == trust::KeyStatus::kReplaced)
    return {Code::kUnavailable,
            fmt::format("{} has a newer key; if it lost that key, it has to join again: {}",
                        pin->name, kRejoin)};
  if (pin != nullptr)
    return {Code::kDenied,
            fmt::format("the key of {} was revoked; to come back, {}", pin->name, kRejoin)};
  if (caller.role == Role::kNobody)
    return {Code::kDenied,
            fmt::format("the caller's certificate is of another cluster, or of a retired "
                        "authority; {}",
                        kRejoin)};
  return {Code::kDenied,
          fmt::format("the caller's key is not known here, or may not ask for {}; {}",
                      method_name(method), next)};
}

}  // namespace dogfs::rpc
