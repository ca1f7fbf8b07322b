#include "core/s3/policy/policy_address.h"

#include <algorithm>
#include <charconv>
#include <vector>

namespace dogfs::s3 {
namespace {

constexpr size_t kIpv4PrefixBits = 96;

using AddressBytes = std::array<uint8_t, 16>;

template <class Number>
std::optional<Number> take_number(std::string_view& text, int base, Number most) {
  uint32_t value = 0;
  const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  if (error != std::errc() || value > most) return std::nullopt;
  text.remove_prefix(static_cast<size_t>(rest - text.data()));
  return static_cast<Number>(value);
}

std::optional<AddressBytes> as_ipv4(std::string_view text) {
  AddressBytes out{};
  out[10] = out[11] = 0xff;
  for (size_t i = 12; i < out.size(); ++i) {
    const auto byte = take_number<uint8_t>(text, 10, 255);
    const bool last = i + 1 == out.size();
    if (!byte || (last ? !text.empty() : !text.starts_with('.'))) return std::nullopt;
    out[i] = *byte;
    if (!last) text.remove_prefix(1);
  }
  return out;
}

// Parses an IPv6 address, with an optional "::" and an optional IPv4 suffix.
std::optional<AddressBytes> as_ipv6(std::string_view text) {
  std::vector<uint8_t> front;
  std::vector<uint8_t> back;
  bool gap = text.starts_with("::");
  if (gap) text.remove_prefix(2);
  while (!text.empty()) {
    if (text.find(':') == text.npos && text.find('.') != text.npos) {
      const auto ipv4 = as_ipv4(text);
      if (!ipv4) return std::nullopt;
      auto& part = gap ? back : front;
      part.insert(part.end(), ipv4->begin() + 12, ipv4->end());
      break;
    }
    const auto group = take_number<uint16_t>(text, 16, 0xffff);
    if (!group) return std::nullopt;
    auto& part = gap ? back : front;
    part.push_back(static_cast<uint8_t>(*group >> 8));
    part.push_back(static_cast<uint8_t>(*group & 0xff));
    if (text.empty()) break;
    if (!text.starts_with(':') || text == ":") return std::nullopt;
    text.remove_prefix(1);
    if (text.starts_with(':')) {
      if (gap) return std::nullopt;
      gap = true;
      text.remove_prefix(1);
    }
  }
  AddressBytes out{};
  const size_t bytes = front.size() + back.size();
  if (gap ? bytes >= out.size() : bytes != out.size()) return std::nullopt;
  std::ranges::copy(front, out.begin());
  std::ranges::copy_backward(back, out.end());
  return out;
}

}  // namespace

std::optional<AddressRange> AddressRange::parse(std::string_view text) {
  const size_t slash = std::min(text.find('/'), text.size());
  const std::string_view host = text.substr(0, slash);
  const bool ipv4 = !host.contains(':');
  const auto bytes = ipv4 ? as_ipv4(host) : as_ipv6(host);
  if (!bytes) return std::nullopt;
  if (slash == text.size()) return AddressRange{*bytes};
  std::string_view rest = text.substr(slash + 1);
  const auto length = take_number<uint8_t>(rest, 10, ipv4 ? 32 : 128);
  if (!length || !rest.empty()) return std::nullopt;
  return AddressRange{*bytes, (ipv4 ? kIpv4PrefixBits : 0) + *length};
}

bool AddressRange::contains(const AddressRange& other) const {
  for (size_t i = 0; i < address.size() && i * 8 < bits; ++i) {
    const size_t counted = std::min<size_t>(8, bits - i * 8);
    const int mask = 0xff << (8 - counted) & 0xff;
    if (((address[i] ^ other.address[i]) & mask) != 0) return false;
  }
  return other.bits >= bits;
}

bool is_public_network(std::span<const AddressRange> ranges) {
  constexpr size_t kWidestIpv4 = kIpv4PrefixBits + 8;
  constexpr size_t kWidestIpv6 = 32;
  constexpr uint64_t kIpv4AddressesMax = uint64_t{16} << 24;
  const AddressRange all_ipv4 = *AddressRange::parse("0.0.0.0/0");
  const AddressRange unique_local = *AddressRange::parse("fc00::/7");
  const AddressRange link_local = *AddressRange::parse("fe80::/10");
  uint64_t ipv4_addresses = 0;
  for (const AddressRange& range : ranges) {
    if (unique_local.contains(range) || link_local.contains(range)) continue;
    const bool ipv4 = all_ipv4.contains(range);
    if (range.contains(all_ipv4) || range.bits < (ipv4 ? kWidestIpv4 : kWidestIpv6)) return true;
    if (ipv4) ipv4_addresses += uint64_t{1} << (128 - range.bits);
  }
  return ipv4_addresses > kIpv4AddressesMax;
}

}  // namespace dogfs::s3
