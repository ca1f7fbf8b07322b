#include "core/placement/failure_domains.h"

#include <set>
#include <utility>

namespace dogfs::placement {

std::string machine_of(std::string_view address) {
  std::string host(address.substr(0, address.rfind(':')));
  for (char& letter : host)
    if (letter >= 'A' && letter <= 'Z') letter = static_cast<char>(letter - 'A' + 'a');
  if (host.ends_with('.')) host.pop_back();
  return host == "localhost" || host == "[::1]" || host == "::1" ? "127.0.0.1" : host;
}

bool is_loopback_address(std::string_view address) {
  const std::string host = machine_of(address);
  return (host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string::npos) ||
         host.starts_with("[::ffff:127.") || host.ends_with(".localhost");
}

FailureDomains::FailureDomains(const ClusterMap& map) {
  std::set<std::string> machines;
  for (const auto& [id, node] : map.nodes())
    if (machines.size() < 2 && node.kind == NodeKind::kChunk && node.state != NodeState::kGone)
      machines.insert(machine_of(node.address));
  one_machine_ = machines.size() < 2;

  std::map<std::string, std::string> zone_of_machine;
  for (const auto& [id, node] : map.nodes())
    if (node.kind == NodeKind::kChunk && node.state != NodeState::kGone && !node.zone.empty())
      zone_of_machine.try_emplace(machine_of(node.address), node.zone);

  std::map<std::string, size_t> numbers;
  for (const auto& [id, node] : map.nodes()) {
    if (node.zone.empty() && one_machine_) {
      domains_[id] = names_.size();
      names_.push_back(node.name);
      continue;
    }
    const std::string machine = machine_of(node.address);
    const auto shared = zone_of_machine.find(machine);
    const bool inherits = node.zone.empty() && shared != zone_of_machine.end();
    const std::string& zone = inherits ? shared->second : node.zone;
    std::string name = zone.empty() ? "machine " + machine : "zone " + zone;
    const auto [known, added] = numbers.try_emplace(name, names_.size());
    if (added) names_.push_back(std::move(name));
    domains_[id] = known->second;
  }
}

}  // namespace dogfs::placement
