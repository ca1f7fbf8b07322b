#include "tools/staging/staged_machines.h"

#include <optional>

#include "core/env/secrets.h"

namespace dogfs::tool {

struct StagedMachines::Machine final : Secrets {
  void fill(std::span<uint8_t> bytes) override { process->secret_bytes(bytes); }

  Main main;
  uint16_t port = 0;
  Env* process = nullptr;
  std::optional<Env> env;
};

StagedMachines::StagedMachines(const sim::RunClock& clock, nodes::ClientOptions options,
                               Random random, uint32_t clients)
    : clock_(clock), options_(std::move(options)), random_(random), clients_(clients) {}

StagedMachines::~StagedMachines() = default;

std::string StagedMachines::add(Part, Main main) {
  const std::string name = fmt::format("client-{}", ++clients_);
  add_checker(name, std::move(main));
  return name;
}

void StagedMachines::add_checker(const std::string& name, Main main) {
  constexpr uint16_t kFirstPort = 9000;
  auto machine = std::make_unique<Machine>();
  machine->main = std::move(main);
  machine->port = static_cast<uint16_t>(kFirstPort + machines_.size());
  machines_[name] = std::move(machine);
}

void StagedMachines::boot(const std::string& name) {
  Machine& machine = *machines_.at(name);
  if (machine.env) return;
  machine.process = env_;
  machine.env.emplace(Env::Parts{.operations = env_->operations(),
                                 .clock = env_->clock(),
                                 .network = env_->network(),
                                 .disk = env_->disk(),
                                 .compute = env_->compute(),
                                 .log = env_->log(),
                                 .buggify = nullptr,
                                 .secrets = &machine},
                      Random(env_->random().next()));
  tasks_->spawn(machine.main(*machine.env));
}

Address StagedMachines::gateway_address(const std::string& name) const {
  return {"127.0.0.1", machines_.at(name)->port};
}

}  // namespace dogfs::tool
