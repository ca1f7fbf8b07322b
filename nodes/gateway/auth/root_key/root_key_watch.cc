#include "nodes/gateway/auth/root_key/root_key_watch.h"

#include "core/base/limits.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kAnnounceEvery = 1s;
constexpr Duration kAnnounceLimit = waits::kAnswer;
constexpr Duration kAnnounceRefusedLimit = 200ms;
constexpr Duration kRecheckEvery = 10min;
static_assert(kAnnounceEvery + kAnnounceLimit < waits::kGatewaySilence);
static_assert(waits::kGatewaySilence == limits::kGatewaySilenceMax);  // the released name

}  // namespace

RootKeyWatch::RootKeyWatch(Env& env, Client& client, rpc::Client& rpc, std::vector<Address> servers,
                           const AccessKey& root, uint16_t port)
    : env_(env),
      calls_(env, rpc,
             {.servers = std::move(servers),
              .refused_limit = kAnnounceRefusedLimit,
              .members = client.members()},
             kAnnounceLimit),
      secrets_(env, client, root),
      id_(root.id),
      key_(root_identity(root)),
      port_(port) {}

void RootKeyWatch::request_recheck(std::string_view cause) {
  if (env_.now() < next_recheck_) return;
  next_recheck_ = env_.now() + kRecheckEvery;
  env_.log().warning("gateway: check --root-key and --cluster; with the root key {}, {}", id_,
                     cause);
}

Task<Result<bool>> RootKeyWatch::check() {
  const auto report = co_await calls_.announce(key_, port_, withdraw_ != nullptr);
  if (!report) {
    if (report.error().is(Code::kDenied)) request_recheck(report.error().message);
    co_return false;
  }
  if (withdraw_ && report->withdraw) withdraw_(*report->withdraw);
  if (report->keys().counts(key_)) co_return true;
  if (report->refused || report->recorded.current)
    co_return fail(Code::kDenied,
                   "the root key {} is of another cluster, or was retired; start the gateway with "
                   "the cluster's current key as --root-key",
                   id_);
  if (report->authority)
    request_recheck("this gateway will be refused once the cluster requires proofs");
  co_return true;
}

Task<Result<void>> RootKeyWatch::run() {
  for (bool surveyed = false;; co_await env_.sleep(kAnnounceEvery)) {
    CO_TRY(answered, co_await check());
    if (surveyed || !answered) continue;
    const auto found = co_await secrets_.scan_secrets();
    surveyed = found.has_value();
    if (found && found->decrypts_no_secret())
      request_recheck("no secret of a user opens, so all users are refused");
  }
}

}  // namespace dogfs::nodes
