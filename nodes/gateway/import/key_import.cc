#include "nodes/gateway/import/key_import.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <tuple>
#include <utility>

#include "core/namespace/api/objects/lock_labels.h"
#include "nodes/client/events/follow_labels.h"
#include "nodes/gateway/import/import_record.h"
#include "nodes/gateway/import/version_identity.h"
#include "nodes/gateway/import/version_import.h"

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
      : run_(run),
        key_(std::move(key.name)),
        changed_(std::move(key.changed)),
        there_(with_wanted_ids(std::move(key.versions), run.with_versions)) {}

  Task<Result<bool>> is_in_place() {
    CO_TRY_VOID(co_await order_versions_there());
    CO_TRY_VOID(co_await read_versions_here());
    if (count_in_place() != there_.size() || here_.size() != there_.size()) co_return false;
    co_return std::ranges::none_of(
        there_, [this](const auto& there) { return needs_proof(there, *copy_of(there)); });
  }

  Task<Result<void>> run() {
    CO_TRY_VOID(co_await order_versions_there());
    CO_TRY_VOID(co_await read_versions_here());
    CO_TRY_VOID(co_await find_strangers());
    if (run_.follows()) CO_TRY_VOID(co_await adopt_common_versions());
    if (run_.follows() && run_.with_versions) avoid_taken_ids();
    leave_out_unwanted();
    if (run_.follows()) CO_TRY_VOID(co_await leave_out_unreadable());
    CO_TRY(first_copied, co_await make_room(count_in_place()));
    for (size_t i = 0; i < first_copied && !run_.remote.fatal_error(); ++i)
      if (const auto done = co_await update(there_[i]); !done)
        run_.add_failure(name_of_version(key_, there_[i].version), done.error());
    // A failure ends the copies, to preserve the order of the versions.
    for (size_t i = first_copied; i < there_.size(); ++i) {
      const auto done = co_await (other_with_id_of(there_[i]) != nullptr
                                      ? replace_imported_version(run_, there_[i])
                                      : import_version(run_, there_[i]));
      if (!note_unreadable(there_[i], done)) CO_TRY_VOID(done);
    }
    for (metadata::ObjectVersion& version : here_) {
      if (ids_there_.contains(id_of(version)) || run_.remote.fatal_error()) continue;
      if (first_copied < there_.size()) version.latest = false;
      if (const auto done = co_await settle_unlisted(version); !done)
        run_.add_failure(name_of_version(key_, version.version), done.error());
    }
    co_return Result<void>();
  }

 private:
  std::string id_of(const metadata::ObjectVersion& here) const {
    return run_.with_versions ? here.version : "";
  }

  Task<Result<void>> order_versions_there() {
    if (there_.size() > 1) {
      CO_TRY(in_order, co_await run_.remote.lists_in_order());
      is_order_known_ = in_order;
      if (!in_order) there_ = newest_first(there_);
    }
    // A listing repeats a version if the key changes between two pages.
    for (s3::ListedObject& version : std::exchange(there_, {}))
      if (ids_there_.insert(version.version).second) there_.push_back(std::move(version));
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
      if (places_.emplace(id, here_.size()).second) here_.push_back(*std::move(found));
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

  ByteRelation relation(const s3::ListedObject& there, const metadata::ObjectVersion& here) const {
    return strangers_.contains(here.version) ? ByteRelation::kOther
                                             : relation_by_etags(there, here);
  }

  // A follower also brings the headers of an older object here that merely has the same bytes. The
  // time of an appended file changes when its last block is sealed.
  bool is_same_version(const s3::ListedObject& there, const metadata::ObjectVersion& here) const {
    if (relation(there, here) != ByteRelation::kSame) return false;
    if (!is_replaceable(there) || !(there.marker || run_.follows() || has_imported_bytes(here)))
      return true;
    return has_listed_time(there, here) || may_grow(there);
  }

  bool keeps_versions() const { return run_.keeps_all() && run_.with_versions; }

  // Whether a wrong belief in the ETags would skip the version there, or destroy a kept version.
  bool needs_proof(const s3::ListedObject& there, const metadata::ObjectVersion& here) const {
    if (is_certain_relation(there, here) || has_proven_bytes(run_, there, here)) return false;
    if (relation(there, here) == ByteRelation::kLongerHere) return !is_replaceable(there);
    if (!is_same_version(there, here)) return keeps_versions();
    // Each seal changes the time of an appended file. Its last event brings the proof.
    return !run_.is_unfinished || !was_imported_from(run_.source, here);
  }

  // The places in here_ of the version's id, and of the ids that its copies may have got instead.
  std::vector<size_t> places_for(const s3::ListedObject& there) const {
    std::vector<size_t> places;
    for (auto at = places_.lower_bound(there.version);
         at != places_.end() && at->first.starts_with(there.version); ++at)
      if (at->first == there.version ||
          (is_id_for_copy(at->first, there.version) && !ids_there_.contains(at->first)))
        places.push_back(at->second);
    std::ranges::sort(places);
    return places;
  }

  Task<Result<void>> find_strangers() {
    for (const s3::ListedObject& there : there_) {
      const std::vector<size_t> places = places_for(there);
      for (const size_t place : places) {
        if (!needs_proof(there, here_[place])) continue;
        CO_TRY(agree, co_await compare_common_bytes(run_, there, here_[place]));
        if (!agree) strangers_.insert(here_[place].version);
        if (!is_same_version(there, here_[place]) || !was_imported_from(run_.source, here_[place]))
          continue;
        CO_TRY_VOID(co_await note_proven_bytes(run_, there, here_[place]));
        CO_TRY_VOID(co_await read_again(place));
      }
    }
    co_return Result<void>();
  }

  // The element of here_ that is a copy of the version, or null.
  const metadata::ObjectVersion* copy_of(const s3::ListedObject& there) const {
    const auto place = places_.find(there.version);
    if (place == places_.end() || !is_same_version(there, here_[place->second])) return nullptr;
    return &here_[place->second];
  }

  // The element of here_ that has the version's id but other bytes, or null.
  const metadata::ObjectVersion* other_with_id_of(const s3::ListedObject& there) const {
    const auto place = places_.find(there.version);
    if (is_replaceable(there) || place == places_.end() || copy_of(there) != nullptr)
      return nullptr;
    return &here_[place->second];
  }

  Task<Result<void>> adopt_common_versions() {
    for (const s3::ListedObject& there : there_) {
      const metadata::ObjectVersion* copy = copy_of(there);
      if (copy == nullptr || there.marker || has_imported_bytes(*copy) || copy->appending) continue;
      CO_TRY_VOID(co_await adopt_version(run_, *copy));
      CO_TRY_VOID(co_await read_again(places_.at(there.version)));
    }
    co_return Result<void>();
  }

  // --- Ids ---

  // Renames can bring another version with the same id to a key, and a mount can change a version.
  bool may_replace(const s3::ListedObject& there, const metadata::ObjectVersion& here) const {
    if (!was_imported_from(run_.source, here)) return false;
    if (run_.request.removes || here.delete_marker) return true;
    if (there.marker) return false;
    return !run_.keeps_all() || relation(there, here) == ByteRelation::kShorterHere;
  }

  // The way back from a failover meets appended files that had grown since their last copy.
  bool has_grown_here(const s3::ListedObject& there, const metadata::ObjectVersion& here) const {
    return relation(there, here) == ByteRelation::kLongerHere;
  }

  // Whether the version's id belongs to another version here, which must stay. Each site numbers
  // its versions by itself, and suspended versioning uses the id "null" again.
  bool has_taken_id(const s3::ListedObject& there) const {
    const auto place = places_.find(there.version);
    if (place == places_.end() || copy_of(there) != nullptr) return false;
    const metadata::ObjectVersion& here = here_[place->second];
    if (is_replaceable(there))
      return run_.keeps_all() && !there.marker && !here.delete_marker &&
             (relation(there, here) == ByteRelation::kOther || has_grown_here(there, here)) &&
             !is_superseded_here(there);
    if (there.marker) return !was_imported_from(run_.source, here);
    return !may_replace(there, here) && !has_grown_here(there, here);
  }

  // Whether the copy of there_[index], a null version, lies below a version that came before it.
  // Equal bytes in the same second look like one version, also if other bytes came in between.
  bool is_buried(size_t index, size_t place) const {
    const auto place_of = [this](const s3::ListedObject& there) {
      const auto found = places_.find(there.version);
      return found == places_.end() ? std::nullopt : std::optional(found->second);
    };
    if (std::ranges::any_of(there_ | std::views::drop(index + 1),
                            [&](const auto& newer) { return place_of(newer).has_value(); }))
      return false;
    for (const size_t other : places_for(there_[index]))
      if (other > place && was_imported_from(run_.source, here_[other])) return true;
    return here_[place].version != there_[index].version &&
           std::ranges::any_of(there_ | std::views::take(index),
                               [&](const auto& older) { return place_of(older) > place; });
  }

  // The id that there_[index] has or gets here.
  std::string id_here(size_t index) const {
    const s3::ListedObject& there = there_[index];
    const bool keeps_nulls = is_replaceable(there) && !there.marker && run_.keeps_all();
    if (!keeps_nulls && !has_taken_id(there)) return there.version;
    std::optional<size_t> copy;
    for (const size_t place : places_for(there))
      if (keeps_nulls ? is_same_version(there, here_[place]) ||
                            relation(there, here_[place]) == ByteRelation::kShorterHere
                      : here_[place].version != there.version &&
                            relation(there, here_[place]) != ByteRelation::kOther)
        copy = place;
    if (copy && !(keeps_nulls && is_buried(index, *copy))) return here_[*copy].version;
    if (!copy && !has_taken_id(there)) return there.version;
    for (uint32_t attempt = 0;; ++attempt)
      if (std::string id = id_for_copy(there, attempt);
          ids_there_.contains(id) || !places_.contains(id))
        return id;
  }

  // After the way back, the other store may list the version under both ids.
  void avoid_taken_ids() {
    std::vector<s3::ListedObject> versions;
    for (size_t i = 0; i < there_.size(); ++i) {
      s3::ListedObject there = there_[i];
      if (const std::string id = id_here(i); id != there.version) {
        if (!ids_there_.insert(id).second) continue;
        if (!places_.contains(id) && (!there.marker || run_.request.copies_markers))
          run_.add_difference(name_of_version(key_, there.version),
                              "another version here has its id, so its copy has the id " + id);
        run_.listed_ids[id] = std::exchange(there.version, id);
      }
      versions.push_back(std::move(there));
    }
    there_ = std::move(versions);
  }

  // --- Copies and removals ---

  // Returns whether the outcome says that no follower can read the version.
  bool note_unreadable(const s3::ListedObject& there, const Result<void>& outcome) {
    if (outcome || !run_.follows() || !outcome.error().is(Code::kUnsupported)) return false;
    run_.add_refusal(name_of_version(key_, there.version), outcome.error());
    return true;
  }

  // Such a version below a copy is no gap that could be filled.
  Task<Result<void>> leave_out_unreadable() {
    bool has_newer_copy = false;
    for (size_t i = there_.size(); i-- > 0;) {
      const bool is_here = copy_of(there_[i]) != nullptr;
      has_newer_copy = has_newer_copy || is_here;
      if (is_here || !has_newer_copy || there_[i].marker) continue;
      const auto read = co_await run_.remote.headers(run_.as_listed(there_[i]));
      if (read) continue;
      if (!note_unreadable(there_[i], fail(read.error()))) co_return fail(read.error());
      there_.erase(there_.begin() + static_cast<ptrdiff_t>(i));
    }
    co_return Result<void>();
  }

  // Without removals, a marker can neither replace a null version nor go below newer versions.
  bool wants_marker(const s3::ListedObject& marker, bool is_below_copies) const {
    if (!run_.keeps_all()) return true;
    const auto place = places_.find(marker.version);
    return run_.request.copies_markers && !is_below_copies &&
           (place == places_.end() || here_[place->second].delete_marker);
  }

  // A follower would retry that for ever.
  bool is_superseded_here(const s3::ListedObject& there) const {
    const auto place = places_.find(there.version);
    const bool keeps_both =
        there.version.empty() && run_.bucket->versioning == metadata::Versioning::kEnabled;
    return run_.follows() && is_replaceable(there) && !keeps_both && place != places_.end() &&
           is_newer_here(run_, there, here_[place->second]);
  }

  // A version that cannot be copied must not hold up the key's newer versions.
  void leave_out_unwanted() {
    std::vector<s3::ListedObject> wanted;
    bool has_newer_copy = false;
    for (const s3::ListedObject& there : std::views::reverse(there_)) {
      const metadata::ObjectVersion* other = other_with_id_of(there);
      const bool is_here = copy_of(there) != nullptr;
      if (!is_here && there.marker && !wants_marker(there, has_newer_copy)) continue;
      if (other != nullptr && !may_replace(there, *other)) {
        if (!has_grown_here(there, *other))
          run_.add_refusal(
              name_of_version(key_, there.version),
              {Code::kExists, "another version here has this id; remove that version"});
      } else if (!is_here && is_superseded_here(there)) {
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
      if (copy_of(there_[i]) == nullptr) return i;
      const size_t place = places_.at(there_[i].version);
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
      const metadata::ObjectVersion* copy = copy_of(there_[i]);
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
      CO_TRY_VOID(co_await remove_imported_version(run_, *copy_of(there_[i])));
    co_return in_place;
  }

  // An unfinished file gets its default retention without an event when a newer version ends it.
  bool may_have_new_labels(const metadata::ObjectVersion& copy) const {
    if (run_.request.listings_only && !run_.follows()) return false;
    return !changed_ || !run_.with_versions || changed_->contains(copy.version) ||
           run_.listed_ids.contains(copy.version) ||
           (copy.latest && run_.bucket->has_lock() && copy.etag.contains('-'));
  }

  Task<Result<void>> update(s3::ListedObject there) {
    const metadata::ObjectVersion* copy = copy_of(there);
    if (copy == nullptr) co_return Result<void>();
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
    if (!gone && run_.follows() && !is_id_for_copy(here.version))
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

  ImportRun& run_;
  const std::string key_;
  const std::optional<std::set<std::string>> changed_;
  std::vector<s3::ListedObject> there_;  // oldest first
  std::set<std::string> ids_there_;
  bool is_order_known_ = false;
  bool is_visible_there_ = false;              // the latest version is no delete marker
  std::vector<metadata::ObjectVersion> here_;  // oldest first
  std::map<std::string, size_t> places_;       // indexes into here_, by id_of()
  std::set<std::string>
      strangers_;  // ids here whose ETag fits a version there, but not their bytes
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
