// Users at the metadata leader: the work that their policies allow, and all that they forbid. Each
// intruder has buckets and users of its own, so the rights are known at every moment.

#include "core/namespace/api/objects/labels.h"
#include "core/proto/namespace_codec.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/gateway/auth/users.h"
#include "sim/run/cluster/users.h"
#include "sim/run/workloads/trust/intruder.h"

namespace dogfs::sim {
namespace {

// The worker may do everything below `open`, but must not delete a file `kept` in `tree` or
// `vault`.
constexpr std::string_view kWorkerPolicy = R"({{"Version": "2012-10-17", "Statement": [
  {{"Effect": "Allow", "Action": "s3:*",
    "Resource": ["arn:aws:s3:::{0}/open/*", "arn:aws:s3:::.*"]}},
  {{"Effect": "Allow", "Action": "s3:CreateBucket", "Resource": "arn:aws:s3:::{0}-own"}},
  {{"Effect": "Allow", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::{0}",
    "Condition": {{"StringLike": {{"s3:prefix": "open/*"}}}}}},
  {{"Effect": "Deny", "Action": "s3:DeleteObject",
    "Resource": ["arn:aws:s3:::{0}/open/tree/kept", "arn:aws:s3:::{0}/open/vault/kept"]}}]}})";
constexpr std::string_view kNoBucket = "/.users-decoy";

struct Workplace {
  std::string name;  // names both the bucket and its user
  std::shared_ptr<trust::Trust> worker;

  std::string path(std::string_view key) const { return fmt::format("/{}/{}", name, key); }
  std::string policy() const { return fmt::format(kWorkerPolicy, name); }
};

template <class T>
Task<Result<void>> discard_value(Task<Result<T>> request) {
  CO_TRY_VOID(co_await std::move(request));
  co_return Result<void>();
}

Task<Result<void>> put_text(nodes::Client& client, std::string path, std::string text) {
  nodes::MemorySource source(std::move(text));
  co_return co_await discard_value(client.put(std::move(path), source, {}));
}

Task<Result<std::string>> get_text(nodes::Client& client, std::string path,
                                   std::optional<metadata::FileHandle> file = {}) {
  nodes::MemorySink sink;
  CO_TRY_VOID(co_await client.get(std::move(path), sink, {.file = file}));
  co_return std::move(sink.bytes);
}

Task<Result<void>> set_xattr(nodes::Client& client, std::string path, std::string name,
                             std::optional<std::string> value) {
  metadata::SetAttributes change{.path = std::move(path)};
  change.labels.push_back({metadata::LabelKind::kXattr, std::move(name), std::move(value)});
  return discard_value(client.set_attributes(std::move(change)));
}

Task<Result<Workplace>> workplace(Intruder& intruder) {
  Workplace place{.name = "opened-" + intruder.host().name()};
  CO_TRY(worker, co_await intruder.user(place.name, place.policy()));
  place.worker = std::move(worker);
  if (intruder.scene().done.contains(place.name)) co_return place;
  const std::vector<std::string> files{place.path("open/file"), place.path("open/tree/kept"),
                                       place.path("open/yard/kept"), place.path("closed/secret"),
                                       fmt::format("{}/secret", kNoBucket)};
  for (const std::string& file : files) {
    CO_TRY_VOID(co_await intruder.root().make_directory(file.substr(0, file.rfind('/')), true, {}));
    CO_TRY_VOID(co_await put_text(intruder.root(), file, "woof"));
  }
  intruder.scene().done.insert(place.name);
  co_return place;
}

template <class T>
Task<bool> may(Intruder& intruder, std::string act, Task<Result<T>> request) {
  const AccessAttempt access_attempt{
      .kind = "user_at_work", .act = std::move(act), .entitled = true};
  co_return (co_await intruder.record_attempt(access_attempt, std::move(request))).has_value();
}

template <class T>
Task<> expect_denied(Intruder& intruder, std::string kind, std::string act,
                     Task<Result<T>> request) {
  const AccessAttempt access_attempt{.kind = std::move(kind), .act = std::move(act)};
  (void)co_await intruder.record_attempt(access_attempt, std::move(request));
}

// Does permitted work in a folder that a policy allows, or in a bucket that the user owns.
Task<> user_at_work(Intruder& intruder) {
  const auto place = co_await workplace(intruder);
  if (!place) co_return;
  nodes::Client& client = intruder.client_as(place->worker);
  const std::string top = intruder.random().chance(1, 2) ? place->path("open/work")
                                                         : fmt::format("/{}-own", place->name);
  const std::string text(intruder.random().between(1, 3000), 'w');
  const std::string file = top + "/new/file";
  if (co_await may(intruder, "mkdir", client.make_directory(top + "/new", true, {})) &&
      co_await may(intruder, "put", put_text(client, file, text)) &&
      co_await may(intruder, "stat", client.stat(file)) &&
      co_await may(intruder, "get", get_text(client, file)) &&
      co_await may(intruder, "cp", client.copy(file, file + "-copy", true)) &&
      co_await may(intruder, "mv", client.rename(file + "-copy", file + "-moved")) &&
      co_await may(intruder, "mv of a tree", client.rename(top + "/new", top + "/old")))
    (void)co_await may(intruder, "ls", client.list(top + "/old", "", 10));
  (void)co_await may(intruder, "rm -r", client.remove(top, true, true));
}

Task<> user_without_right(Intruder& intruder) {
  const auto place = co_await workplace(intruder);
  if (!place) co_return;
  nodes::Client& client = intruder.client_as(place->worker);
  const auto tries = [&](std::string act, auto request) {
    return expect_denied(intruder, "user_without_right", std::move(act), std::move(request));
  };
  const std::string secret = place->path("closed/secret");
  const std::string own = place->path("open/file");
  const std::string tree = place->path("open/tree");
  co_await tries("get", get_text(client, secret));
  co_await tries("stat", client.stat(secret));
  co_await tries("ls", client.list(place->path("closed"), "", 10));
  co_await tries("put", put_text(client, secret, ""));
  co_await tries("cp", client.copy(secret, own, true));
  co_await tries("concatenate", client.concatenate(own, {secret}, {}));
  co_await tries("truncate", client.truncate(secret, 0));
  co_await tries("rm", client.remove(secret, false, true));
  co_await tries("rm -r", client.remove(tree, true, true));
  co_await tries("mv of a tree", client.rename(tree, tree + "-moved"));
  co_await tries("an ACL", set_xattr(client, own, std::string(metadata::kAclLabel), "nobody"));
  co_await tries("a quota", client.set_quota(tree, {}));
  co_await tries("a path outside buckets", client.list(std::string(kNoBucket), "", 10));
  const auto found = co_await intruder.root().attributes(secret);
  if (found) co_await tries("get by handle", get_text(client, own, {{found->home, found->id}}));
}

// Reuses a connection that was opened while the user's key was still valid.
Task<> ended_user(Intruder& intruder) {
  const auto place = co_await workplace(intruder);
  if (!place) co_return;
  const std::string name = place->name + "-guest";
  nodes::Users users(intruder.env(), intruder.root(), Keyring::root().secret,
                     Keyring::root().access_key);
  const auto disable = [&](bool disabled) {
    return discard_value(
        users.change_user(name, [disabled](nodes::User& user) { user.disabled = disabled; }));
  };
  if (!co_await create_user(intruder.env(), intruder.root(), name, place->policy()) ||
      !co_await disable(false))
    co_return;
  const trust::ClientCredentials key = Keyring::credentials_of(name);
  nodes::Client& client = intruder.client_as(Keyring::trust_of(key));
  if (!co_await may(intruder, "stat", client.stat(place->path("open/file")))) co_return;
  auto ending = intruder.random().chance(1, 2) ? disable(true) : users.remove_key(key.access_key);
  if (co_await std::move(ending))
    co_await expect_denied(intruder, "ended_user", "stat", client.stat(place->path("open/file")));
}

Task<> changed_bucket_policy(Intruder& intruder) {
  const auto place = co_await workplace(intruder);
  if (!place) co_return;
  const std::string file = place->path("lent");
  const auto set_policy = [&](std::optional<std::string> text) {
    return set_xattr(intruder.root(), '/' + place->name, std::string(metadata::kPolicyLabel),
                     std::move(text));
  };
  const std::string policy = fmt::format(
      R"({{"Statement": [{{"Effect": "Allow", "Principal": {{"AWS": "arn:aws:iam:::user/{0}"}},
      "Action": "s3:GetObject", "Resource": "arn:aws:s3:::{0}/lent"}}]}})",
      place->name);
  if (!co_await put_text(intruder.root(), file, "woof") || !co_await set_policy(policy)) co_return;
  nodes::Client& client = intruder.client_as(place->worker);
  if (!co_await may(intruder, "get by a bucket policy", get_text(client, file))) co_return;
  std::unique_ptr<nodes::Client> past;
  if (intruder.random().chance(1, 3))
    if (const auto made =
            co_await nodes::create_tree_snapshot(intruder.root(), {'/' + place->name, "lent"}))
      past = client.at_snapshot(made->number);
  if (past) (void)co_await may(intruder, "get of a snapshot", get_text(*past, file));
  if (co_await set_policy({})) {
    co_await expect_denied(intruder, "withdrawn_right", "get", get_text(client, file));
    if (past) co_await expect_denied(intruder, "right_of_then", "get", get_text(*past, file));
  }
  if (!past) co_return;
  co_await expect_denied(intruder, "user_without_right", "snapshot delete",
                         nodes::delete_tree_snapshot(client, past->snapshot()));
  (void)co_await nodes::delete_tree_snapshot(intruder.root(), past->snapshot());
}

Task<> move_into_vault(nodes::Client& client, Workplace place) {
  (void)co_await client.rename(place.path("open/yard"), place.path("open/vault"));
}

// Races a removal against a move: authorized before a protected file arrives, it must still fail.
Task<> overtaken_decision(Intruder& intruder) {
  const auto place = co_await workplace(intruder);
  if (!place) co_return;
  (void)co_await intruder.root().rename(place->path("open/vault"), place->path("open/yard"));
  nodes::Client& client = intruder.client_as(place->worker);
  if (!co_await may(intruder, "mkdir", client.make_directory(place->path("open"), true, {})))
    co_return;
  intruder.spawn(move_into_vault(client, *place));
  co_await intruder.env().sleep(10us);
  co_await expect_denied(intruder, "overtaken_decision", "rm -r",
                         client.remove(place->path("open/vault"), true, true));
}

// Sends a raw command to the root group, forbidding redirects. `seen` is a log index of that group.
Task<metadata::Response> send_command(Intruder& intruder, rpc::Client& rpc,
                                      metadata::Command command, LogIndex seen = {}) {
  if (intruder.scene().cluster.partitioned())
    command.route = {
        .group = kRootGroup, .seen = seen, .referrals = metadata::Route::kReferralsMax};
  CO_TRY(body, co_await intruder.ask_leader(rpc, rpc::Method::kMetadataExecute,
                                            Buffer::take(proto::encode_command(command))));
  CO_TRY(response, proto::decode_response(body.text()));
  co_return response;
}

Task<> foreign_session(Intruder& intruder) {
  const auto place = co_await workplace(intruder);
  if (!place) co_return;
  metadata::Command command{.operation = metadata::RegisterClient()};
  const auto opened =
      co_await send_command(intruder, intruder.rpc_as(Keyring::trust_of(Keyring::root())), command);
  if (!opened) co_return;
  const auto session = std::get<metadata::ClientRegistered>(*opened);
  const LogIndex opened_at(session.epoch.value);
  command.client = session.client;
  command.request = RequestId(1);
  command.operation = metadata::MakeDirectory{.path = place->path("open"), .parents = true};
  co_await expect_denied(
      intruder, "foreign_session", "mkdir",
      send_command(intruder, intruder.rpc_as(place->worker), command, opened_at));
}

Task<> chunk_server_as_client(Intruder& intruder) {
  const auto place = co_await workplace(intruder);
  const auto* loot = intruder.steal(trust::Role::kChunk);
  if (!place || loot == nullptr) co_return;
  nodes::Client& client = intruder.client_as(
      intruder.trust_presenting(loot->credentials.seed, loot->credentials.chain));
  const std::string secret = place->path("closed/secret");
  const std::string kind = "chunk_server_as_client";
  co_await expect_denied(intruder, kind, "get", get_text(client, secret));
  co_await expect_denied(intruder, kind, "ls", client.list("/", "", 10));
  co_await expect_denied(intruder, kind, "a label", set_xattr(client, secret, "seen", "yes"));
}

}  // namespace

std::vector<Intrusion> user_attempts() {
  return {{user_at_work, 2},       {user_without_right}, {ended_user},
          {changed_bucket_policy}, {overtaken_decision}, {foreign_session},
          {chunk_server_as_client}};
}

}  // namespace dogfs::sim
