// In the mode `allow` a known user is held to its policy, as in the mode `require`. The files have
// no modes, so only the policy stands between the user and them.

#include <algorithm>
#include <set>

#include <fmt/ranges.h>

#include "core/env/nursery.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/security_admin.h"
#include "nodes/transport/session.h"
#include "sim/run/cluster/users.h"
#include "sim/run/workloads/accounts/account_trials.h"
#include "sim/run/workloads/trust/extra_identity.h"

namespace dogfs::sim {
namespace {

class ModeTrial {
 public:
  explicit ModeTrial(const AccountTrialParts& parts)
      : parts_(parts),
        env_(parts.clients.env),
        errors_(parts.run.errors),
        options_(parts.run.machines.client_options()),
        security_(env_, {.servers = options_.metadata}, options_.cluster, 10s),
        identity_(env_, Keyring::trust_of(Keyring::credentials_of(kUser))),
        user_(identity_.env(), options_) {
    Random random = parts.run.machines.random("mode allow", 0);
    for (const char* action : {"s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:ListBucket"})
      if (random.chance(1, 2)) actions_.insert(action);
  }

  Task<> run(Nursery& children) {
    children.spawn(security_.run());
    // An interrupted replacement may have left the cluster with another root key.
    const ExpectedCodes other_root_key{Code::kPrecondition, Code::kDenied};
    if (!co_await errors_.watch("a user and a file", set_up(), other_root_key)) co_return;
    children.spawn(user_.run());
    if (co_await errors_.watch("the mode allow", set_mode(trust::Mode::kAllow), other_root_key)) {
      ++parts_.tally["accounts.returns_to_allow"];
      co_await read();
      co_await write();
    }
    std::ignore =
        co_await errors_.watch("the mode require", set_mode(trust::Mode::kRequire), other_root_key);
  }

 private:
  static constexpr const char* kUser = "trial-guest";
  static constexpr const char* kBucket = "opened-to-guest";

  static std::string path_of(std::string_view key) { return fmt::format("/{}/{}", kBucket, key); }

  static Task<Result<void>> put_empty(nodes::Client& client, std::string path) {
    nodes::MemorySource source{std::string()};
    CO_TRY_VOID(co_await client.put(std::move(path), source, {}));
    co_return Result<void>();
  }

  Task<Result<void>> set_up() {
    nodes::Client& root = parts_.clients.client;
    const std::string policy = fmt::format(
        R"({{"Statement": [{{"Effect": "Allow", "Action": ["{}"], "Resource": "*"}}]}})",
        fmt::join(actions_, R"(", ")"));
    CO_TRY_VOID(co_await create_user(env_, root, kUser, actions_.empty() ? "" : policy));
    CO_TRY_VOID(co_await root.make_directory(fmt::format("/{}", kBucket), true, {}));
    co_return co_await put_empty(root, path_of("old"));
  }

  Task<Result<void>> set_mode(trust::Mode mode) {
    CO_TRY_VOID(co_await security_.set_mode(mode, {.force = true}));
    co_return Result<void>();
  }

  template <class Value>
  Task<> judge(const char* act, bool is_allowed, Task<Result<Value>> request) {
    const auto result = co_await errors_.watch(act, std::move(request), Code::kDenied);
    if (is_allowed ? result || !result.error().is(Code::kDenied) : !result) co_return;
    parts_.run.violations.add(result ? Oracle::kRights : Oracle::kLockout,
                              "in the mode allow, {} is {} to a user with the actions [{}]", act,
                              result ? "allowed" : "denied", fmt::join(actions_, ", "));
  }

  // Every user may list the root, but sees only the buckets that it may list.
  Task<Result<void>> find_in_root() {
    CO_TRY(listed, co_await user_.put_parts().session.query_for<metadata::Listing>(
                       metadata::ListQuery{.path = "/", .limit = limits::kListPageMax}));
    if (std::ranges::count(listed.value.entries, kBucket, &metadata::ListEntry::name) == 0)
      co_return fail(Code::kDenied, "the bucket is hidden");
    co_return Result<void>();
  }

  Task<> read() {
    nodes::MemorySink sink;
    co_await judge("a get", actions_.contains("s3:GetObject"), user_.get(path_of("old"), sink, {}));
    co_await judge("a listing", actions_.contains("s3:ListBucket"),
                   user_.list(fmt::format("/{}", kBucket), "", 10));
    co_await judge("the sight of the bucket", actions_.contains("s3:ListBucket"), find_in_root());
    co_await judge("a listing of the users", false, user_.list("/.users", "", 10));
    nodes::Session& session = user_.put_parts().session;
    const metadata::EventsQuery queue{.bucket = kBucket, .webhook = "watcher-0", .limit = 1};
    co_await judge("a webhook's queue", false, session.query(queue));
    co_await judge("a query of operators", false, session.query(metadata::BucketQuery{kBucket}));
  }

  Task<> write() {
    co_await judge("a put", actions_.contains("s3:PutObject"), put_empty(user_, path_of("new")));
    co_await judge("a quota", false, user_.set_quota(fmt::format("/{}", kBucket), {}));
    co_await judge("a removal", actions_.contains("s3:DeleteObject"),
                   user_.remove(path_of("old"), false, true));
  }

  const AccountTrialParts parts_;
  Env& env_;
  ErrorJudge& errors_;
  const nodes::ClientOptions options_;
  nodes::SecurityAdmin security_;
  ExtraIdentity identity_;
  nodes::Client user_;
  std::set<std::string> actions_;
};

}  // namespace

Task<> try_mode_allow(AccountTrialParts parts) {
  ModeTrial trial(parts);
  co_await nursery(parts.clients.env, [&](Nursery& children) { return trial.run(children); });
}

}  // namespace dogfs::sim
