#include "tools/c/client/process_exit.h"

#include <atomic>
#include <cstdlib>
#include <mutex>
#include <vector>

#include <openssl/crypto.h>

#include "tools/client/forks.h"

namespace dogfs::c {
namespace {

// The clients to shut down at exit. Never destroyed. A forked child creates a new registry, since a
// thread of the parent may have held the mutex.
struct LiveClientRegistry {
  const uint64_t generation = fork_generation();
  std::mutex mutex;
  std::vector<std::weak_ptr<BlockingClient::Worker>> workers;
};

LiveClientRegistry& live_client_registry() {
  static std::atomic<LiveClientRegistry*> known;
  LiveClientRegistry* present = known;
  if (present != nullptr && present->generation == fork_generation()) return *present;
  auto made = std::make_unique<LiveClientRegistry>();
  return known.compare_exchange_strong(present, made.get()) ? *made.release() : *present;
}

void shut_down_living_clients() {
  LiveClientRegistry& clients = live_client_registry();
  const std::scoped_lock lock(clients.mutex);
  for (const auto& known : clients.workers)
    if (const auto worker = known.lock()) worker->shut_down();
}

}  // namespace

void shut_down_at_exit(const std::shared_ptr<BlockingClient::Worker>& worker) {
  // Exit handlers run in reverse order, so OpenSSL must register its handler first.
  static std::atomic_flag registered;
  if (!registered.test_and_set()) {
    OPENSSL_init_crypto(OPENSSL_INIT_ADD_ALL_DIGESTS, nullptr);
    std::atexit(shut_down_living_clients);
  }
  LiveClientRegistry& clients = live_client_registry();
  const std::scoped_lock lock(clients.mutex);
  std::erase_if(clients.workers, [](const auto& known) { return known.expired(); });
  clients.workers.push_back(worker);
}

}  // namespace dogfs::c
