#include "nodes/backup/entries.h"

#include <algorithm>
#include <ranges>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/pack_path.h"
#include "core/namespace/api/path.h"
#include "nodes/client/procedures/paths.h"

namespace dogfs::backup {

Task<Result<const Record*>> SavedEntries::peek() {
  while (page_.empty() && next_blob_ < blobs_.size()) {
    CO_TRY(bytes, co_await repository_.read(blobs_[next_blob_++]));
    CO_TRY(records, decode_records(bytes.text()));
    page_ = std::move(records);
    std::ranges::reverse(page_);
  }
  co_return page_.empty() ? nullptr : &page_.back();
}

Record SavedEntries::take() {
  Record next = std::move(page_.back());
  page_.pop_back();
  return next;
}

Result<std::vector<std::string>> saved_names(std::string_view path) {
  if (!path.starts_with('/')) return fail(metadata::parse_path(path).error());
  std::vector<std::string> names;
  for (const auto name : std::views::split(path.substr(1), '/')) {
    names.emplace_back(name.begin(), name.end());
    TRY_VOID(metadata::check_name(names.back()));
  }
  return names;
}

std::string store_directory_of(std::string_view path) {
  if (path.ends_with("/format") || path.ends_with("/catalog")) return procedures::parent_path(path);
  const std::string_view folder = path.substr(0, path.rfind('/'));
  if (folder.empty() || !is_own_object(path.substr(folder.rfind('/') + 1))) return {};
  return procedures::parent_path(folder);
}

bool stays_with_cluster(std::string_view path) {
  const size_t slash = path.rfind('/');
  return path == procedures::kTrashPath || path == metadata::kPacksDirectory ||
         path == "/.users/root" ||
         (slash == path.find('/', 1) && metadata::is_uploads_name(path.substr(slash + 1)));
}

}  // namespace dogfs::backup
