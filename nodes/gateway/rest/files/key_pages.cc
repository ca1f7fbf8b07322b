#include "nodes/gateway/rest/files/key_pages.h"

#include <algorithm>

#include "nodes/gateway/rest/decisions.h"

namespace dogfs::nodes::rest {

KeyPages::KeyPages(RestCall& call, const Folder& folder)
    : call_(call),
      request_(request_for(call, {folder.bucket, ""}, "s3:ListBucket",
                           call.facts().add("s3:prefix", folder.prefix))),
      range_{.prefix = folder.prefix} {}

Task<Result<std::vector<metadata::ObjectVersion>>> KeyPages::next() {
  CO_TRY_VOID(co_await call_.exchange.reserve(kListingMemory));
  CO_TRY(page,
         to_path_result(co_await call_.objects.list(request_, range_, false, true), request_));
  at_end_ = !page.more;
  range_.after = std::move(page.last);
  co_return std::move(page.objects);
}

Task<Result<std::vector<std::string>>> first_keys(RestCall& call, Folder folder, uint32_t count) {
  ObjectRequest request{.bucket_name = std::move(folder.bucket)};
  metadata::KeyRange range{.prefix = std::move(folder.prefix), .limit = count};
  std::vector<std::string> keys;
  for (bool more = true; more && keys.size() < count;) {
    CO_TRY(page, to_path_result(co_await call.objects.list(request, range, false), request));
    for (metadata::ObjectVersion& object : page.objects) keys.push_back(std::move(object.key));
    more = page.more;
    range.after = std::move(page.last);
  }
  co_return keys;
}

Task<Result<std::set<std::string>>> prefixes_without_keys(RestCall& call, Folder folder,
                                                          std::set<std::string> prefixes) {
  ObjectRequest request{.bucket_name = std::move(folder.bucket)};
  metadata::KeyRange range{.prefix = std::move(folder.prefix), .delimiter = "/"};
  for (auto open = prefixes.begin(); open != prefixes.end();) {
    range.after = std::max(range.after, open->substr(0, open->size() - 1));
    CO_TRY(page, to_path_result(co_await call.objects.list(request, range, false), request));
    for (const std::string& prefix : page.prefixes) prefixes.erase(prefix);
    if (!page.more) break;
    range.after = std::move(page.last);
    open = prefixes.upper_bound(range.after);
  }
  co_return prefixes;
}

Task<Result<void>> remove_if_bare(RestCall& call, std::string path) {
  CO_TRY(found, co_await attributes_at(call, path));
  if (!found || !has_label(found->inode.labels, metadata::kImpliedLabel)) co_return Result<void>();
  const auto level = static_cast<uint32_t>(1 + std::ranges::count(path, '/'));
  const metadata::LayoutLevels& from = found->layout_from;
  if (std::max({from.policy, from.block_bytes, from.cell_bytes, from.content_mode}) == level)
    co_return Result<void>();
  const auto below = co_await call.client.use(path);
  if (!below || below->use.use.entries > 0 || below->use.quota != metadata::Quota())
    co_return Result<void>();
  const auto removed = co_await call.client.remove(path, false, true);
  // Another request may have filled or removed the directory meanwhile.
  if (removed || removed.error().is(Code::kPrecondition) || removed.error().is(Code::kNotFound))
    co_return Result<void>();
  co_return fail(removed.error());
}

}  // namespace dogfs::nodes::rest
