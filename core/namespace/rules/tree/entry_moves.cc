#include "core/namespace/rules/tree/entry_moves.h"

namespace dogfs::metadata {

std::vector<Move> moves_of_entry(const Tables& tables, InodeId parent, const DentryRow& entry,
                                 Use use) {
  if (entry.kind != EntryKind::kFile) return {{parent, use}};
  const FileRow row = *tables.file(entry.file());
  const auto& charged = row.posix.charged_quotas;
  if (row.posix.claims == 0 || charged.empty() || !tables.directory(charged.front()))
    return {{parent, use}};
  const Use bytes{.bytes = use.bytes};
  use.bytes = 0;
  return {{parent, use}, {charged.front(), bytes}};
}

}  // namespace dogfs::metadata
