#include "sim/run/workloads/encryption/key_load.h"

#include <algorithm>

#include "core/encryption/master_keys.h"
#include "core/env/deadline.h"
#include "nodes/client/admin/master_keys.h"
#include "nodes/client/memory_stream.h"
#include "sim/check/encryption/secrecy.h"
#include "sim/check/s3/object_paths.h"
#include "sim/run/cluster/cluster.h"
#include "sim/run/workloads/encryption/key_file_faults.h"
#include "sim/run/workloads/encryption/key_probes.h"
#include "sim/world/disk_image.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

constexpr Duration kKeyLoadStep = 700ms;
constexpr Duration kSearchDisksEvery = 5s;
constexpr uint64_t kFirstFileBytes = 70 << 10;
constexpr Duration kKeyFaultLimit = 3s;

}  // namespace

KeyLoad::KeyLoad(Cluster& cluster, Duration until, ReadRecord& record)
    : world_(cluster.world()),
      cluster_(cluster),
      until_(until),
      record_(record),
      host_(&cluster.add_client()) {
  host_->set_main([this](Env& env) { return main(env); });
}

void KeyLoad::start() {
  if (!host_->up()) host_->boot();
  if (!std::exchange(searching_, true)) keep_searching();
}

void KeyLoad::keep_searching() {
  search_disks({});
  if (!host_->up()) cluster_.master_key_files().restore();
  if (!verified_) world_.after(kSearchDisksEvery, [this] { keep_searching(); });
}

void KeyLoad::search_disks(const std::vector<std::string>& keys) {
  for (const auto* hosts : {&cluster_.metadata(), &cluster_.chunk()})
    for (Host* host : *hosts)
      for (const std::string& path : host->disk_image().files())
        check_secrecy(host->name() + ':' + path, *host->disk_image().durable_bytes(path), keys,
                      record_.violations);
  ++record_.tally["disk_searches"];
}

Task<> KeyLoad::main(Env& env) {
  cluster_.master_key_files().restore();
  return run_as_operator(env, cluster_.client_options(),
                         [this](OperatorClients clients) { return run_operator(clients); });
}

Task<> KeyLoad::run_operator(OperatorClients clients) {
  Env& env = clients.env;
  nodes::Client& client = clients.client;
  ErrorJudge& errors = record_.errors;
  if (!set_up_)
    co_await errors.insist(env, "the first encrypted put", [&] { return set_up(client); });
  set_up_ = true;
  for (; !verifying_; co_await env.sleep(kKeyLoadStep)) {
    if (world_.now() >= Instant(until_)) continue;
    const uint64_t act = env.random().below(9);
    if (act == 0) {
      if (co_await errors.watch("a key rotation",
                                client.rotate_key(std::string(metadata::kDefaultKeyName)),
                                Code::kPrecondition))
        ++record_.tally["ring_keys_rotated"];
    } else if (act == 1) {
      if (co_await errors.watch("a master key rotation", rotate_master_key(clients),
                                Code::kPrecondition))
        ++record_.tally["master_keys_rotated"];
    } else if (act == 2) {
      (void)co_await within(env, kKeyFaultLimit, inject_key_file_fault(clients, cluster_, record_));
      cluster_.master_key_files().restore();
    } else {
      co_await probe_encryption(env, cluster_.client_options(), record_);
    }
  }
  if (record_.durable)
    co_await errors.insist(env, "the last encrypted get", [&] { return read_first_file(client); });
  verified_ = true;
}

Task<Result<void>> KeyLoad::set_up(nodes::Client& client) {
  const std::string directory(model::kEncryptedDirectory);
  const std::string key(metadata::kDefaultKeyName);
  CO_TRY_VOID(co_await client.check_key(key));
  CO_TRY_VOID(co_await client.make_directory(std::string(model::kOpenedDirectory), true, {}));
  CO_TRY_VOID(co_await client.make_directory(directory, true, {}));
  CO_TRY_VOID(co_await client.set_layout(directory, {.encryption_key = key}, false));
  nodes::MemorySource source(make_marked_bytes(kFirstFileBytes, 1));
  CO_TRY_VOID(co_await client.put(first_encrypted_file(), source, {}));
  co_return Result<void>();
}

// Rotates the master key as the manual describes. An interrupted rotation resumes where it was.
Task<Result<void>> KeyLoad::rotate_master_key(OperatorClients clients) {
  Env& env = clients.env;
  nodes::Client& client = clients.client;
  if (new_master_key_.empty()) {
    const crypto::Key key = env.secret_key();
    keys_.emplace_back(crypto::view(key));
    new_master_key_ = crypto::to_hex(keys_.back());
    std::string former_text = cluster_.master_keys();
    cluster_.master_keys().insert(0, new_master_key_ + '\n');
    if (env.random().chance(1, 2)) {
      (void)co_await within(env, kKeyFaultLimit,
                            rotate_with_key_fault(clients, std::move(former_text)));
      cluster_.master_key_files().restore();
    }
  }
  CO_TRY_VOID(co_await nodes::rotate_master_key(env, client, clients.admin, true));
  CO_TRY(ring, co_await client.key_ring());
  CO_TRY(masters, encryption::MasterKeys::parse(new_master_key_));
  for (const metadata::RingKey& row : ring.keys) {
    CO_TRY(key, masters.unwrap(row));
    if (std::ranges::count(keys_, crypto::view(key)) == 0) keys_.emplace_back(crypto::view(key));
  }
  cluster_.master_keys() = std::exchange(new_master_key_, {});
  co_return Result<void>();
}

// Either the new key overwrites every key file, so that the rotation depends on the servers'
// memory, or one server is forgotten.
Task<Result<void>> KeyLoad::rotate_with_key_fault(OperatorClients clients,
                                                  std::string former_text) {
  MasterKeyFiles& files = cluster_.master_key_files();
  if (clients.env.random().chance(1, 2)) {
    for (const Host* server : cluster_.metadata()) files.replace(*server, new_master_key_);
    CO_TRY_VOID(
        co_await nodes::rotate_master_key(clients.env, clients.client, clients.admin, false));
    ++record_.tally["master_keys_saved_from_memory"];
    co_return Result<void>();
  }
  const Host& forgotten =
      *cluster_.metadata()[clients.env.random().below(cluster_.metadata().size())];
  files.replace(forgotten, std::move(former_text));
  ++record_.tally["key_mishaps.forgotten_server"];
  CO_TRY(rotation,
         co_await nodes::rotate_master_key(clients.env, clients.client, clients.admin, false));
  if (std::ranges::count(rotation.servers, forgotten.name()) > 0 &&
      !files.has(forgotten, rotation.to))
    record_.violations.add(Oracle::kDurability, "the ring was moved to a master key that {} lacks",
                           forgotten.name());
  co_return Result<void>();
}

Task<Result<void>> KeyLoad::read_first_file(nodes::Client& client) {
  nodes::MemorySink sink;
  CO_TRY_VOID(co_await client.get(first_encrypted_file(), sink, {}));
  if (sink.bytes != make_marked_bytes(kFirstFileBytes, 1).text())
    record_.violations.add(Oracle::kWrongBytes, "the first encrypted file has other bytes");
  co_return Result<void>();
}

}  // namespace dogfs::sim
