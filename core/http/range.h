#pragma once
// The header Range (RFC 9110, section 14): one range of bytes. Several at once, and other units,
// are left aside, as the standard allows: the whole is sent then.

#include <cstdint>
#include <optional>
#include <string_view>

namespace dogfs::http {

struct ByteRange {
  uint64_t offset = 0;
  uint64_t length = 0;
  bool operator==(const ByteRange&) const = default;
};

struct RangeAnswer {
  std::optional<ByteRange> range;  // absent: all of it
  bool unsatisfiable = false;      // it lies behind the end: 416
};

RangeAnswer parse_range(std::string_view header, uint64_t size);

}  // namespace dogfs::http
