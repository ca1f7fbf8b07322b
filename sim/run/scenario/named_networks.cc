#include "sim/run/scenario/named_networks.h"

#include <charconv>
#include <chrono>
#include <optional>
#include <utility>

#include <fmt/format.h>

namespace dogfs::sim {
namespace {

constexpr uint64_t kBitsInMbit = 1'000'000;
constexpr uint64_t kBitsInGbit = 1000 * kBitsInMbit;
constexpr std::pair<std::string_view, uint64_t> kBitRateUnits[] = {
    {"Gbit", kBitsInGbit}, {"Mbit", kBitsInMbit}, {"kbit", 1000}};

constexpr NamedNetwork kNamedNetworks[] = {
    {"data-centre", {.client_bits_per_second = kBitsInGbit, .client_round_trip = 1ms}},
    {"office", {.client_bits_per_second = 100 * kBitsInMbit, .client_round_trip = 20ms}},
    {"home-line", {.client_bits_per_second = 10 * kBitsInMbit, .client_round_trip = 40ms}},
    {"long-haul", {.client_bits_per_second = kBitsInGbit, .client_round_trip = 80ms}},
    {"three-sites",
     {.client_bits_per_second = kBitsInGbit,
      .server_bits_per_second = kBitsInGbit,
      .sites = 3,
      .site_round_trip = 80ms}},
};

bool names_a_server(std::string_view host) {
  return host.starts_with("meta-") || host.starts_with("chunk-");
}

// Parses a number of up to six digits followed by `unit`. Returns nothing for other text.
std::optional<uint32_t> count_of_unit(std::string_view text, std::string_view unit) {
  uint32_t count = 0;
  const auto [rest, error] = std::from_chars(text.begin(), text.end(), count);
  if (error != std::errc() || count > 999'999 || std::string_view(rest, text.end()) != unit)
    return std::nullopt;
  return count;
}

}  // namespace

uint64_t NetworkShape::bits_per_second(std::string_view host) const {
  return names_a_server(host) ? server_bits_per_second : client_bits_per_second;
}

uint32_t NetworkShape::site_of(std::string_view host) const {
  return (count_of_unit(host.substr(host.rfind('-') + 1), "").value_or(1) - 1) % sites;
}

Duration NetworkShape::distance(std::string_view from, std::string_view to) const {
  Duration round_trip{};
  if (names_a_server(from) != names_a_server(to)) round_trip += client_round_trip;
  if (site_of(from) != site_of(to)) round_trip += site_round_trip;
  return round_trip / 2;
}

std::span<const NamedNetwork> named_networks() { return kNamedNetworks; }

std::string bit_rate_text(uint64_t bits_per_second) {
  for (const auto& [unit, bits] : kBitRateUnits)
    if (bits_per_second % bits == 0) return fmt::format("{}{}", bits_per_second / bits, unit);
  return fmt::format("{}kbit", bits_per_second / 1000 + 1);
}

uint64_t bit_rate_of(std::string_view text) {
  for (const auto& [unit, bits] : kBitRateUnits)
    if (const auto count = count_of_unit(text, unit)) return *count * bits;
  return 0;
}

Result<NetworkShape> parse_network(std::string_view text) {
  std::string names;
  for (const NamedNetwork& network : kNamedNetworks) {
    if (network.name == text) return network.shape;
    names += fmt::format("{}, ", network.name);
  }
  const size_t slash = text.find('/');
  const uint64_t rate = bit_rate_of(text.substr(0, slash));
  const auto round_trip = count_of_unit(text.substr(slash + 1), "ms");
  if (rate == 0 || !round_trip)
    return fail(Code::kInvalid,
                "{:?} is no network; give {}or a rate and a round trip such as 10Mbit/40ms, in "
                "whole kbit, Mbit or Gbit and whole ms",
                text, names);
  return NetworkShape{.client_bits_per_second = rate,
                      .client_round_trip = std::chrono::milliseconds(*round_trip)};
}

}  // namespace dogfs::sim
