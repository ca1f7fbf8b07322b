#pragma once
// Writes the marks that say which groups hold a copy of a directory or a file (group_rows.h).
// An absent mark erases the stored mark.

#include <optional>

#include "core/namespace/store/groups/group_rows.h"
#include "core/namespace/store/groups/packing.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

inline void put_mark(Tables& tables, InodeId directory,
                     const std::optional<SharedDirectory>& mark) {
  tables.store().put_row(key::shared(directory), mark ? std::optional(pack(*mark)) : std::nullopt);
}

inline void put_mark(Tables& tables, FileHandle file, const std::optional<SharedFile>& mark) {
  tables.store().put_row(key::shared(file), mark ? std::optional(pack(*mark)) : std::nullopt);
}

// Changes which groups hold a directory, and rewrites its row so that those groups receive it.
inline void replace_mark(Tables& tables, InodeId directory, const SharedDirectory& mark) {
  tables.put(directory, *tables.directory(directory));
  put_mark(tables, directory, mark);
}

}  // namespace dogfs::metadata
