#pragma once
// StagedNetwork: an emulated network for real servers. Each server gets a network namespace with
// one address, joined to the others and to the clients by a bridge (network_namespaces(7), bridge
// and neighbours by ip(8)). Packets between two hosts are dropped by pointing the sender's
// neighbour entry at a nonexistent address.
//
// Owned by the program, which shares the network of the clients. Nothing of it is seen outside, and
// nothing is left when the last process in it has ended.

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/error.h"
#include "core/base/random.h"
#include "sim/check/floors.h"
#include "sim/run/scenario/named_networks.h"
#include "sim/run/scenario/scenario.h"
#include "tools/staging/delay_line.h"

namespace dogfs::tool {

class StagedNetwork {
 public:
  // The host name of this program, and of the clients that have no host of their own.
  static constexpr const char* kClients = "";

  // Creates the namespaces; call it before any thread starts. Errors: kDenied without root or user
  // namespaces, kNotFound without ip(8), kIo.
  static Result<std::unique_ptr<StagedNetwork>> make(std::vector<std::string> hosts);
  ~StagedNetwork();
  StagedNetwork(const StagedNetwork&) = delete;
  StagedNetwork& operator=(const StagedNetwork&) = delete;

  const std::vector<std::string>& hosts() const { return hosts_; }
  bool has(const std::string& host) const { return spaces_.contains(host); }
  // The client's name if it has its own host, or else kClients.
  std::string host_of_client(const std::string& name) const { return has(name) ? name : kClients; }
  std::string address_of(const std::string& host) const;
  // Runs `act` in the host's network namespace, which any processes that it starts inherit.
  Result<void> within(const std::string& host, const std::function<Result<void>()>& act) const;
  // Drops all packets from `from` to `to`, until join() has been called as often as cut().
  Result<void> cut(const std::string& from, const std::string& to);
  Result<void> join(const std::string& from, const std::string& to);
  // Pairs of sending and receiving host.
  using DirectedLinks = std::vector<std::pair<std::string, std::string>>;
  // Applies a link fault (sim::degrades_links) to these host pairs, until the returned function is
  // called. Errors as DelayLine::make.
  Result<std::function<Result<void>()>> degrade(const sim::Fault& fault, const DirectedLinks& ways);
  // Adds a permanent latency from `from` to `to`, as between different sites.
  Result<void> add_distance(const std::string& from, const std::string& to, Duration distance);
  // Sets all hosts' bandwidths and latencies; call it once. This process's own traffic is exempt.
  // Errors as DelayLine::make.
  Result<void> shape(const sim::NetworkShape& shape);
  // The host's traffic since shape() was called.
  DelayLine::Traffic traffic(const std::string& host);
  // Resets one connection of a server, if there is any and the kernel can.
  Result<void> reset_one(Random& random);
  void count(sim::Tally& tally);

 private:
  explicit StagedNetwork(std::vector<std::string> hosts) : hosts_(std::move(hosts)) {}
  Result<void> set_up();
  Result<void> add(const std::string& host);
  uint8_t number_of(const std::string& host) const;
  Result<void> make_delay_line();
  Result<void> set_link(const std::string& host, DelayLine::Link link);
  // Sets the ARP entry that sends this link's packets directly, through the link emulator, or
  // nowhere.
  Result<void> set_neighbour(const std::string& from, const std::string& to);

  const std::vector<std::string> hosts_;
  std::map<std::string, int> spaces_;  // each host's network namespace descriptor
  std::mutex mutex_;
  std::map<std::pair<std::string, std::string>, int> partitions_;
  std::set<std::pair<std::string, std::string>> distant_;
  std::set<std::pair<std::string, std::string>> diverted_;  // links with an overridden ARP entry
  std::unique_ptr<DelayLine> delay_line_;                   // created when a link is first slowed
  uint64_t resets_ = 0;
};

}  // namespace dogfs::tool
