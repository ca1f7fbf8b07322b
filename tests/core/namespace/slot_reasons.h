#pragma once
// Lists why operations write to several slots (partitions of the metadata), from
// core/namespace/api/operations/several_slots.def. Separate from SlotWatch, because that file's
// names clash with those of the tests.

#include <map>
#include <string>

namespace dogfs::metadata {

// Maps each operation's name to its reason for writing to several slots.
const std::map<std::string, std::string>& slot_reasons();

}  // namespace dogfs::metadata
