#pragma once
// The generation of a recoded block spells its storage policy and the incarnation that made it. So
// a row needs no field for either, and an imported row can adopt shards by their names alone.
//
//     incarnation 12 bits | counter of the slot 36 bits | Policy::code() 16 bits

#include <cstdint>
#include <optional>

#include "core/base/ids.h"
#include "core/placement/policy.h"

namespace dogfs::metadata {

// `unused` is a fresh block id, so generations of a block only rise.
inline Generation recoded_generation(BlockId unused, const placement::Policy& policy) {
  return Generation(unused.value << kSlotBits | policy.code());
}

// 0 for the generations of puts, logs and converted logs.
inline Incarnation recoded_in(Generation generation) {
  return incarnation_of(BlockId(generation.value >> kSlotBits));
}

inline std::optional<placement::Policy> recoded_policy(Generation generation) {
  if (!recoded_in(generation)) return std::nullopt;
  const auto policy = placement::Policy::from_code(static_cast<uint16_t>(generation.value));
  return policy ? std::optional(*policy) : std::nullopt;
}

}  // namespace dogfs::metadata
