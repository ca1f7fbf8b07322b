#pragma once
// Slots are the 16-bit partition keys of the metadata. Each metadata group owns one range of slots,
// and its id is the first slot of that range. Servers and clients share this arithmetic. Pure.

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string_view>
#include <tuple>

#include "core/base/digest.h"
#include "core/base/ids.h"

namespace dogfs::metadata {

inline constexpr uint32_t kSlots = 1 << 16;
inline constexpr size_t kGroupsMax = 1024;

struct SlotRange {
  uint16_t first = 0;
  uint16_t last = kSlots - 1;

  static SlotRange of(Slot slot) { return {slot.value, slot.value}; }
  uint32_t size() const { return uint32_t{last} - first + 1; }
  bool all() const { return size() == kSlots; }
  bool contains(Slot slot) const { return first <= slot.value && slot.value <= last; }
  bool contains(SlotRange other) const { return first <= other.first && other.last <= last; }
  bool meets(SlotRange other) const { return first <= other.last && other.first <= last; }
  GroupId group() const { return GroupId(first); }
  auto fields(this auto& self) { return std::tie(self.first, self.last); }
  bool operator==(const SlotRange&) const = default;
};

// A striped directory hashes its names over this many equal parts (stripes) of its slot range.
inline uint64_t stripe_count(SlotRange slots) {
  return std::min<uint64_t>(slots.size(), kGroupsMax);
}
inline Slot middle_of_stripe(SlotRange slots, uint64_t stripe) {
  const uint64_t offset = (2 * stripe + 1) * slots.size() / (2 * stripe_count(slots));
  return Slot(static_cast<uint16_t>(slots.first + offset));
}

// Hashes a name to its slot (partition key), in a directory that is spread over `slots`.
inline Slot stripe_slot(SlotRange slots, InodeId directory, std::string_view name) {
  const uint64_t hash = Digest().add(directory.value).add(name).value() >> 16;
  return middle_of_stripe(slots, hash % stripe_count(slots));
}

// The entry of the group that owns the slot, as far as `groups` knows. `groups` is a map by group
// id that includes the root group.
template <class Groups>
auto group_owning_slot(Groups& groups, Slot slot) {
  return std::prev(groups.upper_bound(GroupId(slot.value)));
}

// A position packs a metadata group's id into the high bits, and a log index into these low bits.
inline constexpr int kPositionIndexBits = 48;
inline LogIndex make_group_position(GroupId group, LogIndex index) {
  return LogIndex(uint64_t{group.value} << kPositionIndexBits | index.value);
}
inline GroupId group_of_position(LogIndex position) {
  return GroupId(static_cast<uint32_t>(position.value >> kPositionIndexBits));
}
inline LogIndex index_at(LogIndex position) {
  return LogIndex(position.value & ((uint64_t{1} << kPositionIndexBits) - 1));
}

}  // namespace dogfs::metadata
