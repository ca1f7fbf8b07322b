#include "sim/run/encryption/key_load.h"

#include <algorithm>

#include "core/encryption/master_keys.h"
#include "core/env/nursery.h"
#include "nodes/client/memory_stream.h"
#include "sim/check/encryption/secrecy.h"
#include "sim/check/s3/object_paths.h"
#include "sim/run/cluster.h"
#include "sim/run/encryption/key_probes.h"
#include "sim/world/disk_image.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

namespace dogfs::sim {
namespace {

constexpr Duration kKeyLoadStep = 700ms;
constexpr Duration kSearchDisksEvery = 5s;
constexpr uint64_t kFirstFileBytes = 70 << 10;

Task<> ask_for_ring(Nursery& children, nodes::Client& client) {
  children.spawn(client.run());
  (void)co_await client.key_ring();
}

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
  nodes::Client client(env, cluster_.client_options());
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(client.run());
    return operate(env, client);
  });
}

Task<> KeyLoad::operate(Env& env, nodes::Client& client) {
  while (!set_up_) {
    set_up_ = (co_await set_up(client)).has_value();
    if (!set_up_) co_await env.sleep(kKeyLoadStep);
  }
  for (; !verifying_; co_await env.sleep(kKeyLoadStep)) {
    if (world_.now() >= Instant(until_)) continue;
    const uint64_t act = env.random().below(8);
    if (act == 0) {
      if (co_await client.rotate_key(std::string(metadata::kDefaultKeyName)))
        ++record_.tally["ring_keys_rotated"];
    } else if (act == 1) {
      if (co_await rotate_master_key(env, client)) ++record_.tally["master_keys_rotated"];
    } else {
      co_await probe_encryption(env, cluster_.client_options(), record_);
    }
  }
  while (record_.durable && !co_await read_first_file(client)) co_await env.sleep(kKeyLoadStep);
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

// As the manual tells it. A rotation that was cut off goes on where it was.
Task<Result<void>> KeyLoad::rotate_master_key(Env& env, nodes::Client& client) {
  if (new_master_key_.empty()) {
    const crypto::Key key = env.secret_key();
    keys_.emplace_back(crypto::view(key));
    new_master_key_ = crypto::to_hex(keys_.back());
    cluster_.master_keys().insert(0, new_master_key_ + '\n');
  }
  for (const Address& server : cluster_.metadata_addresses()) {
    nodes::ClientOptions options = cluster_.client_options();
    options.metadata = {server};
    options.stale = true;
    options.operation_limit = 500ms;
    nodes::Client asker(env, std::move(options));
    co_await nursery(env, [&](Nursery& children) { return ask_for_ring(children, asker); });
  }
  CO_TRY_VOID(co_await client.rewrap_keys());
  CO_TRY(ring, co_await client.key_ring());
  CO_TRY(masters, encryption::MasterKeys::parse(new_master_key_));
  for (const metadata::RingKey& row : ring.keys) {
    CO_TRY(key, masters.unwrap(row));
    if (std::ranges::count(keys_, crypto::view(key)) == 0) keys_.emplace_back(crypto::view(key));
  }
  cluster_.master_keys() = std::exchange(new_master_key_, {});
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
