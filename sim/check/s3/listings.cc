#include "sim/check/s3/listings.h"

#include <algorithm>

namespace dogfs::sim::model {
namespace {

std::vector<ListingItem> items_of(const std::string& key, const KeyState& state, Verb verb) {
  std::vector<ListingItem> items;
  if (verb == Verb::kListUploads) {
    for (const Upload& upload : state.uploads) items.push_back({.key = key, .id = upload.id});
    return items;
  }
  for (const Version& version : state.versions) {
    const ListingItem item{
        key, version.id, version.etag, version.bytes.length(), version.marker, items.empty()};
    if (verb == Verb::kListVersions) {
      items.push_back(item);
      continue;
    }
    if (!version.marker) items.push_back({.key = key, .etag = item.etag, .length = item.length});
    break;
  }
  return items;
}

// Returns how many items of the key `after` were on earlier pages. Versions are listed from the
// latest on, uploads from the oldest on.
size_t seen_of_key(const KeyState& state, const Request& request) {
  const std::vector<ListingItem> items = items_of(request.after, state, request.verb);
  const auto marker = std::ranges::find(state.ids, request.id);
  // An upload id that the key never had is from an earlier bucket of this name, and sorts first.
  if (marker == state.ids.end())
    return request.verb == Verb::kListUploads && !request.id.empty() ? 0 : items.size();
  return static_cast<size_t>(std::ranges::count_if(items, [&](const ListingItem& item) {
    const auto place = std::ranges::find(state.ids, item.id);
    return request.verb == Verb::kListUploads ? place <= marker : place >= marker;
  }));
}

// Returns the common prefix that hides the key, or "" if the key itself is listed.
std::string common_prefix(const std::string& key, const Request& request) {
  if (request.delimiter.empty()) return {};
  const size_t at = key.find(request.delimiter, request.prefix.size());
  return at == std::string::npos ? "" : key.substr(0, at + request.delimiter.size());
}

Answer page_after(const BucketState& bucket, const Request& request, size_t seen) {
  Answer page{.status = Status::kDone};
  for (const auto& [key, state] : bucket.keys) {
    if (!key.starts_with(request.prefix) || key < request.after) continue;
    const std::string prefix = common_prefix(key, request);
    std::vector<ListingItem> items = items_of(key, state, request.verb);
    for (size_t i = key == request.after ? seen : 0; i < items.size(); ++i) {
      if (!prefix.empty() && (prefix <= request.after || has_item(page.prefixes, prefix))) break;
      page.more = page.items.size() + page.prefixes.size() == request.limit;
      if (page.more) return page;
      prefix.empty() ? page.items.push_back(std::move(items[i])) : page.prefixes.push_back(prefix);
    }
  }
  return page;
}

}  // namespace

std::vector<Answer> list_pages(const BucketState& bucket, const Request& request) {
  const auto found = bucket.keys.find(request.after);
  size_t seen = found == bucket.keys.end() ? 0 : seen_of_key(found->second, request);
  std::vector<Answer> pages = {page_after(bucket, request, seen)};
  const bool gone = request.verb == Verb::kListVersions && !request.id.empty() &&
                    bucket.find(request.after, request.id) == nullptr;
  while (gone && seen > 0) pages.push_back(page_after(bucket, request, --seen));
  return pages;
}

}  // namespace dogfs::sim::model
