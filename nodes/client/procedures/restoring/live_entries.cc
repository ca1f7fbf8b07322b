#include "nodes/client/procedures/restoring/live_entries.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "core/base/outcome.h"
#include "core/env/run_concurrently.h"
#include "nodes/client/procedures/deep_directories.h"
#include "nodes/client/procedures/paths.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/transport/session.h"

namespace dogfs::procedures {
namespace {

constexpr uint32_t kLivePageEntries = 256;
constexpr size_t kCompletionsAtOnce = 16;
constexpr const char* kBehindVisibleNames = "\xfd";  // no name in UTF-8 has this byte

}  // namespace

LiveEntries::LiveEntries(nodes::Client& client, Retry retry, std::string path, From from,
                         InodeId id)
    : client_(client),
      retry_(std::move(retry)),
      path_(std::move(path)),
      query_{.path = path_, .after = "", .limit = kLivePageEntries, .verbatim = true} {
  if (id && exceeds_path_limits(path_)) query_ = listing_by_id(id);
  if (from == From::kHistory) query_.after = kBehindVisibleNames;
}

Task<Result<metadata::Listing>> LiveEntries::switch_to_listing_by_id() {
  CO_TRY(directory, co_await client_.attributes(path_));
  metadata::ListQuery query = listing_by_id(directory.id);
  query.after = query_.after;
  CO_TRY(page, co_await client_.list(query));
  query_ = std::move(query);
  co_return std::move(page.listing);
}

// An older server cannot list by id. Entries beyond the path limits then lack ids, or stay partial.
Task<Result<metadata::Listing>> LiveEntries::list() {
  CO_TRY(page, co_await client_.list(query_));
  const auto is_deep = [this](const metadata::ListEntry& entry) {
    return exceeds_path_limits(path_below(path_, entry.name));
  };
  if (!query_.directory && std::ranges::any_of(page.listing.entries, is_deep))
    if (auto by_id = co_await switch_to_listing_by_id(); by_id || is_transient(by_id.error()))
      co_return by_id;
  co_return std::move(page.listing);
}

Task<> LiveEntries::complete(metadata::ImageFound& entry, Result<void>& outcome) {
  const std::string path = path_below(path_, entry.name);
  if (!outcome || exceeds_path_limits(path)) co_return;
  auto whole = co_await live_entry(client_, path, entry.sequence);
  if (whole)
    entry = *std::move(whole);
  else
    outcome = fail(whole.error().is(Code::kNotFound) ? whole.error().as(Code::kUnavailable)
                                                     : whole.error());
}

Task<Result<void>> LiveEntries::fetch() {
  const nodes::PutParts parts = client_.put_parts();
  CO_TRY(listed, co_await list());
  std::vector<metadata::ImageFound> page;
  std::vector<size_t> partial;
  for (metadata::ListEntry& entry : listed.entries | std::views::reverse) {
    if (entry.image.empty())
      co_return fail(Code::kUnsupported, "a metadata server is too old for backups; upgrade it");
    if (entry.image.front().partial) partial.push_back(page.size());
    page.push_back(std::move(entry.image.front()));
  }
  Result<void> completed;
  const auto complete_one = [&](size_t i) { return complete(page[partial[i]], completed); };
  if (!partial.empty())
    co_await run_concurrently(parts.env, kCompletionsAtOnce, partial.size(), complete_one);
  CO_TRY_VOID(completed);
  more_ = listed.more;
  if (!page.empty()) query_.after = listed.entries.back().name;
  page_ = std::move(page);
  co_return Result<void>();
}

Task<Result<const metadata::ImageFound*>> LiveEntries::peek() {
  if (page_.empty() && more_) {
    auto fetching = retry_ ? retry_([this] { return fetch(); }) : fetch();
    CO_TRY_VOID(co_await std::move(fetching));
  }
  co_return page_.empty() ? nullptr : &page_.back();
}

metadata::ImageFound LiveEntries::take() {
  metadata::ImageFound next = std::move(page_.back());
  page_.pop_back();
  return next;
}

Task<Result<metadata::ImageFound>> live_entry(nodes::Client& client, std::string path,
                                              uint64_t sequence) {
  const metadata::ImageQuery query{std::move(path), sequence};
  CO_TRY(found, co_await client.put_parts().session.query_for<metadata::ImageFound>(query));
  co_return std::move(found.value);
}

Task<Result<std::optional<metadata::ImageFound>>> live_entry_if_any(nodes::Client& client,
                                                                    std::string path) {
  auto found = co_await live_entry(client, std::move(path));
  if (found) co_return *std::move(found);
  if (found.error().is(Code::kNotFound) && !found.error().is(ErrorReason::kNoSnapshot))
    co_return std::nullopt;
  co_return fail(found.error());
}

}  // namespace dogfs::procedures
