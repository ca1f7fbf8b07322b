#include "sim/run/workloads/encryption/key_file_faults.h"

#include <algorithm>

#include "nodes/health/master_key.h"
#include "nodes/health/metadata_stop.h"
#include "sim/run/cluster/cluster.h"

namespace dogfs::sim {
namespace {

using nodes::KeyHolding;

constexpr Duration kAfterKeylessStart = 700ms;

class KeyFileFault {
 public:
  KeyFileFault(OperatorClients clients, Cluster& cluster, ReadRecord& record)
      : clients_(clients), cluster_(cluster), files_(cluster.master_key_files()), record_(record) {}

  Task<Result<void>> run() {
    CO_TRY(before, co_await ask_status());
    Random& random = clients_.env.random();
    const nodes::GroupMember member = before.members[random.below(before.members.size())];
    Host* const chosen = cluster_.find(member.name);
    if (chosen == nullptr) co_return Result<void>();
    enum Victims : uint8_t { kChosen, kOthers, kAll };
    const auto victims = static_cast<Victims>(random.below(3));
    for (const Host* server : cluster_.metadata())
      if (victims == kAll || (victims == kChosen) == (server == chosen)) corrupt_key_file(*server);
    ++record_.tally["key_mishaps"];
    CO_TRY(group, co_await ask_status());
    co_await plan_removal(*chosen, group.master_keys.needed);
    const bool allowed = may_stop(group, *chosen, member.node);
    const bool is_rash = !allowed && victims == kAll && random.chance(1, 4);
    if (!allowed && !is_rash) co_return Result<void>();
    for (Host* server : cluster_.metadata())
      if (server == chosen || is_rash) restart(*server);
    co_await clients_.env.sleep(kAfterKeylessStart);
    CO_TRY_VOID(co_await ask_status());
    co_return Result<void>();
  }

 private:
  void corrupt_key_file(const Host& server) {
    const crypto::Key foreign = clients_.env.secret_key();
    const bool is_lost = clients_.env.random().chance(1, 2);
    files_.replace(server, is_lost ? "" : crypto::to_hex(crypto::view(foreign)));
  }

  // Does not restart a paused process, since the fault that paused it will resume it.
  void restart(Host& server) {
    cluster_.world().after(0s, [&cluster = cluster_, &server] {
      if (server.up() && !server.process()->paused() && !cluster.is_excused(server))
        cluster.restart(server);
    });
    ++record_.tally["key_mishaps.restarts"];
  }

  // The key files do not change during the status request. A process that had read a key before,
  // and still runs afterwards, had that key when it answered.
  Task<Result<nodes::GroupView>> ask_status() {
    const MasterKeyFiles before = files_;
    CO_TRY(group, co_await nodes::examine_metadata(clients_.env, clients_.client, clients_.admin));
    const nodes::KeyInventory& keys = group.master_keys;
    if (keys.needed == 0) co_return fail(Code::kUnavailable, "the leader is new");
    for (const nodes::KeyHolder& holder : keys.holders)
      if (Host* server = cluster_.find(holder.name); server != nullptr && holder.answers)
        check_holding(*server, keys, holder.node, before.has_read(*server, keys.needed));
    check_findings(group);
    co_return group;
  }

  void check_holding(Host& server, const nodes::KeyInventory& keys, NodeId node, bool had_read) {
    const KeyHolding said = keys.holding(node);
    const bool in_file = files_.has(server, keys.needed);
    if (said == KeyHolding::kStored && !in_file)
      record_.violations.add(Oracle::kStatus,
                             "the status finds the master key in the file of {}, which lacks it",
                             server.name());
    if (said == KeyHolding::kNone && had_read)
      record_.violations.add(Oracle::kDurability, "{} has dropped the ring's master key",
                             server.name());
    else if (had_read && keys.check_is_lost())
      record_.violations.add(Oracle::kDurability,
                             "the master key may be given up, though {} holds it", server.name());
  }

  void check_findings(const nodes::GroupView& group) {
    const nodes::KeyInventory& keys = group.master_keys;
    const auto findings = nodes::master_key_findings(group);
    size_t answers = 0;
    size_t files = 0;
    for (const nodes::KeyHolder& holder : keys.holders) {
      const Host* server = cluster_.find(holder.name);
      if (server == nullptr) return;
      answers += holder.answers ? 1 : 0;
      files += holder.answers && files_.has(*server, keys.needed) ? 1 : 0;
    }
    const bool is_broken = files == 0 && keys.holding(group.leader) != KeyHolding::kUnknown;
    if (is_broken) ++record_.tally["key_mishaps.broken"];
    if (is_broken && std::ranges::none_of(findings, &nodes::Finding::error))
      record_.violations.add(Oracle::kStatus,
                             "no file has the master key, and the status reports no error");
    if (files < answers && findings.empty())
      record_.violations.add(Oracle::kStatus,
                             "a file lacks the master key, and the status is healthy");
  }

  bool others_have_file(const Host& chosen, uint64_t master) const {
    return std::ranges::any_of(cluster_.metadata(), [&](const Host* server) {
      return server != &chosen && files_.has(*server, master);
    });
  }

  // Checks that removing the only server with the master key's file is refused. A rotation whose
  // reply was lost may still take effect, but only with a correct key.
  Task<> plan_removal(Host& chosen, uint64_t master) {
    if (!files_.has(chosen, master) || others_have_file(chosen, master)) co_return;
    ++record_.tally["key_mishaps.last_file"];
    if (co_await clients_.admin.change({.add = {}, .remove = chosen.name(), .dry_run = true}))
      record_.violations.add(Oracle::kStatus,
                             "{} may be removed, though it has the last file of the master key",
                             chosen.name());
  }

  bool may_stop(const nodes::GroupView& group, Host& chosen, NodeId node) {
    if (!nodes::check_metadata_stop(group, {node})) return false;
    const uint64_t master = group.master_keys.needed;
    if (group.master_keys.holds(node) && !files_.has(chosen, master) &&
        !others_have_file(chosen, master))
      record_.violations.add(Oracle::kStatus,
                             "ok-to-stop said yes to {}, though the master key is only in memory",
                             chosen.name());
    return true;
  }

  const OperatorClients clients_;
  Cluster& cluster_;
  MasterKeyFiles& files_;
  ReadRecord& record_;
};

}  // namespace

Task<Result<void>> inject_key_file_fault(OperatorClients clients, Cluster& cluster,
                                         ReadRecord& record) {
  KeyFileFault injected_fault(clients, cluster, record);
  co_return co_await injected_fault.run();
}

}  // namespace dogfs::sim
