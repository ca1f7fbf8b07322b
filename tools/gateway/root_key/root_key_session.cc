#include "tools/gateway/root_key/root_key_session.h"

#include <algorithm>

#include "core/env/await_both.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/dogfs/local_cluster/local_secrets.h"

namespace dogfs::tool {
namespace {

Task<Result<void>> fetch_root_keys(RootKeySession session, nodes::RootKeyReport& into) {
  CO_TRY(report, co_await session.calls.report());
  into = std::move(report);
  co_return Result<void>();
}

// Refuses to enable security during a root key replacement. The new certificate authority would
// accept only one root key, and gateways with the other would exit.
Task<Result<void>> check_for_allow(RootKeySession session, FoundRootKey found) {
  const auto report = co_await session.calls.report();
  if (report && !report->authority && !report->recorded.old.empty())
    co_return fail(Code::kPrecondition,
                   "the root key is being replaced; first run: dogfs admin root-key retire");
  co_return co_await check_found_key(session, std::move(found));
}

}  // namespace

Task<Result<void>> with_root_keys(Env& env, nodes::Client& client, nodes::ClientOptions options,
                                  RootKeyBody body) {
  rpc::Client rpc(env, {.cluster = options.cluster});
  nodes::RootKeyCalls calls(env, rpc,
                            {.servers = options.metadata,
                             .refused_limit = options.refused_limit,
                             .members = client.members()});
  nodes::RootKeyChange change(env, client, calls);
  co_return co_await with_background(env, rpc.run(), body({env, client, calls, change}));
}

Result<void> ask_root_keys(const ClusterTarget& target, std::shared_ptr<trust::Trust> trust,
                           const RootKeyBody& body) {
  int signal = 0;
  const nodes::ClientOptions options = target.client_options();
  const auto done = run_with_trust(
      std::move(trust), options,
      [&](Env& env, nodes::Client& client) { return with_root_keys(env, client, options, body); },
      &signal, target.moved());
  if (signal != 0) return fail(Code::kUnknown, "interrupted; repeat the command");
  if (done || done.error().is(Code::kUnsupported)) return done;
  return fail(target.explain(done.error()));
}

Result<nodes::RootKeyReport> root_key_report(const ClusterTarget& target,
                                             std::shared_ptr<trust::Trust> trust) {
  nodes::RootKeyReport report;
  TRY_VOID(ask_root_keys(target, std::move(trust),
                         [&](RootKeySession session) { return fetch_root_keys(session, report); }));
  return report;
}

Result<FoundRootKey> find_root_key(const std::string& file, const ClusterTarget& target,
                                   const nodes::RootKeyReport& report) {
  std::filesystem::path path = file;
  if (file.empty()) {
    TRY(profile, target.profile());
    if (profile && report.trusted.counts(identity_of(key_in(*profile))))
      return FoundRootKey{{.key = key_in(*profile), .secure = true}, profile->source()};
    path = target.local ? root_key_file(*target.local) : kRootKeyName;
  }
  if (!file_exists(path))
    return fail(Code::kNotFound,
                "this takes the root key, and there is no {}. The first start of a gateway makes "
                "it; name its file or the recovery file with --root-key",
                path.string());
  TRY(root, read_root_key(path));
  return FoundRootKey{std::move(root), path.string()};
}

Task<Result<void>> check_found_key(RootKeySession session, FoundRootKey found) {
  const auto report = co_await session.calls.report();
  if (report && report->keys().counts(identity_of(found.root.key))) co_return Result<void>();
  if (report) CO_TRY_VOID(found.root.check_made_for(report->cluster, found.source));
  const auto checked = co_await session.change.check(access_key_of(found.root.key));
  if (checked || !checked.error().is(Code::kDenied)) co_return checked;
  co_return fail(Code::kDenied,
                 "{}: {}. Name the gateways' root key with --root-key; if every copy is lost: "
                 "dogfs admin root-key replace FILE --lost",
                 found.source, checked.error().message);
}

Result<void> check_root_key(const ClusterTarget& target, const RootKey& root,
                            const std::string& file) {
  TRY(profile, target.profile());
  TRY(trust, trust_of(profile));
  return ask_root_keys(target, trust, [&](RootKeySession session) {
    return check_for_allow(session, {root, file});
  });
}

Result<nodes::RootKeyReport> first_report(const ClusterTarget& target,
                                          const std::vector<RootKey>& keys) {
  TRY(profile, target.profile());
  Result<nodes::RootKeyReport> report = fail(Code::kDenied, "no key was given");
  if (profile || std::ranges::none_of(keys, &RootKey::secure)) {
    TRY(own, trust_of(profile));
    report = root_key_report(target, own);
  }
  // An authority that was reported over an unauthenticated connection is not trusted.
  bool proved = profile.has_value();
  for (const RootKey& root : keys) {
    if (report ? proved || !report->authority : !report.error().is(Code::kDenied)) break;
    Profile holder = profile.value_or(Profile{});
    holder.credentials.access_key = root.key.id;
    holder.credentials.secret = root.key.secret;
    TRY(trust, trust::Trust::of_client(holder.credentials));
    report = root_key_report(target, trust);
    proved = true;
  }
  if (report && report->authority && !proved)
    return fail(Code::kDenied,
                "this cluster has an authority; run dogfs login, or give --root-key");
  return report;
}

std::optional<Profile> root_profile(const ClusterTarget& target, const nodes::RootKeyReport& report,
                                    const RootKey::KeyPair& key) {
  if (!report.authority) return std::nullopt;
  return Profile{.credentials = {.access_key = key.id,
                                 .secret = key.secret,
                                 .authorities = {*report.authority}},
                 .cluster = report.cluster,
                 .servers = target.metadata};
}

}  // namespace dogfs::tool
