#include "sim/run/workloads/operators/admission_probe.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "core/base/limits.h"
#include "core/env/nursery.h"
#include "nodes/client/memory_stream.h"
#include "sim/check/content.h"
#include "sim/run/cluster/cluster.h"
#include "sim/run/cluster/operator_clients.h"
#include "sim/run/cluster/users.h"
#include "sim/run/workloads/trust/extra_identity.h"
#include "sim/world/fabric.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

constexpr Duration kAskOfNewcomerEvery = 250ms;
constexpr Duration kLookAtProbeEvery = 20ms;
constexpr const char* kNewUser = "nina";
constexpr const char* kNewUsersDirectory = "/newcomer";
constexpr const char* kNewUsersFile = "/newcomer/file";
constexpr const char* kNewUsersPolicy =
    R"({"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*",)"
    R"("Resource":["arn:aws:s3:::newcomer*"]}]})";

class AdmissionProbe {
 public:
  AdmissionProbe(Cluster& cluster, const RaftWatch& watch)
      : cluster_(cluster),
        world_(cluster.world()),
        watch_(watch),
        metadata_server_(cluster.add_metadata_server()),
        chunk_server_(cluster.add_chunk_server()) {}

  AdmissionEvidence run(bool wipes) {
    // Too large to be inline, so that the user needs the chunk servers.
    evidence_.written = make_bytes(limits::kInlineBytesMax + 1, world_.events()).text();
    metadata_server_.boot();
    chunk_server_.boot();
    perform("admitting-operator", [this](OperatorClients clients) { return admit_all(clients); });
    if (!wipes || !evidence_.metadata_server.admitted || !can_spare_) return evidence_;
    evidence_.wiped_server = AdmissionEvidence::Newcomer();
    former_store_ = store_;
    metadata_server_.lose_disk();
    world_.fabric().change_address(metadata_server_);
    metadata_server_.boot();
    perform("wiping-operator", [this](OperatorClients clients) {
      return insist(clients, &AdmissionProbe::see_voter, &*evidence_.wiped_server);
    });
    return evidence_;
  }

 private:
  using Attempt = Task<Result<void>> (AdmissionProbe::*)(OperatorClients);

  void perform(const std::string& name, OperatorWork work) {
    boot_operator(cluster_, name, std::move(work));
    Host& host = world_.host(name);
    const Instant deadline = world_.now() + kAdmittedWithin;
    while (!host.process()->ended() && world_.now() < deadline) world_.run_for(kLookAtProbeEvery);
    host.crash();
  }

  Task<> admit_all(OperatorClients clients) {
    co_await nursery(clients.env, [&](Nursery& children) {
      children.spawn(insist(clients, &AdmissionProbe::see_voter, &evidence_.metadata_server));
      children.spawn(insist(clients, &AdmissionProbe::see_chunk_server, &evidence_.chunk_server));
      children.spawn(insist(clients, &AdmissionProbe::serve_user, &evidence_.user));
      return children.join();
    });
  }

  Task<> insist(OperatorClients clients, Attempt attempt, AdmissionEvidence::Newcomer* newcomer) {
    for (;; co_await clients.env.sleep(kAskOfNewcomerEvery)) {
      const auto done = co_await std::invoke(attempt, this, clients);
      newcomer->admitted = done.has_value();
      if (done) co_return;
      newcomer->obstacle = done.error().message;
    }
  }

  Task<Result<void>> see_voter(OperatorClients clients) {
    CO_TRY(view, co_await clients.admin.view());
    const std::string& name = metadata_server_.name();
    const auto member = std::ranges::find_if(view.members, [&](const nodes::GroupMember& row) {
      return row.name == name && row.store != former_store_;
    });
    if (member == view.members.end()) co_return fail(Code::kNotFound, "{} is no member", name);
    if (member->part != "voter" || watch_.applied(name) < view.commit)
      co_return fail(Code::kPrecondition, "{} is listed as {}, and has applied {} of {} entries",
                     name, member->part, watch_.applied(name), view.commit);
    store_ = member->store;
    const auto& voters = watch_.configuration().voters;
    const auto heard = std::ranges::count_if(
        view.members, [](const nodes::GroupMember& row) { return row.voter && row.heard; });
    can_spare_ = view.settled() && 2 * static_cast<size_t>(heard) > voters.size() + 2;
    co_return Result<void>();
  }

  Task<Result<void>> see_chunk_server(OperatorClients clients) {
    CO_TRY(view, co_await clients.admin.change_servers({chunk_server_.name()},
                                                       nodes::GroupAdmin::ServersAction::kTell));
    if (view.servers.at(0).silent)
      co_return fail(Code::kUnavailable, "{} is silent", chunk_server_.name());
    co_return Result<void>();
  }

  Task<Result<void>> serve_user(OperatorClients clients) {
    CO_TRY_VOID(co_await create_user(clients.env, clients.client, kNewUser, kNewUsersPolicy));
    CO_TRY_VOID(co_await clients.client.make_directory(kNewUsersDirectory, true, std::nullopt));
    trust::ClientCredentials credentials = Keyring::credentials_of(kNewUser);
    credentials.follows = cluster_.shape().security == Security::kMoved;
    ExtraIdentity identity(clients.env,
                           cluster_.keyring().secure() ? Keyring::trust_of(credentials) : nullptr);
    nodes::Client user(identity.env(), cluster_.client_options());
    Result<void> done;
    co_await nursery(clients.env, [&](Nursery& children) {
      children.spawn(user.run());
      return write_and_read(user, done);
    });
    co_return done;
  }

  Task<> write_and_read(nodes::Client& user, Result<void>& done) {
    nodes::MemorySource source(evidence_.written);
    nodes::MemorySink sink;
    if (const auto put = co_await user.put(kNewUsersFile, source, {}); !put)
      done = fail(put.error());
    else if (const auto got = co_await user.get(kNewUsersFile, sink, {}); !got)
      done = fail(got.error());
    evidence_.read = std::move(sink.bytes);
  }

  Cluster& cluster_;
  World& world_;
  const RaftWatch& watch_;
  Host& metadata_server_;
  Host& chunk_server_;
  StoreId store_;  // of the new metadata server
  StoreId former_store_;
  bool can_spare_ = false;  // the group has a majority without the new metadata server
  AdmissionEvidence evidence_;
};

}  // namespace

AdmissionEvidence probe_admission(Cluster& cluster, const RaftWatch& watch, bool wipes) {
  return AdmissionProbe(cluster, watch).run(wipes);
}

}  // namespace dogfs::sim
