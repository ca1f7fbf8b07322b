#pragma once
// AddressRange: a range of IP addresses in CIDR notation, as conditions on aws:SourceIp have it. A
// plain value.

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace dogfs::s3 {

struct AddressRange {
  std::array<uint8_t, 16> address{};  // an IPv4 address is ::ffff:a.b.c.d
  size_t bits = 128;                  // the length of the prefix

  // Parses CIDR notation such as "10.0.0.0/8" or "2001:db8::/32", or a single address.
  static std::optional<AddressRange> parse(std::string_view text);
  bool contains(const AddressRange& other) const;
};

// Whether the ranges let in so many hosts that they count as the public. As in S3, that is a range
// wider than /8 in IPv4 or /32 in IPv6; here also more addresses than 16 such ranges have.
bool is_public_network(std::span<const AddressRange> ranges);

}  // namespace dogfs::s3
