#pragma once
// ExtraIdentity: a further identity within a process. It has an Env of its own, with the process's
// clock and network and with its own Trust. So one script can act as an admin, a thief and a
// victim.

#include <memory>
#include <utility>

#include "core/env/env.h"
#include "core/env/secrets.h"

namespace dogfs::sim {

class ExtraIdentity final : private Secrets {
 public:
  // With a null `trust`, the identity has no key and does not use TLS.
  ExtraIdentity(Env& process, std::shared_ptr<trust::Trust> trust)
      : process_(process),
        env_({.operations = process.operations(),
              .clock = process.clock(),
              .network = process.network(),
              .disk = process.disk(),
              .compute = process.compute(),
              .log = process.log(),
              .buggify = nullptr,
              .secrets = this},
             Random(process.random().next())) {
    env_.set_trust(std::move(trust));
  }

  Env& env() { return env_; }

 private:
  void fill(std::span<uint8_t> bytes) override { process_.secret_bytes(bytes); }

  Env& process_;
  Env env_;
};

}  // namespace dogfs::sim
