#include "nodes/backup/entries.h"

#include <algorithm>
#include <ranges>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/pack_path.h"
#include "nodes/client/procedures/paths.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/transport/session.h"

namespace dogfs::backup {
namespace {

constexpr uint32_t kLivePageEntries = 256;
constexpr size_t kCompletionsAtOnce = 16;
constexpr const char* kBehindVisibleNames = "\xfd";  // no name in UTF-8 has this byte

}  // namespace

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

LiveEntries::LiveEntries(nodes::Client& client, Crew& crew, std::string path, From from)
    : client_(client),
      crew_(crew),
      query_{.path = std::move(path),
             .after = from == From::kHistory ? kBehindVisibleNames : "",
             .limit = kLivePageEntries,
             .verbatim = true} {}

Task<Result<void>> LiveEntries::complete(metadata::ImageFound& entry) {
  auto whole =
      co_await live_entry(client_, procedures::path_below(query_.path, entry.name), entry.sequence);
  if (!whole)
    co_return fail(whole.error().is(Code::kNotFound) ? whole.error().as(Code::kUnavailable)
                                                     : whole.error());
  entry = *std::move(whole);
  co_return Result<void>();
}

Task<Result<void>> LiveEntries::fetch() {
  const nodes::PutParts parts = client_.put_parts();
  CO_TRY(listed, co_await parts.session.query_for<metadata::Listing>(query_));
  std::vector<metadata::ImageFound> page;
  std::vector<size_t> partial;
  for (metadata::ListEntry& entry : listed.value.entries | std::views::reverse) {
    if (entry.image.empty())
      co_return fail(Code::kUnsupported, "a metadata server is too old for backups; upgrade it");
    if (entry.image.front().partial) partial.push_back(page.size());
    page.push_back(std::move(entry.image.front()));
  }
  const auto complete_one = [&](size_t i) { return complete(page[partial[i]]); };
  if (!partial.empty())
    CO_TRY_VOID(co_await try_each(parts.env, kCompletionsAtOnce, partial.size(), complete_one));
  more_ = listed.value.more;
  if (!page.empty()) query_.after = listed.value.entries.back().name;
  page_ = std::move(page);
  co_return Result<void>();
}

Task<Result<const metadata::ImageFound*>> LiveEntries::peek() {
  if (page_.empty() && more_) CO_TRY_VOID(co_await crew_.patiently([this] { return fetch(); }));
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

bool stays_with_cluster(std::string_view path) {
  const size_t slash = path.rfind('/');
  return path == procedures::kTrashPath || path == metadata::kPacksDirectory ||
         path == "/.users/root" ||
         (slash == path.find('/', 1) && metadata::is_uploads_name(path.substr(slash + 1)));
}

}  // namespace dogfs::backup
