#include "tools/staging/staged_machines.h"

#include <optional>

#include "tools/staging/client_machine.h"

namespace dogfs::tool {

struct StagedMachines::Machine {
  Main main;
  uint16_t port = 0;
  std::optional<ClientMachine> booted;
};

StagedMachines::StagedMachines(const sim::RunClock& clock, const StagedNetwork& network,
                               nodes::ClientOptions options, Random random)
    : clock_(clock), network_(network), options_(std::move(options)), random_(random) {}

StagedMachines::~StagedMachines() = default;

std::string StagedMachines::add(Part part, Main main) {
  const std::string name = part == Part::kMount ? fmt::format("mount-{}", ++mounts_)
                                                : fmt::format("client-{}", ++clients_);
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
  if (machine.booted) return;
  tasks_->spawn(
      machine.main(machine.booted.emplace(*env_, network_, name, random_.fork(name)).env()));
}

Address StagedMachines::gateway_address(const std::string& name) const {
  return {network_.address_of(network_.host_of_client(name)), machines_.at(name)->port};
}

}  // namespace dogfs::tool
