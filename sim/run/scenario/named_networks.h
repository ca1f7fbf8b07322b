#pragma once
// Named networks: the faultless networks that a cluster and its clients may run on. Scenarios,
// randomised runs and runs on real servers all take them from one table. Pure.
//
// Each host has one full-duplex link, which all its connections share. Gateways and mounts are
// clients. A packet crosses the sender's link, the distance, and the receiver's link.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/base/error.h"
#include "core/base/time.h"

namespace dogfs::sim {

struct NetworkShape {
  uint64_t client_bits_per_second = 0;  // per client link, headers included; 0: no limit
  uint64_t server_bits_per_second = 0;  // per server link, headers included; 0: no limit
  Duration client_round_trip{};         // between a client and a server of its site
  uint32_t sites = 1;                   // the hosts of each kind are assigned to sites round-robin
  Duration site_round_trip{};           // added between hosts of different sites
  Duration queue = 50ms;                // a link drops packets that would wait for longer

  // Returns the host's link rate. Any name unlike "meta-2" or "chunk-1" counts as a client.
  uint64_t bits_per_second(std::string_view host) const;
  // Returns the host's site, counted from 0: "meta-2", "chunk-2" and "client-2" are in site 1.
  uint32_t site_of(std::string_view host) const;
  // Returns the one-way latency between two hosts. It is zero between two clients of one site.
  Duration distance(std::string_view from, std::string_view to) const;

  bool operator==(const NetworkShape&) const = default;
};

struct NamedNetwork {
  std::string_view name;
  NetworkShape shape;
};

// Returns "data-centre", "office", "home-line", "long-haul" and "three-sites".
std::span<const NamedNetwork> named_networks();

// Format and parse bit rates like "10Mbit", "2500kbit" or "1Gbit". Other text parses as 0.
std::string bit_rate_text(uint64_t bits_per_second);
uint64_t bit_rate_of(std::string_view text);

// Parses a network's name, or the rate and the round trip of the clients' links, such as
// "10Mbit/40ms". Returns kInvalid for any other text.
Result<NetworkShape> parse_network(std::string_view text);

}  // namespace dogfs::sim
