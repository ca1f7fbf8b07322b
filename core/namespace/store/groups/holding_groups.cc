#include "core/namespace/store/groups/holding_groups.h"

#include <charconv>

#include "core/namespace/api/pack_path.h"
#include "core/namespace/store/hidden_names.h"
#include "core/namespace/store/snapshots/old_rows.h"

namespace dogfs::metadata {
namespace {

std::optional<SlotRange> scope_of(const std::optional<SharedDirectory>& shared) {
  return shared ? std::optional(shared->scope) : std::nullopt;
}

// Parses the slot from a trash name: 12 clock digits, a dash, and a 16-digit index (trash_names.h).
std::optional<Slot> slot_in_stamp(std::string_view name) {
  constexpr size_t kIndexAt = 13;
  constexpr size_t kIndexDigits = 16;
  if (name.size() <= kIndexAt + kIndexDigits || name[kIndexAt - 1] != '-') return std::nullopt;
  const std::string_view digits = name.substr(kIndexAt, kIndexDigits);
  uint64_t index = 0;
  const bool whole = std::from_chars(digits.begin(), digits.end(), index, 16).ptr == digits.end();
  if (!whole || index < kStampWithSlot) return std::nullopt;
  return Slot(static_cast<uint16_t>(index));
}

}  // namespace

Slot slot_of_name(InodeId directory, const SharedDirectory* shared, std::string_view name) {
  const NameSlotMapping naming = shared != nullptr ? shared->naming : NameSlotMapping::kAtHome;
  if (naming == NameSlotMapping::kStriped)
    return stripe_slot(shared->stripes, directory, visible_name(name));
  if (naming == NameSlotMapping::kStamped)
    return slot_in_stamp(visible_name(name)).value_or(slot_of(directory));
  return naming == NameSlotMapping::kNumbered ? slot_of_pack(name) : slot_of(directory);
}

SlotRange slots_of_names(InodeId directory, const SharedDirectory* shared) {
  const bool spread = shared != nullptr && shared->naming != NameSlotMapping::kAtHome &&
                      shared->naming != NameSlotMapping::kEverywhere;
  return spread ? shared->stripes : SlotRange::of(slot_of(directory));
}

std::string_view name_in(const key::Parsed& key) {
  if (key.tag == Tag::kDentry) return visible_name(key.tail);
  return key.tail.substr(0, key.tail.find('\0'));
}

Slot owning_slot(const key::Parsed& key, const SharedDirectory* shared) {
  // Operations write no other old rows than those of files.
  if (const auto old = key.tag == Tag::kOldRow ? key::old_key_in(key.tail) : std::nullopt;
      old && key::tag_of(old->key) == Tag::kFile)
    return owning_slot(*key::parse(old->key), nullptr);
  if (is_name_key(key)) return slot_of_name(InodeId(key.id), shared, name_in(key));
  return slot_of(is_file_key(key) ? key::file_of(key.tail) : InodeId(key.id));
}

bool is_everywhere(const key::Parsed& key, const SharedDirectory* shared) {
  if (is_name_key(key)) return shared != nullptr && shared->naming == NameSlotMapping::kEverywhere;
  return key.tag == Tag::kSettings || key.tag == Tag::kRingKey || key.tag == Tag::kTreeSnapshot ||
         key.tag == Tag::kNode;
}

HoldingGroups holders_of(const key::Parsed& key, std::string_view value,
                         const SharingMarks& marks) {
  const InodeId id(key.id);
  const auto directory = is_name_key(key) ? marks.directory(id) : std::nullopt;
  const SharedDirectory* shared = directory ? &*directory : nullptr;
  HoldingGroups out{.owner = owning_slot(key, shared), .copies = {}};
  if (is_everywhere(key, shared)) {
    out.copies = SlotRange();
  } else if (is_file_key(key)) {
    if (const auto file = marks.file(file_in(key)))
      out.copies = file->everywhere ? SlotRange() : SlotRange::of(file->named_in);
  } else if (key.tag == Tag::kDirectory || key.tag == Tag::kShared) {
    out.copies = scope_of(marks.directory(id));
  } else if (key.tag == Tag::kDentry) {
    const DentryRow entry = *decode_dentry(value, id);
    if (entry.kind == EntryKind::kDirectory) out.copies = scope_of(marks.directory(entry.id));
  }
  return out;
}

}  // namespace dogfs::metadata
