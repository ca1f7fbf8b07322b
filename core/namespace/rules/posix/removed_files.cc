#include "core/namespace/rules/posix/removed_files.h"

#include <vector>

#include "core/namespace/api/path.h"
#include "core/namespace/rules/tree/quota.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/access/open_file_charges.h"

namespace dogfs::metadata {
namespace {

InodeId deepest_directory_above(const Tables& tables, std::string_view path) {
  InodeId directory = kRootDirectory;
  const auto names = parse_path(path);
  for (size_t i = 0; names && i + 1 < names->size(); ++i) {
    const auto next = tables.dentry(directory, (*names)[i]);
    if (!next || next->kind != EntryKind::kDirectory) break;
    directory = next->id;
  }
  return directory;
}

std::vector<InodeId> quotas_of_removed_file(const Tables& tables, const FileRow& row,
                                            std::string_view path) {
  if (!fixes_protection(tables) || row.posix.is_linked()) return {};
  std::vector<InodeId> quotas = row.posix.charged_quotas;
  std::erase_if(quotas, [&](InodeId directory) { return !tables.directory(directory); });
  if (!quotas.empty() || !any_quota(tables)) return quotas;
  // The mount's path may be from before another client's rename. The trash knows the last path.
  if (const auto& place = row.posix.place; place && row.state == FileState::kPublished)
    if (const auto name = tables.dentry(place->directory, place->name); name && name->removed)
      return byte_quotas_from(tables, deepest_directory_above(tables, name->removed->path));
  return byte_quotas_from(tables, deepest_directory_above(tables, path));
}

}  // namespace

Result<> admit_growth_after_removal(const Tables& tables, const FileRow& row, std::string_view path,
                                    uint64_t length) {
  if (length <= row.length()) return {};
  const bool is_charged = row.posix.claims > 0 && !row.posix.charged_quotas.empty();
  for (const InodeId directory : quotas_of_removed_file(tables, row, path)) {
    const bool is_counted =
        is_charged || (directory == kRootDirectory && row.state == FileState::kPublished);
    TRY_VOID(check_own_quota(
        tables, directory,
        {.more = {.bytes = length}, .less = {.bytes = is_counted ? row.length() : 0}}));
  }
  return {};
}

void charge_removed_file(const Tables& tables, std::string_view path, FileRow& row) {
  if (row.posix.claims == 0) return;
  row.posix.charged_quotas = quotas_of_removed_file(tables, row, path);
  if (RowGuard* guard = tables.store().guard())
    for (const InodeId directory : row.posix.charged_quotas) guard->count(directory);
}

}  // namespace dogfs::metadata
