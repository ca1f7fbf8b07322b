#pragma once
// Shared by the sources of Tables: decoding of rows that are in the tree, and counting up or
// down. No file outside this folder includes it.

#include <string_view>
#include <utility>

#include "core/base/check.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

// Rows were validated when they entered the tree, so a row that does not decode is memory gone bad.
template <class Row>
Row must_decode(std::string_view bytes) {
  auto row = decode<Row>(bytes);
  CHECK(row.has_value(), "{}", row.error());
  return *std::move(row);
}

inline DentryRow must_decode_dentry(std::string_view bytes, InodeId directory) {
  auto row = decode_dentry(bytes, directory);
  CHECK(row.has_value(), "{}", row.error());
  return *row;
}

inline key::Parsed must_parse(std::string_view key) {
  const auto parsed = key::parse(key);
  CHECK(parsed.has_value());
  return *parsed;
}

inline void count(uint64_t& counter, int sign, uint64_t by = 1) {
  sign > 0 ? counter += by : counter -= by;
}

inline void count(Use& use, int sign, const Use& by) {
  for (const auto member : kUseMembers) count(use.*member, sign, by.*member);
}

}  // namespace dogfs::metadata
