#pragma once
// Parses the Range header (RFC 9110, section 14) for a single byte range. Multiple ranges and other
// units are ignored, as the standard allows; the whole body is then sent.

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
  std::optional<ByteRange> range;  // absent: the whole body
  bool unsatisfiable = false;      // the range starts past the end: status 416
};

RangeAnswer parse_range(std::string_view header, uint64_t size);

}  // namespace dogfs::http
