#include "sim/run/runner/drills/key_steps.h"

#include <algorithm>
#include <functional>

#include "core/env/nursery.h"
#include "nodes/client/security_admin.h"
#include "sim/run/workloads/status/key_verdicts.h"
#include "sim/world/disk_image.h"

namespace dogfs::sim {
namespace {

constexpr Duration kKeysSettleWithin = 40s;

// Waits until some metadata server's trust state satisfies `holds`. Returns false on timeout.
bool await_trust_state(DrillFixture& fixture,
                       const std::function<bool(const trust::Trust&)>& holds) {
  const Instant deadline = fixture.world().now() + kKeysSettleWithin;
  for (; fixture.world().now() < deadline; fixture.world().run_for(100ms))
    for (Host* host : fixture.cluster().metadata())
      if (const trust::Trust* held = certified_trust(*host); held != nullptr && holds(*held))
        return true;
  return false;
}

Task<> ask_to_revoke(Nursery& children, nodes::SecurityAdmin& admin, std::string server,
                     bool& refused) {
  children.spawn(admin.run());
  const auto revoked = co_await admin.revoke(std::move(server));
  refused = !revoked && revoked.error().is(Code::kPrecondition);
}

Task<> revoke_without_force(Env& env, Cluster& cluster, std::string server, bool& refused) {
  nodes::SecurityAdmin admin(env, {.servers = cluster.metadata_addresses()},
                             cluster.client_options().cluster);
  co_await nursery(
      env, [&](Nursery& children) { return ask_to_revoke(children, admin, server, refused); });
}

bool readmit_revoked(DrillFixture& fixture, Host& server) {
  fixture.cluster().keyring().expose(server.name());
  const auto is_back = [&](const trust::Trust& held) {
    const trust::ServerKey* const pin = held.server_key(key_in_use(server).value_or(crypto::Key{}));
    // Accepts only the newest trust state, since a partitioned server has missed the revocation.
    const bool is_newest = std::ranges::none_of(fixture.cluster().metadata(), [&](Host* host) {
      const trust::Trust* const other = certified_trust(*host);
      return other != nullptr && other->state().version > held.state().version;
    });
    return is_newest && pin != nullptr && pin->standing == trust::KeyStatus::kConfirmed;
  };
  if (await_trust_state(fixture, is_back)) return true;
  fixture.violations().add(Oracle::kLockout, "{} was revoked, and does not return with a token",
                           server.name());
  return false;
}

}  // namespace

std::optional<crypto::Key> key_in_use(Host& server) {
  trust::Trust* const held = certified_trust(server);
  return held != nullptr ? std::optional(held->identity()->proof.key) : std::nullopt;
}

bool await_end_of_key(DrillFixture& fixture, const std::optional<crypto::Key>& key) {
  if (!key) return true;
  ++fixture.tally()["drill_keys_discarded"];
  const auto has_ended = [&](const trust::Trust& held) {
    const trust::ServerKey* const pin = held.server_key(*key);
    return pin != nullptr && !pin->valid();
  };
  if (await_trust_state(fixture, has_ended)) return true;
  fixture.violations().add(Oracle::kRights, "the key on a disk that was given up stays valid");
  return false;
}

bool start_with_keyless_disk(DrillFixture& fixture, Host& server) {
  const auto directories = fixture.cluster().data_directories();
  if (!key_in_use(server) || directories.size() < 2) return true;
  const std::string path = directories.back() + "/trust";
  server.power_off();
  if (server.disk_image().remove(path)) ++fixture.tally()["drill_keyless_disks"];
  server.boot();
  if (!fixture.await_whole()) return false;
  if (server.disk_image().durable_bytes(path) != nullptr) return true;
  fixture.violations().add(
      Oracle::kLockout, "{} serves, and would have no key without its first disk", server.name());
  return false;
}

bool check_lockout_is_named(DrillFixture& fixture, const Host& server, const std::string& cause) {
  ++fixture.tally()["drill_lockouts"];
  return fixture.require_success(Oracle::kStatus, fmt::format("asks why {} is away", server.name()),
                                 [&](OperatorClients clients) {
                                   return await_lockout_finding(clients, server.name(), cause);
                                 });
}

bool revoke_by_plan(DrillFixture& fixture, const std::vector<Host*>& servers, Random& random) {
  if (!fixture.cluster().keyring().secure()) return true;
  Host& revoked = *servers.at(random.below(servers.size()));
  Host& dead = *servers.at(random.below(servers.size()));
  if (&dead != &revoked) dead.power_off();
  bool refused = false;
  if (!fixture.perform("revokes " + revoked.name(), [&](OperatorClients clients) {
        return revoke_without_force(clients.env, fixture.cluster(), revoked.name(), refused);
      }))
    return false;
  ++fixture.tally()[refused ? "drill_revocations_refused" : "drill_revocations"];
  if (!refused && !check_lockout_is_named(fixture, revoked, "was revoked")) return false;
  fixture.world().run_for(5s);
  if (!refused && !fixture.read_everything()) return false;
  if (&dead != &revoked) dead.boot();
  return (refused || readmit_revoked(fixture, revoked)) && fixture.await_whole() &&
         (refused || fixture.admits_after(OperatorStep::kRevocation));
}

}  // namespace dogfs::sim
