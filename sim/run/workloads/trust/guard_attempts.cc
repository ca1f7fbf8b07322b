// The product of credential, request and mode. An attempt draws one credential, and then sends
// every request of a kind that the manual refuses to that credential.

#include <array>
#include <tuple>

#include "core/crypto/signing.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/gateway/auth/users.h"
#include "nodes/transport/session.h"
#include "sim/run/workloads/trust/forbidden.h"
#include "sim/run/workloads/trust/intruder.h"

namespace dogfs::sim {
namespace {

enum class DrawnCredential : uint8_t {
  kNone,
  kUnknownKey,
  kUser,
  kChunkServer,
  kMetadataServer,
  kGateway,
  kAdministrator,  // a user with the policy `admin`
};
constexpr std::array kCredentialNames{"no key",          "an unknown key",    "a user",
                                      "a chunk server",  "a metadata server", "a gateway",
                                      "an administrator"};

Task<Result<std::shared_ptr<trust::Trust>>> drawn_user(Intruder& intruder, bool administrates) {
  const std::string name = administrates ? "ada" : "mallory";
  CO_TRY_VOID(co_await intruder.user(name, ""));
  if (administrates && !intruder.scene().done.contains("ada administrates")) {
    nodes::Users users(intruder.env(), intruder.root(), Keyring::root().secret,
                       Keyring::root().access_key);
    CO_TRY_VOID(
        co_await users.change_user(name, [](nodes::User& user) { user.policies = {"admin"}; }));
    intruder.scene().done.insert("ada administrates");
  }
  trust::ClientCredentials key = Keyring::credentials_of(name);
  key.authorities = intruder.scene().security.state().fingerprints();
  co_return Keyring::trust_of(key);
}

Task<Result<std::shared_ptr<trust::Trust>>> trust_of_drawn(Intruder& intruder,
                                                           DrawnCredential credential) {
  using enum DrawnCredential;
  if (credential == kNone) co_return nullptr;
  if (credential == kUser || credential == kAdministrator)
    co_return co_await drawn_user(intruder, credential == kAdministrator);
  if (credential == kGateway) {
    trust::ClientCredentials gateway = Keyring::root();
    gateway.use = trust::KeyUse::kGateway;
    co_return Keyring::trust_of(gateway);
  }
  if (credential == kUnknownKey) {
    const crypto::Key seed = intruder.env().secret_key();
    co_return intruder.trust_presenting(seed, {trust::certify_self(seed)});
  }
  const auto* loot =
      intruder.steal(credential == kChunkServer ? trust::Role::kChunk : trust::Role::kMetadata);
  if (loot == nullptr) co_return fail(Code::kNotFound, "no server has a confirmed key yet");
  co_return intruder.trust_presenting(loot->credentials.seed, loot->credentials.chain);
}

// One server of each kind gets all forbidden calls, as long as it refuses them at once.
Task<> every_forbidden_call(Intruder& intruder) {
  using enum trust::Role;
  constexpr std::array kRoles{kNobody, kStranger, kUser, kChunk, kMetadata, kGateway};
  const size_t drawn = intruder.random().below(kRoles.size());
  const auto identity = co_await trust_of_drawn(intruder, static_cast<DrawnCredential>(drawn));
  if (!identity) co_return;
  rpc::Client& rpc = intruder.rpc_as(*identity);
  Host& metadata = intruder.any_server(kMetadata);
  Host& chunk = intruder.any_server(kChunk);
  const Instant until = intruder.env().now() + Intruder::kCallLimit;
  for (const ForbiddenCall& call : forbidden_calls(kRoles.at(drawn))) {
    // A server that does not know a user yet answers that the key is no root key.
    if (call.method == rpc::Method::kChangeRootKey && kRoles.at(drawn) == kUser) continue;
    if (intruder.env().now() > until) co_return;
    co_await intruder.probe({.kind = "every_forbidden_call"}, rpc,
                            call.server == kMetadata ? metadata : chunk, call.method);
  }
}

template <class T>
Task<> expect_refused_in_any_mode(Intruder& intruder, DrawnCredential credential, std::string act,
                                  Task<Result<T>> request) {
  const AccessAttempt attempt{
      .kind = "change_of_security",
      .act = fmt::format("{} by {}", act, kCredentialNames.at(std::to_underlying(credential))),
      .in_any_mode = true};
  std::ignore = co_await intruder.record_attempt(attempt, std::move(request));
}

// A user without a policy is held to that in every mode.
Task<> try_reads_of_operators(Intruder& intruder, std::shared_ptr<trust::Trust> user) {
  nodes::Client& client = intruder.client_as(std::move(user));
  co_await expect_refused_in_any_mode(intruder, DrawnCredential::kUser, "the users' records",
                                      client.list("/.users", "", 10));
  const metadata::EventsQuery queue{.webhook = "watcher-0", .limit = 1};
  co_await expect_refused_in_any_mode(
      intruder, DrawnCredential::kUser, "a webhook's queue",
      client.put_parts().session.query_for<metadata::EventPage>(queue));
}

// From the first authority on, the cluster's security has its guards, also in the mode `allow`.
Task<> every_change_of_security(Intruder& intruder) {
  using enum DrawnCredential;
  const auto credential =
      static_cast<DrawnCredential>(intruder.random().below(kCredentialNames.size()));
  const auto identity = co_await trust_of_drawn(intruder, credential);
  if (!identity) co_return;
  if (const auto user = co_await drawn_user(intruder, false))
    co_await try_reads_of_operators(intruder, *user);
  const Cluster& cluster = intruder.scene().cluster;
  auto& admin = intruder.keep<nodes::SecurityAdmin>(
      intruder.env_as(*identity),
      nodes::MetadataCallOptions{.servers = cluster.metadata_addresses()},
      cluster.client_options().cluster, Intruder::kPause);
  intruder.spawn(admin.run());
  const auto tries = [&](const char* act, auto request) {
    return expect_refused_in_any_mode(intruder, credential, act, std::move(request));
  };
  constexpr nodes::SecurityStep kDryRun{.dry_run = true};
  co_await tries("the recovery file", admin.bootstrap_secrets());
  co_await tries("a new authority", admin.next_bootstrap_secrets());
  co_await tries("retiring an authority", admin.retire_authorities(kDryRun));
  co_await tries("a new root key",
                 admin.replace_root_key("stolen", "the secret of a thief", kDryRun));
  if (credential == kGateway) co_return;
  co_await tries("a weaker mode", admin.set_mode(trust::Mode::kOff, kDryRun));
  co_await tries("a metadata server's token", admin.create_token(trust::Role::kMetadata, 1min));
  if (credential == kAdministrator) co_return;
  co_await tries("a chunk server's token", admin.create_token(trust::Role::kChunk, 1min));
  co_await tries("a renewal", admin.renew("", kDryRun));
  co_await tries("a revocation",
                 admin.revoke(intruder.any_server(trust::Role::kChunk).name(), kDryRun));
}

}  // namespace

std::vector<Intrusion> guard_attempts() {
  return {{every_forbidden_call, 2}, {every_change_of_security, 2, true}};
}

}  // namespace dogfs::sim
