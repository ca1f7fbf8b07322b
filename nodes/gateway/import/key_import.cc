#include "nodes/gateway/import/key_import.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <tuple>
#include <utility>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "nodes/client/events/follow_labels.h"
#include "nodes/gateway/import/version_import.h"
#include "nodes/gateway/import/version_pairs.h"
#include "nodes/gateway/objects/import_record.h"

namespace dogfs::nodes {
namespace {

// Some stores list delete markers apart from the other versions: then only times tell the order.
std::vector<s3::ListedObject> newest_first(const std::vector<s3::ListedObject>& listed) {
  const auto like_first = [&](const auto& entry) { return entry.marker == listed.front().marker; };
  if (!std::ranges::is_partitioned(listed, like_first)) return listed;
  const auto others = std::ranges::partition_point(listed, like_first);
  std::vector<s3::ListedObject> out;
  std::merge(listed.begin(), others, others, listed.end(), std::back_inserter(out),
             [](const auto& a, const auto& b) {
               return std::tie(a.latest, a.modified) > std::tie(b.latest, b.modified);
             });
  return out;
}

std::vector<s3::ListedObject> with_wanted_ids(std::vector<s3::ListedObject> versions,
                                              bool with_versions) {
  for (s3::ListedObject& object : versions) {
    if (!with_versions) object.version.clear();
    if (with_versions && object.version.empty()) object.version = metadata::kNullVersion;
  }
  return versions;
}

class KeyComparison {
 public:
  KeyComparison(ImportRun& run, RemoteKey key)
      : run_(run), key_(std::move(key.name)), changed_(std::move(key.changed)), pairs_(run) {
    there_ = with_wanted_ids(std::move(key.versions), run.with_versions);
  }

  Task<Result<bool>> is_in_place() {
    CO_TRY_VOID(co_await order_versions_there());
    CO_TRY_VOID(co_await read_versions_here());
    if (count_in_place() != there_.size() || here_.size() != there_.size()) co_return false;
    co_return std::ranges::none_of(there_, [this](const auto& there) {
      return pairs_.needs_proof(there, *pairs_.copy_of(there));
    });
  }

  Task<Result<void>> run() {
    CO_TRY_VOID(co_await order_versions_there());
    CO_TRY_VOID(co_await read_versions_here());
    CO_TRY_VOID(co_await find_strangers());
    if (run_.follows()) CO_TRY_VOID(co_await adopt_common_versions());
    if (run_.is_way_back) CO_TRY_VOID(co_await ask_who_wrote_last());
    std::vector<s3::ListedObject> updated;
    if (run_.follows() && run_.with_versions) updated = pairs_.assign_ids(key_);
    leave_out_unwanted();
    if (run_.follows()) CO_TRY_VOID(co_await leave_out_unreadable());
    CO_TRY(first_copied, co_await make_room(count_in_place()));
    std::ranges::copy(there_ | std::views::take(first_copied), std::back_inserter(updated));
    for (size_t i = 0; i < updated.size() && !run_.remote.fatal_error(); ++i)
      if (const auto done = co_await update(updated[i]); !done)
        run_.add_failure(name_of_version(key_, updated[i].version), done.error());
    // A failure ends the copies, to preserve the order of the versions.
    for (size_t i = first_copied; i < there_.size(); ++i) {
      const auto done = co_await (pairs_.other_with_id_of(there_[i]) != nullptr
                                      ? replace_imported_version(run_, there_[i])
                                      : import_version(run_, there_[i]));
      if (!note_unreadable(there_[i], done)) CO_TRY_VOID(done);
    }
    for (metadata::ObjectVersion& version : here_) {
      if (pairs_.ids_there.contains(id_of(version)) || run_.remote.fatal_error()) continue;
      if (first_copied < there_.size()) version.latest = false;
      if (const auto done = co_await settle_unlisted(version); !done)
        run_.add_failure(name_of_version(key_, version.version), done.error());
    }
    co_return co_await hide_vanished_key();
  }

 private:
  std::string id_of(const metadata::ObjectVersion& here) const {
    return run_.with_versions ? here.version : "";
  }

  Task<Result<void>> order_versions_there() {
    if (there_.size() > 1) {
      CO_TRY(in_order, co_await run_.remote.is_dogfs());
      is_order_known_ = in_order;
      if (!in_order) there_ = newest_first(there_);
    }
    // A listing repeats a version if the key changes between two pages.
    for (s3::ListedObject& version : std::exchange(there_, {}))
      if (pairs_.ids_there.insert(version.version).second) there_.push_back(std::move(version));
    is_visible_there_ = !there_.empty() && !there_.front().marker;
    std::ranges::reverse(there_);
    co_return Result<void>();
  }

  // Newest first. The pages begin small, since they also hold the longer keys with this prefix.
  Task<Result<std::vector<std::string>>> list_ids_here() {
    if (!run_.with_versions) co_return std::vector<std::string>(1);
    std::vector<std::string> ids;
    for (metadata::KeyRange range{.prefix = key_, .limit = 4};;) {
      ObjectRequest request{.bucket_name = run_.request.to};
      CO_TRY(page, from_s3(co_await run_.objects.list(request, range, true)));
      for (const metadata::ObjectVersion& version : page.objects)
        if (version.key == key_) ids.push_back(version.version);
      if (!page.more || page.last != key_) co_return ids;
      range.after = key_;
      range.after_id = page.last_id;
      range.limit = std::min<uint32_t>(4 * range.limit, limits::kListPageMax);
    }
  }

  Task<Result<void>> read_versions_here() {
    CO_TRY(ids, co_await list_ids_here());
    std::ranges::reverse(ids);
    for (const std::string& id : ids) {
      CO_TRY(found, co_await find_version_here(run_, key_, id));
      if (!found || (found->delete_marker && !run_.with_versions)) continue;
      if (pairs_.places.emplace(id, here_.size()).second) here_.push_back(*std::move(found));
    }
    co_return Result<void>();
  }

  // After a change of the version's labels.
  Task<Result<void>> read_again(size_t place) {
    CO_TRY(found, co_await find_version_here(run_, key_, id_of(here_[place])));
    if (found) here_[place] = *std::move(found);
    co_return Result<void>();
  }

  // --- Which versions are the same ---

  Task<Result<void>> find_strangers() {
    for (const s3::ListedObject& there : there_) {
      const std::vector<size_t> places = pairs_.places_for(there);
      for (const size_t place : places) {
        if (!pairs_.needs_proof(there, here_[place])) continue;
        CO_TRY(agree, co_await compare_common_bytes(run_, there, here_[place]));
        if (!agree) pairs_.strangers.insert(here_[place].version);
        if (!pairs_.is_same_version(there, here_[place]) ||
            !was_imported_from(run_.source, here_[place]))
          continue;
        CO_TRY_VOID(co_await note_proven_bytes(run_, there, here_[place]));
        CO_TRY_VOID(co_await read_again(place));
      }
    }
    co_return Result<void>();
  }

  Task<Result<void>> adopt_common_versions() {
    for (const s3::ListedObject& there : there_) {
      const metadata::ObjectVersion* copy = pairs_.copy_of(there);
      if (copy == nullptr || there.marker || has_imported_bytes(*copy) || copy->appending) continue;
      CO_TRY_VOID(co_await adopt_version(run_, *copy));
      CO_TRY_VOID(co_await read_again(pairs_.places.at(there.version)));
    }
    co_return Result<void>();
  }

  // Times cannot tell which site has written a null version last, since users set them. A write
  // after the failover wins, and otherwise a write that has never reached the other store.
  Task<Result<void>> ask_who_wrote_last() {
    for (const s3::ListedObject& there : there_) {
      const metadata::ObjectVersion* own = pairs_.with_id_of(there);
      if (own == nullptr || !is_replaceable(there) || there.marker || own->delete_marker ||
          was_imported_from(run_.source, *own))
        continue;
      const auto headers = co_await run_.remote.headers(there);
      if (!headers && !headers.error().is(Code::kUnsupported)) co_return fail(headers.error());
      run_.last_write = {own->file_version(), headers && headers->has(kUnchangedCopyHeader)};
    }
    co_return Result<void>();
  }

  // --- Copies and removals ---

  // Returns whether the outcome says that no follower can read the version. DogFS lists a file that
  // lies too deep for a key, but does not serve it.
  bool note_unreadable(const s3::ListedObject& there, const Result<void>& outcome) {
    if (outcome || !run_.follows()) return false;
    const bool is_too_deep = outcome.error().is(Code::kNotFound) && !run_.link.primary.empty() &&
                             !key_.contains("//") && !key_.ends_with('/') &&
                             !metadata::key_of_path("/bucket/" + key_);
    if (!is_too_deep && !outcome.error().is(Code::kUnsupported)) return false;
    run_.add_refusal(name_of_version(key_, there.version), outcome.error());
    return true;
  }

  // Such a version below a copy is no gap that could be filled. Nor is a version that the former
  // primary has removed, and its standby has kept.
  Task<Result<void>> leave_out_unreadable() {
    bool has_newer_copy = false;
    for (size_t i = there_.size(); i-- > 0;) {
      const bool is_here = pairs_.copy_of(there_[i]) != nullptr;
      has_newer_copy = has_newer_copy || is_here;
      if (is_here || !has_newer_copy || there_[i].marker) continue;
      const auto read = co_await run_.remote.headers(run_.as_listed(there_[i]));
      if (read && !(run_.is_way_back && run_.keeps_all() && read->has(kUnchangedCopyHeader)))
        continue;
      if (!read && !note_unreadable(there_[i], fail(read.error()))) co_return fail(read.error());
      there_.erase(there_.begin() + static_cast<ptrdiff_t>(i));
    }
    co_return Result<void>();
  }

  // Without removals, a marker can neither replace a null version nor go below newer versions.
  bool wants_marker(const s3::ListedObject& marker, bool is_below_copies) const {
    if (!run_.keeps_all()) return true;
    const auto place = pairs_.places.find(marker.version);
    return run_.request.copies_markers && !is_below_copies &&
           (place == pairs_.places.end() || here_[place->second].delete_marker);
  }

  // A version that cannot be copied must not hold up the key's newer versions.
  void leave_out_unwanted() {
    std::vector<s3::ListedObject> wanted;
    bool has_newer_copy = false;
    for (const s3::ListedObject& there : std::views::reverse(there_)) {
      const metadata::ObjectVersion* other = pairs_.other_with_id_of(there);
      const bool is_here = pairs_.copy_of(there) != nullptr;
      if (!is_here && there.marker && !wants_marker(there, has_newer_copy)) continue;
      if (other != nullptr && !pairs_.may_replace(there, *other)) {
        if (pairs_.relation(there, *other) != ByteRelation::kLongerHere)
          run_.add_refusal(
              name_of_version(key_, there.version),
              {Code::kExists, "another version here has this id; remove that version"});
      } else if (!is_here && pairs_.is_superseded_here(there)) {
        run_.add_difference(name_of_version(key_, ""), "the object here is newer, and stays");
      } else {
        wanted.push_back(there);
      }
      has_newer_copy = has_newer_copy || is_here;
    }
    there_.assign(wanted.rbegin(), wanted.rend());
  }

  // The number of oldest versions that are all here. If the listing may not tell the order, only
  // the null version and the latest can be out of place.
  size_t count_in_place() const {
    size_t newest = 0;
    for (size_t i = 0; i < there_.size(); ++i) {
      if (pairs_.copy_of(there_[i]) == nullptr) return i;
      const size_t place = pairs_.places.at(there_[i].version);
      const bool has_known_place =
          is_order_known_ || is_replaceable(there_[i]) || i + 1 == there_.size();
      if (place < newest && has_known_place) return i;
      newest = std::max(newest, place);
    }
    return there_.size();
  }

  // A version can only be added as the latest, so a gap is filled by copying the newer versions
  // again. Returns the index of the first version to copy.
  Task<Result<size_t>> make_room(size_t in_place) {
    std::vector<size_t> newer;
    bool removable = run_.request.removes;
    for (size_t i = in_place; i < there_.size(); ++i) {
      const metadata::ObjectVersion* copy = pairs_.copy_of(there_[i]);
      if (copy == nullptr || is_replaceable(there_[i])) continue;
      newer.push_back(i);
      const bool is_copy =
          was_imported_from(run_.source, *copy) || (run_.follows() && there_[i].marker);
      removable = removable && is_copy && !counts_as_locked(copy->labels);
    }
    if (!newer.empty() && !removable) {
      run_.add_refusal(name_of_version(key_, there_[in_place].version),
                       {Code::kPrecondition,
                        "it belongs below newer versions that are here; --delete copies those "
                        "again, unless they are locked"});
      co_return newer.back() + 1;
    }
    // Nothing is removed unless all its replacements can be read.
    for (size_t i = in_place; !newer.empty() && i <= newer.back(); ++i)
      if (!there_[i].marker) CO_TRY_VOID(co_await run_.remote.headers(run_.as_listed(there_[i])));
    for (const size_t i : newer)
      CO_TRY_VOID(co_await remove_imported_version(run_, *pairs_.copy_of(there_[i])));
    co_return in_place;
  }

  // An unfinished file gets its default retention without an event when a newer version ends it.
  bool may_have_new_labels(const metadata::ObjectVersion& copy) const {
    if (run_.request.listings_only && !run_.follows()) return false;
    return !changed_ || !run_.with_versions || changed_->contains(copy.version) ||
           run_.listed_ids.contains(copy.version) ||
           (copy.latest && run_.bucket->has_lock() && copy.etag.contains('-'));
  }

  // Only a copy can bring a time along, and only the current version can be replaced in its place.
  bool has_new_time(const s3::ListedObject& there, const metadata::ObjectVersion& copy) const {
    return run_.follows() && !there.marker && copy.latest && !has_listed_time(there, copy) &&
           !may_grow(there) && was_imported_from(run_.source, copy) &&
           !counts_as_locked(copy.labels) &&
           run_.bucket->info.cluster_version >= metadata::kFollowersVersion;
  }

  Task<Result<void>> update(s3::ListedObject there) {
    const metadata::ObjectVersion* copy = pairs_.copy_of(there);
    if (copy == nullptr) co_return Result<void>();
    if (has_new_time(there, *copy)) co_return co_await replace_imported_version(run_, there);
    if (!there.marker && may_have_new_labels(*copy))
      co_return co_await update_imported_version(run_, std::move(there), *copy);
    ++run_.counts.left_alone;
    co_return Result<void>();
  }

  // Whether a version that the primary lacks is a delete marker that may go, whoever has made it.
  // If the primary has purged the key, the marker still hides the versions that stay here.
  bool is_undone_marker(const metadata::ObjectVersion& unlisted) const {
    if (!run_.follows() || !run_.request.copies_markers || !unlisted.delete_marker) return false;
    const auto is_own_object = [this](const metadata::ObjectVersion& here) {
      return !here.delete_marker && !was_imported_from(run_.source, here);
    };
    return is_visible_there_ ||
           (run_.request.removes && std::ranges::none_of(here_, is_own_object));
  }

  // A listing is no proof of absence: stores omit keys, or list them out of order.
  Task<Result<void>> settle_unlisted(metadata::ObjectVersion here) {
    const std::string name = name_of_version(key_, here.version);
    const bool is_undone = is_undone_marker(here);
    if (!was_imported_from(run_.source, here) && !is_undone) {
      run_.add_difference(name, "it is only here, and no import from this address brought it");
      co_return Result<void>();
    }
    if (run_.keeps_all() && !is_undone) co_return Result<void>();
    CO_TRY(gone, co_await run_.remote.is_gone(key_, id_of(here), run_.bucket_is_gone));
    // A rename has brought it back. MinIO, however, never lists the keys below another object.
    if (!gone && !run_.link.primary.empty() && !is_id_for_copy(here.version))
      co_return fail(Code::kUnavailable, "the other store does not list it, but still has it");
    constexpr std::string_view kDeleted = "it was deleted in the other store; --delete removes it";
    if (!gone) {
      run_.add_difference(name, "the other store does not list it, but may still have it");
    } else if (run_.request.removes || is_undone) {
      // The copies may have made the version noncurrent, which counts as a change of its file.
      CO_TRY(now, co_await find_version_here(run_, key_, id_of(here)));
      if (!now || now->file != here.file || now->etag != here.etag) co_return Result<void>();
      CO_TRY_VOID(co_await remove_imported_version(run_, *std::move(now)));
      ++run_.counts.removed;
      if (run_.request.report) run_.request.report("removed: " + name);
    } else if (here.latest) {
      co_return fail(Code::kPrecondition, "{}", kDeleted);
    } else {
      run_.add_difference(name, kDeleted);
    }
    co_return Result<void>();
  }

  // A renamed directory and a removed version leave no delete marker. Only the known primary may
  // hide a key, since a cluster that has lost everything would hide them all.
  Task<Result<void>> hide_vanished_key() {
    if (!run_.keeps_all() || !run_.request.copies_markers || !run_.with_versions ||
        is_visible_there_ || run_.link.primary.empty())
      co_return Result<void>();
    CO_TRY(shown, co_await find_version_here(run_, key_, ""));
    if (!shown || shown->delete_marker || !was_imported_from(run_.source, *shown))
      co_return Result<void>();
    CO_TRY(gone, co_await run_.remote.is_gone(key_, "", false));
    CO_TRY(lineage, co_await run_.remote.lineage());
    if (!gone || lineage.empty() || lineage.front() != run_.link.primary) co_return Result<void>();
    co_return co_await hide_imported_version(run_, *std::move(shown));
  }

  ImportRun& run_;
  const std::string key_;
  const std::optional<std::set<std::string>> changed_;
  VersionPairs pairs_;
  std::vector<s3::ListedObject>& there_ = pairs_.there;
  std::vector<metadata::ObjectVersion>& here_ = pairs_.here;
  bool is_order_known_ = false;
  bool is_visible_there_ = false;  // the latest version is no delete marker
};

}  // namespace

Task<> import_key(ImportRun& run, RemoteKey key) {
  KeyComparison comparison(run, key);
  if (const auto done = co_await comparison.run(); !done)
    run.add_failure(name_of_version(key.name, ""), done.error());
}

Task<Result<bool>> is_key_in_place(ImportRun& run, RemoteKey key) {
  KeyComparison comparison(run, std::move(key));
  co_return co_await comparison.is_in_place();
}

}  // namespace dogfs::nodes
