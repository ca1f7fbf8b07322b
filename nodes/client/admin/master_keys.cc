#include "nodes/client/admin/master_keys.h"

#include <algorithm>
#include <map>

#include "core/encryption/given_up_keys.h"
#include "core/env/nursery.h"

namespace dogfs::nodes {
namespace {

constexpr int kInventoryAttemptsMax = 3;

Task<> read_keys_of_ring(Nursery& children, Client& client, KeyHolder& holder) {
  children.spawn(client.run());
  if (const auto found = co_await client.key_ring()) holder.read(*found);
}

// A server of an earlier release names its keys only in a stale answer about the ring.
Task<> ask_earlier_release(Env& env, KeyHolder& holder) {
  Client client(
      env, {.metadata = {*Address::parse(holder.address)}, .refused_limit = 200ms, .stale = true});
  co_await nursery(env,
                   [&](Nursery& children) { return read_keys_of_ring(children, client, holder); });
}

// Returns the newest version of each named key, if its master key was abandoned as lost.
std::map<std::string, metadata::RingKey> keys_to_renew(const std::vector<metadata::RingKey>& ring) {
  std::map<std::string, metadata::RingKey> newest;
  for (const metadata::RingKey& row : ring) newest[row.name] = row;
  std::erase_if(newest, [](const auto& key) { return !encryption::is_given_up(key.second); });
  return newest;
}

std::unexpected<Error> ring_is_empty() {
  return fail(Code::kPrecondition, "the key ring is empty, so any master key will do");
}

}  // namespace

Task<Result<KeyInventory>> collect_key_inventory(Env& env, Client& client, GroupAdmin& admin) {
  KeyInventory census;
  std::vector<uint64_t> masters;
  // Retry, because the leader that answers key_ring() may step down before view() reaches it.
  for (int attempt = 1; census.holders.empty(); ++attempt) {
    CO_TRY(ring, co_await client.key_ring());
    const auto view = co_await admin.view();
    if (!view && attempt >= kInventoryAttemptsMax) co_return fail(view.error());
    if (view) census.holders = view->master_keys.holders;
    masters = masters_of_ring(ring.keys);
  }
  census.holders = co_await ask_key_holders(env, admin.ways(), census.holders, KeyCommand::kRun);
  for (KeyHolder& holder : census.holders)
    if (holder.earlier_release) co_await ask_earlier_release(env, holder);
  census.select_least_held_key(masters);
  co_return census;
}

Task<Result<MasterKeyRotation>> rotate_master_key(Env& env, Client& client, GroupAdmin& admin,
                                                  bool force) {
  CO_TRY(census, co_await collect_key_inventory(env, client, admin));
  if (census.needed == 0) co_return ring_is_empty();
  const auto silent = std::ranges::find(census.holders, false, &KeyHolder::answers);
  if (silent != census.holders.end() && !force)
    co_return fail(Code::kPrecondition,
                   "{} does not answer, and may lack the new master key; start it, or give --force",
                   silent->name);
  CO_TRY_VOID(census.common_first_key());
  CO_TRY_VOID(co_await client.rewrap_keys());
  CO_TRY(after, co_await client.key_ring());
  if (after.keys.empty()) co_return ring_is_empty();
  MasterKeyRotation rotation{.from = census.needed, .to = after.keys[0].master};
  for (const KeyHolder& holder : census.holders)
    if (holder.answers) rotation.servers.push_back(holder.name);
  co_return rotation;
}

Task<Result<MasterKeyRotation>> give_up_master_key(Env& env, Client& client, GroupAdmin& admin,
                                                   bool dry_run) {
  CO_TRY(census, co_await collect_key_inventory(env, client, admin));
  CO_TRY(ring, co_await client.key_ring());
  if (ring.keys.empty()) co_return ring_is_empty();
  MasterKeyRotation rotation{.from = census.needed, .to = census.needed};
  const auto lost = census.check_is_lost();
  // Resume an interrupted run.
  if (const auto left = keys_to_renew(ring.keys); !lost && !left.empty()) {
    rotation.from = encryption::row_before_abandonment(left.begin()->second).master;
  } else {
    CO_TRY_VOID(lost);
    CO_TRY(first, census.common_first_key());
    rotation.to = first;
    const bool is_needed =
        std::ranges::count(ring.keys, rotation.from, &metadata::RingKey::master) > 0;
    const uint64_t seen = is_needed ? ring.keys[0].master : rotation.from;
    for (metadata::RingKey& row : ring.keys) row = encryption::abandoned_key_row(row, first);
    if (!dry_run) CO_TRY_VOID(co_await client.replace_key_ring({ring.keys, seen}));
  }
  if (dry_run) co_return rotation;
  for (const auto& [name, row] : keys_to_renew(ring.keys))
    CO_TRY_VOID(co_await client.rotate_key(name));
  co_return rotation;
}

}  // namespace dogfs::nodes
