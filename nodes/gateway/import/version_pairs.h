#pragma once
// VersionPairs: one key's versions in both stores, and which version here is a copy of which
// version there. It reads and changes no store. Owned by the key's comparison (key_import.h).

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "nodes/gateway/import/import_run.h"
#include "nodes/gateway/import/version_identity.h"

namespace dogfs::nodes {

class VersionPairs {
 public:
  explicit VersionPairs(ImportRun& run) : run_(run) {}

  std::vector<s3::ListedObject> there;  // oldest first
  std::set<std::string> ids_there;
  std::vector<metadata::ObjectVersion> here;  // oldest first
  std::map<std::string, size_t> places;       // indexes into `here`, by id; "" without versions
  // The ids here whose ETag fits a version there, although their bytes do not.
  std::set<std::string> strangers;

  ByteRelation relation(const s3::ListedObject& listed, const metadata::ObjectVersion& own) const;
  bool is_same_version(const s3::ListedObject& listed, const metadata::ObjectVersion& own) const;
  // Whether a wrong belief in the ETags would skip the listed version, or destroy a kept version.
  bool needs_proof(const s3::ListedObject& listed, const metadata::ObjectVersion& own) const;
  // The places of the version's id, and of the ids that its copies may have got instead. Ascending.
  std::vector<size_t> places_for(const s3::ListedObject& listed) const;

  // These return the element of `here` that has the version's id, or null.
  const metadata::ObjectVersion* with_id_of(const s3::ListedObject& listed) const;
  const metadata::ObjectVersion* copy_of(const s3::ListedObject& listed) const;
  const metadata::ObjectVersion* other_with_id_of(const s3::ListedObject& listed) const;

  bool may_replace(const s3::ListedObject& listed, const metadata::ObjectVersion& own) const;
  // Whether a newer object that was written here stands in the place of this null version.
  bool is_superseded_here(const s3::ListedObject& listed) const;

  // For a follower: gives each version in `there` the id that its copy has or gets here. Returns
  // the further copies of these versions, each as the listed version with the copy's id.
  std::vector<s3::ListedObject> assign_ids(const std::string& key);

 private:
  bool has_taken_id(const s3::ListedObject& listed) const;
  bool must_be_newest(size_t index) const;
  bool is_buried(size_t place) const;
  std::string id_here(size_t index) const;

  ImportRun& run_;
};

}  // namespace dogfs::nodes
