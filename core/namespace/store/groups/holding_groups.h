#pragma once
// Computes which slot (metadata partition) owns a row, and which groups hold copies. Pure functions
// of keys, and of the marks on directories and files that span groups.

#include <functional>
#include <optional>
#include <string_view>

#include "core/namespace/store/groups/group_rows.h"

namespace dogfs::metadata {

// Flag in the index part of a trash entry's name: its low 16 bits are the entry's slot.
inline constexpr uint64_t kStampWithSlot = uint64_t{1} << 63;

// The slot (metadata partition) that stores a directory entry. `shared` is null unless the
// directory spans groups. A hidden name has the slot of its visible name.
Slot slot_of_name(InodeId directory, const SharedDirectory* shared, std::string_view name);
SlotRange slots_of_names(InodeId directory, const SharedDirectory* shared);

// Whether the key is of a name, or of the index row of a version id.
inline bool is_name_key(const key::Parsed& key) {
  return key.tag == Tag::kDentry || key.tag == Tag::kVersionId;
}
std::string_view name_in(const key::Parsed& key);
inline bool is_file_key(const key::Parsed& key) {
  return key.tag == Tag::kFile || (key.tag == Tag::kShared && !key.tail.empty());
}
inline FileHandle file_in(const key::Parsed& key) {
  return {InodeId(key.id), key::file_of(key.tail)};
}

// The slot that owns a row. For a name, `shared` is its directory's mark, or null.
Slot owning_slot(const key::Parsed& key, const SharedDirectory* shared);
// Whether every metadata group holds the row, if it exists.
bool is_everywhere(const key::Parsed& key, const SharedDirectory* shared);

struct HoldingGroups {
  Slot owner;
  std::optional<SlotRange> copies;
  bool include(SlotRange group) const {
    return group.contains(owner) || (copies && copies->meets(group));
  }
};

// Looks up the marks of shared directories and files, all as of one moment.
struct SharingMarks {
  std::function<std::optional<SharedDirectory>(InodeId)> directory;
  std::function<std::optional<SharedFile>(FileHandle)> file;
};

HoldingGroups holders_of(const key::Parsed& key, std::string_view value, const SharingMarks& marks);

}  // namespace dogfs::metadata
