#pragma once
// Tells a client which slots hold a directory's names, so that it can store a small file in a pack
// of the right group before any request for that file was referred. Pure.

#include <variant>

#include "core/namespace/api/queries.h"
#include "core/namespace/store/groups/holding_groups.h"
#include "core/namespace/store/tables.h"

namespace dogfs::nodes {

// Adds to a directory's attributes the slots that hold its names. Only for a partitioned cluster.
inline void add_name_hint(const metadata::Tables& tables, metadata::Answer& answer) {
  auto* found = std::get_if<metadata::Attributes>(&answer);
  if (found == nullptr || found->kind != metadata::EntryKind::kDirectory) return;
  const metadata::SharedDirectory* shared = tables.unguarded().shared(found->id);
  // If every group has a copy of the names, a hint would only tie the client to a group that may
  // fail.
  if (shared != nullptr && shared->naming == metadata::NameSlotMapping::kEverywhere) return;
  const metadata::SlotRange slots = metadata::slots_of_names(found->id, shared);
  found->names = metadata::Elsewhere{
      .slot = slots.first, .directory = found->id, .first = slots.first, .last = slots.last};
}

}  // namespace dogfs::nodes
