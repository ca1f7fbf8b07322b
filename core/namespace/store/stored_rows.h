#pragma once
// Shared by the store, its indexes and its views: decodes rows that are in the tree, and adds or
// subtracts by the sign of an account(). No file outside this folder includes it.

#include <optional>
#include <string_view>
#include <utility>

#include "core/base/check.h"
#include "core/namespace/store/groups/packing.h"
#include "core/namespace/store/schema.h"

namespace dogfs::metadata {

// Rows were validated when they entered the tree, so a decoding failure means corrupt memory.
template <class Row>
Row must_decode(std::string_view bytes) {
  auto row = decode<Row>(bytes);
  CHECK(row.has_value(), "{}", row.error());
  return *std::move(row);
}

template <class Row>
std::optional<Row> decode_found(std::optional<std::string_view> bytes) {
  if (!bytes) return std::nullopt;
  return must_decode<Row>(*bytes);
}

template <class Row>
Row must_unpack(std::string_view bytes) {
  auto row = unpack<Row>(bytes);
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

// Sign 1 inserts the key into a set or a multiset. Sign -1 erases it once.
template <class Set>
void keep_in(Set& set, int sign, typename Set::key_type key) {
  if (sign > 0)
    set.insert(std::move(key));
  else if (const auto found = set.find(key); found != set.end())
    set.erase(found);
}

template <class Map>
void keep_in(Map& map, int sign, const typename Map::key_type& key,
             const typename Map::mapped_type& value) {
  sign > 0 ? void(map[key] = value) : void(map.erase(key));
}

}  // namespace dogfs::metadata
