#pragma once
// A ClusterFixture with the bucket "b", driven by the operations and queries of objects. Owned by
// one test case.

#include <string>
#include <utility>
#include <vector>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/labels.h"

#include "tests/core/namespace/cluster_fixture.h"

namespace dogfs::metadata {

class ObjectFixture : public ClusterFixture {
 public:
  // `versioning` is the value of the bucket's versioning label, or empty.
  explicit ObjectFixture(const std::string& versioning = "",
                         uint32_t version = kLatestClusterVersion);

  static ObjectName name(std::string key, std::string version = "") {
    return {.bucket = {.name = "b"}, .key = std::move(key), .version = std::move(version)};
  }
  void set_versioning(const std::string& versioning);
  void upgrade();

  // The following methods fail the test on an error.
  ObjectChanged change(Operation operation);
  // Stores an object, using `content` as both its bytes and its ETag.
  ObjectChanged put_object(const std::string& key, const std::string& content,
                           ObjectConditions conditions = {});
  ObjectChanged delete_object(const std::string& key, const std::string& version = "");
  std::string begin_multipart(const std::string& key);
  NamedPart put_part(const std::string& key, const std::string& upload, uint32_t number,
                     uint64_t length);
  std::optional<ObjectVersion> find(const std::string& key, const std::string& version = "") const;
  KeyListing page(KeyRange range, bool versions = false) const;

  // Lists all keys, then all common prefixes, as in "a b c/". Reads pages of `limit` entries.
  std::string keys(const std::string& prefix = "", const std::string& delimiter = "",
                   uint32_t limit = limits::kListPageMax) const;
  // Lists all versions with their ETags, as in "a=2 a=! a=1", where "!" is a delete marker.
  std::string versions(uint32_t limit = limits::kListPageMax) const;
};

}  // namespace dogfs::metadata
