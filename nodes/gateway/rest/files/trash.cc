// The trash over REST: listing, restoring and purging its entries.

#include <algorithm>
#include <charconv>
#include <map>

#include <nlohmann/json.hpp>

#include "core/base/outcome.h"
#include "core/env/env.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/trash_order.h"
#include "core/namespace/api/trash_origin.h"
#include "nodes/client/encryption/plain_moves.h"
#include "nodes/client/group_admin.h"
#include "nodes/client/procedures/restore.h"
#include "nodes/gateway/rest/decisions.h"
#include "nodes/gateway/rest/files/copies.h"
#include "nodes/gateway/rest/handlers.h"
#include "nodes/gateway/rest/json.h"

namespace dogfs::nodes::rest {
namespace {

using metadata::ListEntry;

constexpr std::string_view kTrash = "/.trash";

std::string original_path(const ListEntry& entry) {
  return entry.attributes.removed ? entry.attributes.removed->path : "";
}

std::string place_in_trash(const ListEntry& entry) { return path_in(kTrash, entry.name); }

bool is_directory(const ListEntry& entry) {
  return entry.attributes.kind == metadata::EntryKind::kDirectory;
}

// Decides which entries of the trash belong to the buckets that exist now. Lives within the call.
class TrashView {
 public:
  explicit TrashView(RestCall& call) : call_(call) {}

  // The bucket and key that a trash entry had before its removal.
  struct Origin {
    BucketPointer bucket;
    std::string key;
    bool same_bucket = false;  // false: a newer bucket has the name of the entry's bucket
  };
  // Returns nothing if the entry's original path is in no bucket now.
  Task<Result<std::optional<Origin>>> origin_of(ListEntry entry) {
    const auto object = metadata::key_of_path(original_path(entry));
    if (!object) co_return std::nullopt;
    if (!buckets_.contains(object->bucket)) CO_TRY_VOID(co_await read_bucket(object->bucket));
    const Known& known = buckets_[object->bucket];
    if (!known.bucket) co_return std::nullopt;
    co_return Origin{known.bucket, object->key, came_from(entry, known)};
  }

  // The root key sees all entries, and a user those that a listing would have shown.
  Task<Result<bool>> shows(ListEntry entry) {
    if (call_.caller.root) co_return true;
    CO_TRY(origin, co_await origin_of(std::move(entry)));
    if (!origin || !origin->same_bucket) co_return false;
    co_return co_await may_see(call_, origin->bucket, origin->key);
  }

 private:
  static constexpr size_t kKnownBytesMax = limits::kMiB;

  struct Known {
    BucketPointer bucket;  // null if no such bucket exists
    InodeId id;
    WallTime created;
  };

  // Whether a trash entry came from this bucket. Before cluster version 10, only its time tells.
  static bool came_from(const ListEntry& entry, const Known& bucket) {
    if (const auto origin = metadata::trash_origin(entry.name)) return *origin == bucket.id;
    const auto& removed = entry.attributes.removed;
    return removed && removed->at.nanoseconds > bucket.created.nanoseconds;
  }

  // The directory is read before and after the settings, so that both are of one bucket.
  Task<Result<void>> read_bucket(std::string name) {
    if (bytes_ > kKnownBytesMax) {
      buckets_.clear();
      bytes_ = 0;
    }
    CO_TRY(before, co_await attributes_at(call_, '/' + name));
    const auto bucket = from_s3(co_await call_.objects.bucket(name));
    if (!bucket && !bucket.error().is(Code::kNotFound)) co_return fail(bucket.error());
    CO_TRY(after, co_await attributes_at(call_, '/' + name));
    bytes_ += limits::kKiB + (bucket ? bytes_of((*bucket)->info.labels) : 0);
    const bool steady = bucket && before && after && before->id == after->id;
    buckets_[name] = steady ? Known{*bucket, after->id, after->modified} : Known();
    co_return Result<void>();
  }

  RestCall& call_;
  std::map<std::string, Known> buckets_;
  size_t bytes_ = 0;  // the memory that `buckets_` takes
};

// The next page; an empty page if nothing was ever removed.
Task<Result<metadata::Listing>> trash_page(RestCall& call, std::string after, size_t limit) {
  CO_TRY_VOID(co_await call.exchange.reserve(4 * kListingMemory));  // each entry has a whole path
  auto page = co_await call.client.list(std::string(kTrash), std::move(after), limit);
  if (page) co_return std::move(page->listing);
  if (page.error().is(Code::kNotFound)) co_return metadata::Listing();
  co_return fail(page.error());
}

// Finds an entry by its path in the trash, or by its original path: then the entry that was removed
// last. With `inside` also a part of a removed directory; its name is then its path below the
// trash.
Task<Result<ListEntry>> find_removed(RestCall& call, TrashView& view, std::string path,
                                     bool inside = false) {
  std::optional<ListEntry> found;
  if (parent_of(path) == kTrash && path.starts_with('/')) {
    CO_TRY(attributes, co_await attributes_at(call, path));
    if (attributes) found = ListEntry{name_of(path), *std::move(attributes)};
    CO_TRY(shown, co_await view.shows(found.value_or(ListEntry())));
    if (!shown) found.reset();
  }
  std::string after;
  for (bool more = parent_of(path) != kTrash && !path.empty(); more;) {
    CO_TRY(page, co_await trash_page(call, after, limits::kListPageMax));
    for (const ListEntry& entry : page.entries) {
      after = entry.name;
      const auto way = procedures::plan_trash_restore(entry, path);
      const bool whole = path == original_path(entry);
      if (!way || !(whole || inside)) continue;
      CO_TRY(shown, co_await view.shows(entry));
      if (!shown || (found && !metadata::removed_before(found->name, entry.name))) continue;
      CO_TRY(part, co_await procedures::find_in_trash(call.client, way->from));
      if (!part) continue;
      part->removed = entry.attributes.removed;
      part->removed->path = way->to;
      found = ListEntry{way->from.substr(kTrash.size() + 1), *std::move(part)};
    }
    more = page.more;
  }
  if (found) co_return *std::move(found);
  co_return fail(Code::kNotFound, "{} is not in the trash", metadata::shown(path));
}

// A cursor right after the entry that does not reveal the name of the file that was removed.
std::string cursor_after(std::string name) {
  const size_t end = metadata::trash_stamp_end(name);
  if (end == std::string::npos) return name;
  name.resize(end + 1);
  ++name.back();
  return name;
}

// Whether the caller could do this with the entry, were it still an object.
Task<Result<bool>> allows_on_removed(RestCall& call, TrashView& view, std::string action,
                                     ListEntry entry) {
  if (call.caller.root) co_return true;
  CO_TRY(origin, co_await view.origin_of(entry));
  CO_TRY(file, co_await attributes_at(call, place_in_trash(entry)));
  if (!origin || !file || is_directory(entry)) co_return false;
  co_return co_await would_allow(
      call, std::move(action),
      {.bucket_name = origin->bucket->name, .key = origin->key, .bucket = origin->bucket},
      std::move(file->inode.labels));
}

// In its old place a file keeps its owner, and its grants if the caller could give them anew.
Task<Result<std::optional<std::string>>> acl_in_old_place(RestCall& call, ObjectRequest& request,
                                                          Labels labels) {
  auto text = find_label(labels, metadata::LabelKind::kXattr, metadata::kAclLabel);
  if (!text) co_return std::nullopt;
  const s3::Acl acl = request.bucket->acl_of(labels);
  const bool blocked = acl.is_public() && request.bucket->block.block_acls;
  AccessFacts facts = creation_facts(call, {});
  if (acl.is_public()) facts.add("s3:x-amz-acl", "public-read");
  const auto grants =
      co_await check_action(call, "s3:PutObjectAcl", request, facts, AccessSubject::kNewObject);
  const auto puts = co_await check_action(call, "s3:PutObject", request, facts);
  if (!blocked && grants && puts) co_return text;
  co_return s3::acl_text(s3::private_acl(acl.owner));
}

// A restore is authorised like a put of the file to the key `to`.
Task<Result<void>> restore_object(RestCall& call, ListEntry entry, std::string to, BucketKey key,
                                  bool in_old_place) {
  CO_TRY(file, co_await call.client.attributes(place_in_trash(entry)));
  const Labels& labels = file.inode.labels;
  ObjectRequest request = creation_request(call, std::move(key), labels_of(tags_of(labels)),
                                           creation_facts(call, {.none_match = {"*"}}));
  CO_TRY_VOID(to_path_result(co_await call.objects.admit_with_fresh_settings(request), request));
  auto acl = find_label(request.granted, metadata::LabelKind::kXattr, metadata::kAclLabel);
  if (in_old_place) {
    CO_TRY(kept, co_await acl_in_old_place(call, request, labels));
    acl = std::move(kept);
  }
  CO_TRY_VOID(co_await make_implied_parents(call, to));
  co_return co_await move_with_acl(call, place_in_trash(entry), to, std::move(acl), false);
}

Task<Result<void>> restore_entry(RestCall& call, ListEntry entry, std::string to,
                                 bool in_old_place) {
  CO_TRY(object, object_at(call, to));
  if (is_directory(entry)) CO_TRY_VOID(call.require_root(to));
  procedures::TrashRestoreOptions options{.to_old_place = to == original_path(entry)};
  const procedures::TrashRestore way{place_in_trash(entry), to};
  if (!object || is_directory(entry))
    co_return co_await procedures::restore(call.client, way, options);
  options.move = [&](const auto&) {
    return restore_object(call, entry, to, *object, in_old_place);
  };
  if (options.to_old_place && entry.name.contains('/'))
    co_return co_await procedures::restore(call.client, way, options);
  // Other missing parents are created by the move, after it is authorised like a put.
  if (call.caller.root)  // the bucket may be gone, too
    CO_TRY_VOID(co_await call.client.make_directory('/' + object->bucket, true, std::nullopt));
  co_return co_await options.move(way);
}

// The log index in an entry's name, CLOCK-INDEX in hexadecimal; 0 if it has none.
uint64_t removal_index(std::string_view name) {
  uint64_t index = 0;
  name.remove_prefix(std::min(name.find('-'), name.size() - 1) + 1);
  std::from_chars(name.data(), name.data() + name.size(), index, 16);
  return index;
}

Task<Result<void>> answer_restored(RestCall& call, std::string path) {
  std::string warning = co_await warning_of_plain_files(call.client, path);
  co_return co_await answer_moved(call, std::move(path), std::move(warning));
}

// Undoes the removal of a folder that went key by key. A key that exists again stays as it is.
Task<Result<void>> restore_folder(RestCall& call, TrashView& view, std::string path,
                                  uint64_t since) {
  uint64_t restored = 0;
  std::string after;
  for (bool more = true; more;) {
    CO_TRY(page, co_await trash_page(call, after, limits::kListPageMax));
    more = page.more;
    for (const ListEntry& entry : page.entries) {
      after = entry.name;
      const std::string was = original_path(entry);
      if (removal_index(entry.name) <= since || !was.starts_with(path + '/')) continue;
      CO_TRY(origin, co_await view.origin_of(entry));
      CO_TRY(shown, co_await view.shows(entry));
      if (!shown || !origin || !origin->same_bucket) continue;
      const auto back = co_await restore_entry(call, entry, was, true);
      if (!back && !back.error().is(Code::kExists)) co_return back;
      if (back) ++restored;
    }
  }
  if (restored > 0) co_return co_await answer_restored(call, path);
  co_return fail(Code::kNotFound, "the trash has no files of {} to restore", metadata::shown(path));
}

// Returns false if the caller may not purge this entry.
Task<Result<bool>> purge_entry(RestCall& call, TrashView& view, ListEntry entry) {
  CO_TRY(allowed, co_await allows_on_removed(call, view, "s3:DeleteObject", entry));
  if (!allowed) co_return false;
  const auto removed = co_await call.client.remove(place_in_trash(entry), true, true);
  if (removed || removed.error().is(Code::kNotFound)) co_return true;
  co_return fail(removed.error());
}

Task<Result<void>> purge_all(RestCall& call, TrashView& view) {
  uint64_t removed = 0;
  uint64_t kept = 0;
  const auto time = co_await call.client.cluster_time();
  if (!time && is_transient(time.error())) co_return fail(time.error());
  const WallTime begun = time ? time->stamp : call.env.wall_now();
  std::string after;
  for (bool more = true; more;) {
    CO_TRY(page, co_await trash_page(call, after, limits::kListPageMax));
    more = page.more;
    for (const ListEntry& entry : page.entries) {
      after = entry.name;
      // Files that others delete during a long purge get their time in the trash.
      const auto& removal = entry.attributes.removed;
      if (removal && removal->at.seconds() > begun.seconds() + 1) continue;
      CO_TRY(shown, co_await view.shows(entry));
      if (!shown) continue;
      CO_TRY(purged, co_await purge_entry(call, view, entry));
      ++(purged ? removed : kept);
    }
  }
  co_return co_await call.answer({{"removed", removed}, {"kept", kept}});
}

}  // namespace

// A partitioned cluster has no single log index, so scan the trash for the highest index.
Task<Result<uint64_t>> latest_removal(RestCall& call) {
  CO_TRY(root, co_await call.client.stat("/"));
  CO_TRY(servers, co_await call.admin.view());
  uint64_t latest = servers.groups.empty() ? root.position.value : 0;
  std::string after;
  for (bool more = !servers.groups.empty(); more;) {
    CO_TRY(page, co_await trash_page(call, after, limits::kListPageMax));
    more = page.more;
    for (const ListEntry& entry : page.entries)
      latest = std::max(latest, removal_index(entry.name));
    if (more) after = page.entries.back().name;
  }
  co_return latest;
}

Task<Result<void>> list_trash(RestCall& call) {
  CO_TRY(limit, call.number("limit", limits::kListPageMax, limits::kListPageMax));
  CO_TRY(status, co_await call.client.cluster_status());
  CO_TRY(page, co_await trash_page(call, call.parameter("after"), limit));
  nlohmann::json answer = {{"kept_seconds", status.settings.trash_seconds},
                           {"entries", nlohmann::json::array()},
                           {"more", page.more},
                           {"last", call.parameter("after")}};
  TrashView view(call);
  for (const ListEntry& entry : page.entries) {
    CO_TRY(shown, co_await view.shows(entry));
    answer["last"] = shown ? entry.name : cursor_after(entry.name);
    if (shown) answer["entries"].push_back(entry_json(entry.name, entry.attributes));
  }
  co_return co_await call.answer(std::move(answer));
}

Task<Result<void>> purge_trash(RestCall& call) {
  const std::string path = call.parameter("path");
  if (call.flag("all") == http::find(call.query, "path").has_value())
    co_return fail(Code::kInvalid, "give either path=/.trash/NAME or all=true");
  call.exchange.request().note->path = path.empty() ? kTrash : path;
  TrashView view(call);
  if (call.flag("all")) co_return co_await purge_all(call, view);
  CO_TRY(entry, co_await find_removed(call, view, path));
  CO_TRY(purged, co_await purge_entry(call, view, entry));
  if (!purged)
    co_return fail(Code::kDenied, "no access policy lets {} do this with {}: s3:DeleteObject",
                   call.caller.name, metadata::shown(original_path(entry)));
  co_return co_await call.answer({{"removed", 1}, {"kept", 0}});
}

Task<Result<void>> restore_path(RestCall& call) {
  CO_TRY(body, co_await call.read_json());
  CO_TRY(path, text_of(body, "path"));
  TrashView view(call);
  if (body.contains("since")) {
    if (body.contains("to") || !body["since"].is_number_unsigned())
      co_return fail(Code::kInvalid,
                     R"("since" is the number that the removal gave, without "to")");
    co_return co_await restore_folder(call, view, path, body["since"].get<uint64_t>());
  }
  CO_TRY(entry, co_await find_removed(call, view, path, call.caller.root));
  CO_TRY(origin, co_await view.origin_of(entry));
  const std::string was = original_path(entry);
  const std::string to = body.value("to", was);
  if (to.empty())
    co_return fail(Code::kPrecondition,
                   "the original path of {} is not known; name a destination with \"to\"",
                   metadata::shown(path));
  if (!body.contains("to") && origin && !origin->same_bucket && origin->bucket->owner != kRootId)
    co_return fail(Code::kPrecondition,
                   "{} was removed from an earlier bucket of that name, and the present bucket "
                   "belongs to a user; name a destination with \"to\"",
                   metadata::shown(to));
  // A restore elsewhere needs the right to read, which the caller may gain in the new place.
  if (to != was) {
    CO_TRY(readable, co_await allows_on_removed(call, view, "s3:GetObject", entry));
    if (!readable)
      co_return fail(Code::kDenied, "no access policy lets {} do this with {}: s3:GetObject",
                     call.caller.name, metadata::shown(was));
  }
  const auto restored =
      co_await restore_entry(call, entry, to, to == was && origin && origin->same_bucket);
  if (!restored && restored.error().is(Code::kExists))
    co_return fail(Code::kExists,
                   "{} exists; move it away, or name another destination with \"to\"",
                   metadata::shown(to));
  CO_TRY_VOID(restored);
  co_return co_await answer_restored(call, to);
}

}  // namespace dogfs::nodes::rest
