#pragma once
// The generation number of a re-encoded block contains its storage policy and the incarnation that
// made it. So a row needs no field for either, and an imported row can adopt shards by their names
// alone.
//
//     incarnation 12 bits | counter of the slot 36 bits | Policy::code() 16 bits

#include <cstdint>
#include <optional>

#include "core/base/ids.h"
#include "core/placement/policy.h"

namespace dogfs::metadata {

// Builds a generation number from a fresh block id, so that a block's generations only rise.
inline Generation recoded_generation(BlockId unused, const placement::Policy& policy) {
  return Generation(unused.value << kSlotBits | policy.code());
}

// The cluster incarnation in which the block changed its storage policy; 0 if it never did.
inline Incarnation recoded_in(Generation generation) {
  return incarnation_of(BlockId(generation.value >> kSlotBits));
}

inline std::optional<placement::Policy> recoded_policy(Generation generation) {
  if (!recoded_in(generation)) return std::nullopt;
  const auto policy = placement::Policy::from_code(static_cast<uint16_t>(generation.value));
  return policy ? std::optional(*policy) : std::nullopt;
}

}  // namespace dogfs::metadata
