#include "nodes/client/directory_pages.h"

#include <utility>

#include "core/base/limits.h"
#include "nodes/client/client.h"

namespace dogfs::nodes {

DirectoryPages::DirectoryPages(Client& client, std::string path)
    : DirectoryPages(client, metadata::ListQuery{.path = std::move(path), .after = {}}) {}

DirectoryPages::DirectoryPages(Client& client, metadata::ListQuery query)
    : client_(client), query_(std::move(query)) {
  if (query_.limit == 0) query_.limit = limits::kListPageMax;
}

Task<Result<std::vector<metadata::ListEntry>>> DirectoryPages::next() {
  CO_TRY(page, co_await client_.list(query_));
  std::vector<metadata::ListEntry>& entries = page.listing.entries;
  at_end_ = !page.listing.more || entries.empty();
  if (!entries.empty()) query_.after = entries.back().name;
  co_return std::move(entries);
}

}  // namespace dogfs::nodes
