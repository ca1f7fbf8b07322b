#include "nodes/gateway/import/version_pairs.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "nodes/client/events/follow_labels.h"
#include "nodes/gateway/import/version_import.h"
#include "nodes/gateway/objects/import_record.h"

namespace dogfs::nodes {

using metadata::ObjectVersion;
using s3::ListedObject;

ByteRelation VersionPairs::relation(const ListedObject& listed, const ObjectVersion& own) const {
  return strangers.contains(own.version) ? ByteRelation::kOther : relation_by_etags(listed, own);
}

// A follower also brings the headers of an older object here that merely has the same bytes. The
// time of an appended file changes when its last block is sealed.
bool VersionPairs::is_same_version(const ListedObject& listed, const ObjectVersion& own) const {
  if (relation(listed, own) != ByteRelation::kSame) return false;
  if (!is_replaceable(listed) || !(listed.marker || run_.follows() || has_imported_bytes(own)))
    return true;
  return has_listed_time(listed, own) || may_grow(listed);
}

bool VersionPairs::needs_proof(const ListedObject& listed, const ObjectVersion& own) const {
  if (is_certain_relation(listed, own) || has_proven_bytes(run_, listed, own)) return false;
  if (relation(listed, own) == ByteRelation::kLongerHere) return !is_replaceable(listed);
  if (!is_same_version(listed, own)) return run_.keeps_all() && run_.with_versions;
  // Each seal changes the time of an appended file. Its last event brings the proof.
  return !run_.is_unfinished || !was_imported_from(run_.source, own);
}

std::vector<size_t> VersionPairs::places_for(const ListedObject& listed) const {
  std::vector<size_t> found;
  for (auto at = places.lower_bound(listed.version);
       at != places.end() && at->first.starts_with(listed.version); ++at)
    if (at->first == listed.version ||
        (is_id_for_copy(at->first, listed.version) && !ids_there.contains(at->first)))
      found.push_back(at->second);
  std::ranges::sort(found);
  return found;
}

const ObjectVersion* VersionPairs::with_id_of(const ListedObject& listed) const {
  const auto place = places.find(listed.version);
  return place == places.end() ? nullptr : &here[place->second];
}

const ObjectVersion* VersionPairs::copy_of(const ListedObject& listed) const {
  const ObjectVersion* own = with_id_of(listed);
  return own != nullptr && is_same_version(listed, *own) ? own : nullptr;
}

const ObjectVersion* VersionPairs::other_with_id_of(const ListedObject& listed) const {
  return is_replaceable(listed) || copy_of(listed) != nullptr ? nullptr : with_id_of(listed);
}

// Renames can bring another version with the same id to a key, and a mount can change a version.
bool VersionPairs::may_replace(const ListedObject& listed, const ObjectVersion& own) const {
  if (!was_imported_from(run_.source, own)) return false;
  if (run_.request.removes || own.delete_marker) return true;
  if (listed.marker) return false;
  return !run_.keeps_all() || relation(listed, own) == ByteRelation::kShorterHere;
}

// A follower would retry such a version for ever.
bool VersionPairs::is_superseded_here(const ListedObject& listed) const {
  const ObjectVersion* own = with_id_of(listed);
  const bool keeps_both =
      listed.version.empty() && run_.bucket->versioning == metadata::Versioning::kEnabled;
  return run_.follows() && is_replaceable(listed) && !keeps_both && own != nullptr &&
         is_newer_here(run_, listed, *own);
}

// Whether the version's id belongs to another version here, which must stay. Each site numbers its
// versions by itself, and suspended versioning uses the id "null" again.
bool VersionPairs::has_taken_id(const ListedObject& listed) const {
  const ObjectVersion* own = with_id_of(listed);
  if (own == nullptr || copy_of(listed) != nullptr) return false;
  const ByteRelation bytes = relation(listed, *own);
  if (is_replaceable(listed))
    return run_.keeps_all() && !listed.marker && !own->delete_marker &&
           (bytes == ByteRelation::kOther || bytes == ByteRelation::kLongerHere) &&
           !is_superseded_here(listed);
  if (listed.marker) return !was_imported_from(run_.source, *own);
  return !may_replace(listed, *own) && bytes != ByteRelation::kLongerHere;
}

// Without removals, versions that the primary has dropped may lie above a copy. That matters for
// the current version, and for a null version until a newer version has been copied.
bool VersionPairs::must_be_newest(size_t index) const {
  if (!run_.keeps_all() || there[index].marker) return false;
  if (!is_replaceable(there[index])) return index + 1 == there.size();
  return std::ranges::none_of(there | std::views::drop(index + 1),
                              [this](const auto& newer) { return with_id_of(newer) != nullptr; });
}

// A delete marker that the primary lacks is about to be removed, if markers are copied.
bool VersionPairs::is_buried(size_t place) const {
  return std::ranges::any_of(here | std::views::drop(place + 1), [this](const auto& above) {
    if (ids_there.contains(above.version)) return true;
    return was_imported_from(run_.source, above) &&
           !(above.delete_marker && run_.request.copies_markers);
  });
}

std::string VersionPairs::id_here(size_t index) const {
  const ListedObject& listed = there[index];
  const bool is_taken = has_taken_id(listed);
  const bool is_newest = must_be_newest(index);
  const bool is_kept_null = is_replaceable(listed) && !listed.marker && run_.keeps_all();
  if (!is_taken && !is_newest && !is_kept_null) return listed.version;
  std::optional<size_t> copy;
  for (const size_t place : places_for(listed)) {
    const ByteRelation bytes = relation(listed, here[place]);
    const bool has_own_id = here[place].version == listed.version;
    if (is_replaceable(listed)
            ? is_same_version(listed, here[place]) || bytes == ByteRelation::kShorterHere
            : bytes != ByteRelation::kOther && !(has_own_id && is_taken))
      copy = place;
  }
  if (copy && !(is_newest && is_buried(*copy))) return here[*copy].version;
  if (!copy && !is_taken) return listed.version;
  for (uint32_t attempt = 0;; ++attempt)
    if (std::string id = id_for_copy(listed, attempt);
        !places.contains(id) || ids_there.contains(id))
      return id;
}

// After the way back, the other store may list the version under both ids.
std::vector<ListedObject> VersionPairs::assign_ids(const std::string& key) {
  std::vector<ListedObject> assigned;
  std::vector<ListedObject> further;
  const auto with_id = [this](ListedObject listed, const std::string& id) {
    if (id != listed.version) run_.listed_ids[id] = std::exchange(listed.version, id);
    return listed;
  };
  for (size_t i = 0; i < there.size(); ++i) {
    const ListedObject& listed = there[i];
    const std::string id = id_here(i);
    for (const size_t place : places_for(listed))
      if (here[place].version != id && !listed.marker && is_same_version(listed, here[place]))
        further.push_back(with_id(listed, here[place].version));
    if (id != listed.version && !ids_there.insert(id).second) continue;
    if (id != listed.version && !places.contains(id) &&
        (!listed.marker || run_.request.copies_markers))
      run_.add_difference(name_of_version(key, listed.version),
                          "a version here has its id already, so its copy has the id " + id);
    assigned.push_back(with_id(listed, id));
  }
  there = std::move(assigned);
  return further;
}

}  // namespace dogfs::nodes
