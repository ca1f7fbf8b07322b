#pragma once
// What real servers cannot be made to do of a scenario, and why. The README lists the reasons.
// Pure.

#include <map>
#include <string>
#include <vector>

#include "sim/run/scenario/scenario.h"

namespace dogfs::tool {

// Null: the fault can be staged.
const char* cannot_be_staged(const sim::Fault& fault, const sim::Scenario& scenario,
                             bool older_program);
// All parts that are left out, with their reasons.
std::map<std::string, std::string> left_out(const sim::Scenario& scenario, bool older_program);

// Whether disks are made full: StagedCluster::mount_own_disks has to come first.
bool fills_disks(const sim::Scenario& scenario);
// Whether a fault needs the DiskGate.
bool troubles_disks(const sim::Scenario& scenario);

// Of a name or a role: gateways count as clients.
bool is_of_clients(const std::string& node);
// Only such faults can be done to clients.
bool strikes_links(sim::FaultKind kind);
// The clients and gateways that get a host in the staged network: all, or none if no link of theirs
// differs from the others or they are too many.
std::vector<std::string> clients_with_hosts(const sim::Scenario& scenario);

}  // namespace dogfs::tool
