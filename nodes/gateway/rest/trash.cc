// The trash over REST: what was removed, and the way back.

#include <map>

#include <nlohmann/json.hpp>

#include "core/namespace/path.h"
#include "core/namespace/trash_order.h"
#include "core/namespace/trash_origin.h"
#include "nodes/client/directory_pages.h"
#include "nodes/gateway/rest/handlers.h"
#include "nodes/gateway/rest/json.h"

namespace dogfs::nodes::rest {
namespace {

using nlohmann::json;

constexpr std::string_view kTrash = "/.trash";

// Decides which entries of the trash belong to the buckets that exist now. Lives as long as the
// request, and asks once for each bucket.
class TrashView {
 public:
  explicit TrashView(RestCall& call) : call_(call) {}

  // The root key sees everything. A user sees the entries of the buckets that the user may list.
  Task<Result<bool>> shows(metadata::ListEntry entry) {
    if (call_.caller.root) co_return true;
    CO_TRY(bucket, co_await bucket_of(entry));
    if (bucket == nullptr || !bucket->listable) co_return false;
    co_return came_from(entry, bucket->attributes);
  }

  // Whether the entry's path now lies in a user's bucket that the entry was never in.
  Task<Result<bool>> leads_to_stranger(metadata::ListEntry entry) {
    CO_TRY(bucket, co_await bucket_of(entry));
    if (bucket == nullptr || bucket->owner == kRootId) co_return false;
    co_return !came_from(entry, bucket->attributes);
  }

 private:
  struct Bucket {
    metadata::Attributes attributes;
    std::string owner;
    bool listable = false;
  };

  // Entries from before cluster version 10 have only their time, and a directory has the time of
  // its creation.
  static bool came_from(const metadata::ListEntry& entry, const metadata::Attributes& bucket) {
    if (const auto origin = metadata::trash_origin(entry.name)) return *origin == bucket.id;
    const auto& removed = entry.attributes.removed;
    return removed && removed->at.nanoseconds > bucket.modified.nanoseconds;
  }

  // The bucket that has the entry's path now. Null: there is none.
  Task<Result<const Bucket*>> bucket_of(metadata::ListEntry entry) {
    const std::string was = entry.attributes.removed ? entry.attributes.removed->path : "";
    const size_t slash = was.find('/', 1);
    if (slash == std::string::npos) co_return nullptr;
    const std::string path = was.substr(0, slash);
    const auto [place, first] = buckets_.try_emplace(path);
    if (first) {
      auto found = co_await call_.client.stat(path);
      if (!found && !found.error().is(Code::kNotFound)) co_return fail(found.error());
      if (!found) co_return nullptr;
      const bool listable = (co_await call_.may("s3:ListBucket", path)).has_value();
      place->second = Bucket{.attributes = found->attributes,
                             .owner = bucket_access_of(path.substr(1), found->attributes).owner,
                             .listable = listable};
    }
    co_return place->second ? &*place->second : nullptr;
  }

  RestCall& call_;
  std::map<std::string, std::optional<Bucket>> buckets_;  // by path
};

std::string place_in_trash(const metadata::ListEntry& entry) {
  return fmt::format("{}/{}", kTrash, entry.name);
}

// By its place in the trash, or by the path of before: then the one removed last is meant.
Task<Result<metadata::ListEntry>> find_removed(RestCall& call, TrashView& view, std::string path) {
  std::optional<metadata::ListEntry> found;
  for (DirectoryPages pages(call.client, std::string(kTrash)); !pages.at_end();) {
    CO_TRY(entries, co_await pages.next());
    for (const auto& entry : entries) {
      const auto& removed = entry.attributes.removed;
      if (path != place_in_trash(entry) && (!removed || path != removed->path)) continue;
      CO_TRY(shown, co_await view.shows(entry));
      if (shown && (!found || metadata::removed_before(found->name, entry.name))) found = entry;
    }
  }
  if (found) co_return *std::move(found);
  co_return fail(Code::kNotFound, "{} is not in the trash", metadata::shown(path));
}

// Sorts right behind the entry, without telling the name of the file that was removed.
std::string cursor_behind(std::string name) {
  const size_t end = metadata::trash_stamp_end(name);
  if (end == std::string::npos) return name;
  name.resize(end + 1);
  ++name.back();
  return name;
}

}  // namespace

Task<Result<void>> list_trash(RestCall& call) {
  CO_TRY(limit, call.number("limit", limits::kListPageMax, limits::kListPageMax));
  CO_TRY(status, co_await call.client.cluster_status());
  json answer = {
      {"kept_seconds", status.settings.trash_seconds}, {"entries", json::array()}, {"more", false}};
  const auto page = co_await call.client.list(std::string(kTrash), call.parameter("after"), limit);
  if (!page && !page.error().is(Code::kNotFound)) co_return fail(page.error());
  TrashView view(call);
  if (page) {  // else nothing was ever removed
    for (const auto& entry : page->listing.entries) {
      CO_TRY(shown, co_await view.shows(entry));
      answer["last"] = shown ? entry.name : cursor_behind(entry.name);
      if (shown) answer["entries"].push_back(entry_json(entry.name, entry.attributes));
    }
    answer["more"] = page->listing.more;
  }
  co_return co_await call.answer(std::move(answer));
}

Task<Result<void>> restore_path(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(path, text_of(body, "path"));
  TrashView view(call);
  CO_TRY(found, co_await find_removed(call, view, path));
  std::string to = found.attributes.removed ? found.attributes.removed->path : "";
  if (body.contains("to")) {
    CO_TRY_VOID(call.must_be_root(path));
    CO_TRY(other, text_of(body, "to"));
    to = std::move(other);
  } else {
    CO_TRY(stranger, co_await view.leads_to_stranger(found));
    if (stranger)
      co_return fail(Code::kPrecondition,
                     "{} was removed from an earlier bucket of that name, and the present bucket "
                     "belongs to a user; name a destination with \"to\"",
                     metadata::shown(to));
  }
  if (to.empty())
    co_return fail(Code::kPrecondition,
                   "the original path of {} is not known; name a destination with \"to\"",
                   metadata::shown(path));
  if (found.attributes.kind == metadata::EntryKind::kDirectory) CO_TRY_VOID(call.must_be_root(to));
  CO_TRY_VOID(co_await call.may("s3:PutObject", to));
  const std::string parent = to.substr(0, to.rfind('/'));
  if (!parent.empty()) CO_TRY_VOID(co_await call.client.make_directory(parent, true, std::nullopt));
  const auto moved = co_await call.client.rename(place_in_trash(found), to, true);
  if (!moved && moved.error().is(Code::kExists))
    co_return fail(Code::kExists,
                   "{} exists; move it away, or name another destination with \"to\"",
                   metadata::shown(to));
  if (!moved) co_return fail(moved.error());
  co_return co_await call.answer({{"path", to}});
}

}  // namespace dogfs::nodes::rest
