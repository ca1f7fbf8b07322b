#include "nodes/gateway/auth/root_key/root_key_change.h"

#include <algorithm>
#include <set>

#include "core/base/limits.h"
#include "core/base/words.h"
#include "core/namespace/api/cluster_version.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kAskForGatewaysEvery = 250ms;

std::vector<std::string> gateways_without(const RootKeyReport& report, const crypto::Key& key) {
  std::vector<std::string> names;
  for (const auto& [address, held] : report.gateways)
    if (held != key) names.push_back(address.to_string());
  return names;
}

Result<void> check_is_current(const RootKeyReport& report, const crypto::Key& key) {
  const auto current = report.keys().current;
  if (current && current != key)
    return fail(
        Code::kDenied,
        "this takes the current root key {}, not {}; name the new key's file with --root-key",
        trust::root_label(*current), trust::root_label(key));
  if (report.recorded.current == key) return {};
  return fail(Code::kPrecondition,
              "no replacement of the root key was begun, or it was cut off; first run: dogfs admin "
              "root-key replace FILE");
}

// Adds `next` to the root keys recorded in /.users. A secure cluster first resets the record to the
// keys that it trusts: others came with an import, or from an unauthorised writer.
Result<void> record_replacement(const RootKeyReport& report, const AccessKey& present,
                                const crypto::Key& next, trust::RootKeys& keys) {
  if (report.authority) {
    std::erase_if(keys.retired, [&](const auto& key) { return report.trusted.counts(key); });
    keys.current = report.trusted.current;
    keys.old = report.trusted.old;
  }
  if (keys.current) return keys.replace(next);
  // Running gateways keep working with their key, even if its file is lost.
  if (!present.secret.empty()) keys.current = root_identity(present);
  for (const auto& [address, held] : report.gateways) TRY_VOID(keys.replace(held));
  return keys.replace(next);
}

}  // namespace

Result<void> check_replaceable(const RootKeyReport& report, const AccessKey& next) {
  if (report.cluster_version < metadata::kKeyReplacementVersion)
    return fail(Code::kUnsupported,
                "the cluster runs as version {}, and a new root key needs version {}; upgrade all "
                "servers and gateways, then run dogfs admin upgrade",
                report.cluster_version, metadata::kKeyReplacementVersion);
  if (report.authority) TRY_VOID(trust::check_secret(next.secret));
  trust::RootKeys keys = report.recorded;
  return record_replacement(report, {}, root_identity(next), keys);
}

Task<Result<void>> RootKeyChange::check(AccessKey root) {
  const auto told = co_await calls_.report();
  if (!told && !told.error().is(Code::kUnsupported)) co_return fail(told.error());
  const RootKeyReport report = told.value_or(RootKeyReport{});
  const crypto::Key key = root_identity(root);
  if (report.keys().counts(key)) co_return Result<void>();
  if (std::ranges::count(report.recorded.retired, key) > 0)
    co_return fail(Code::kDenied, "this root key was retired");
  if (report.keys().current) co_return fail(Code::kDenied, "the cluster has another root key");
  const std::vector<std::string> others = gateways_without(report, key);
  if (others.empty() && !report.gateways.empty()) co_return Result<void>();
  SecretStore secrets(env_, client_, std::move(root));
  CO_TRY(found, co_await secrets.scan_secrets());
  if (found.decrypts_no_secret())
    co_return fail(Code::kDenied, "this root key opens no secret of the cluster's users");
  if (found.readable == 0 && !others.empty() && others.size() == report.gateways.size())
    co_return fail(Code::kDenied, "the gateway at {} has another root key", others.front());
  co_return Result<void>();
}

Task<Result<SecurityPlan>> RootKeyChange::plan_replacement(AccessKey present, AccessKey next) {
  CO_TRY(report, co_await calls_.report());
  CO_TRY_VOID(check_replaceable(report, next));
  const crypto::Key key = root_identity(next);
  const SecretStore before(env_, client_, std::move(present));
  SecretStore after(env_, client_, std::move(next));
  CO_TRY(found, co_await after.scan_secrets(&before));
  SecurityPlan plan;
  plan.lines.emplace_back(
      report.keys().current == key
          ? "this key is the current root key already; no new key is made"
          : "the cluster gets a new root key; the old key counts until it is retired");
  plan.lines.push_back(fmt::format("users keep {}", counted(found.readable, "access key")));
  for (const std::string& lost : found.unreadable)
    plan.lines.push_back(
        lost + " is stored for another root key, and will not work at gateways with the new key");
  for (const std::string& gateway : gateways_without(report, key))
    plan.lines.push_back(fmt::format("the gateway at {} goes on with its old key", gateway));
  co_return plan;
}

Task<Result<void>> RootKeyChange::replace(AccessKey present, AccessKey next) {
  CO_TRY(report, co_await calls_.report());
  CO_TRY_VOID(check_replaceable(report, next));
  CO_TRY_VOID(co_await calls_.replace(report, next.id, next.secret));
  SecretStore secrets(env_, client_, present);
  CO_TRY_VOID(co_await secrets.change_root_keys([&](trust::RootKeys& keys) {
    return record_replacement(report, present, root_identity(next), keys);
  }));
  co_return co_await secrets.rewrap_all_secrets();
}

Task<Result<SecurityPlan>> RootKeyChange::plan_retirement(AccessKey current, bool patient) {
  const crypto::Key key = root_identity(current);
  CO_TRY(report, co_await calls_.report());
  CO_TRY_VOID(check_is_current(report, key));
  std::set<crypto::Key> old(report.trusted.old.begin(), report.trusted.old.end());
  old.insert(report.recorded.old.begin(), report.recorded.old.end());
  if (old.empty()) co_return SecurityPlan{.lines = {"no old root key counts"}, .locked_out = {}};
  const Instant end = env_.now() + waits::kGatewaySilence + kAskForGatewaysEvery;
  while (patient && env_.now() < end &&
         !(report.heard_all && gateways_without(report, key).empty())) {
    co_await env_.sleep(kAskForGatewaysEvery);
    CO_TRY(later, co_await calls_.report());
    report = std::move(later);
  }
  SecurityPlan plan;
  for (const crypto::Key& ending : old)
    plan.lines.push_back(
        fmt::format("the root key {} is retired: its logins, links and sessions end",
                    trust::root_label(ending)));
  if (!report.heard_all)
    plan.locked_out.emplace_back(
        "any gateway that the new metadata leader has not heard yet; try again");
  for (const std::string& gateway : gateways_without(report, key))
    plan.locked_out.push_back(
        fmt::format("the gateway at {} has an old root key; restart it with the new key", gateway));
  SecretStore secrets(env_, client_, std::move(current));
  CO_TRY(found, co_await secrets.scan_secrets());
  for (const std::string& lost : found.unreadable)
    plan.locked_out.push_back(lost +
                              " is not stored for the new root key; repeat the replacement with "
                              "the old --root-key, or remove this key");
  co_return plan;
}

Task<Result<void>> RootKeyChange::retire(AccessKey current) {
  const crypto::Key key = root_identity(current);
  CO_TRY(report, co_await calls_.report());
  CO_TRY_VOID(check_is_current(report, key));
  if (report.authority) CO_TRY_VOID(co_await calls_.retire_all_but(key));
  SecretStore secrets(env_, client_, std::move(current));
  CO_TRY_VOID(co_await secrets.change_root_keys([&](trust::RootKeys& keys) {
    report.recorded = keys;
    keys.retire();
    return check_is_current(report, key);
  }));
  co_return co_await secrets.rewrap_all_secrets();
}

}  // namespace dogfs::nodes
