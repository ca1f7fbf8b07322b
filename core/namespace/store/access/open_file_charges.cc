#include "core/namespace/store/access/open_file_charges.h"

#include "core/base/limits.h"
#include "core/namespace/store/access/features.h"

namespace dogfs::metadata {

std::vector<InodeId> byte_quotas_from(const Tables& tables, InodeId directory) {
  std::vector<InodeId> found;
  const auto& quotas = tables.unguarded().usage().quotas();
  for (uint64_t left = tables.local().levels_max();
       directory && left > 0 && found.size() < limits::kPathDepthMax; --left) {
    const InodeId parent = tables.parent(directory);  // in a transaction, this loads the quota
    if (const auto quota = quotas.find(directory); quota != quotas.end() && quota->second.bytes)
      found.push_back(directory);
    directory = parent;
  }
  return found;
}

void charge_if_open(Tables& tables, InodeId directory, FileHandle file) {
  if (!fixes_protection(tables) || !any_quota(tables)) return;
  auto row = tables.file(file);
  if (!row || row->posix.claims == 0 || !row->posix.charged_quotas.empty()) return;
  row->posix.charged_quotas = byte_quotas_from(tables, directory);
  if (!row->posix.charged_quotas.empty()) tables.put(file, *row);
}

}  // namespace dogfs::metadata
