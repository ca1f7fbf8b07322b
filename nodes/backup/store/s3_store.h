#pragma once
// S3Store: a Store below a prefix of a bucket. It uses PutObject, GetObject, ListObjectsV2 and
// DeleteObject. An answer that may be a proxy's own page counts only if the bucket's listing
// agrees with it; otherwise the request is retried.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "nodes/backup/store/store.h"
#include "nodes/gateway/import/bucket_client.h"

namespace dogfs::backup {

using S3StoreOptions = nodes::RemoteOptions;  // the prefix is empty, or ends with a slash

class S3Store final : public Store {
 public:
  S3Store(Env& env, S3StoreOptions options);

  Task<Result<void>> put(std::string name, Buffer bytes) override;
  Task<Result<Buffer>> get(std::string name, ObjectRange range) override;
  Task<Result<std::vector<StoredObject>>> list(std::string folder) override;
  Task<Result<void>> remove(std::string name) override;
  Task<Result<bool>> has_other_checksum(std::string name, Buffer bytes) override;

  // An object that still has a version, but whose current version is a delete marker.
  struct HiddenObject {
    std::string name;
    std::vector<std::string> markers;  // the version ids of the delete markers
  };
  Task<Result<std::vector<HiddenObject>>> list_hidden(std::string name_prefix);
  Task<Result<void>> remove_markers(HiddenObject object);

 private:
  using Visit = std::function<void(const s3::ListedObject&)>;  // keys lack the store's prefix
  Task<Result<void>> visit_listing(std::string name_prefix, bool versions, Visit visit);
  Task<Result<std::optional<uint64_t>>> listed_size(std::string name);
  Task<Result<nodes::S3Answer>> get_answer(std::string name, ObjectRange range);
  Task<Result<void>> check_put(const nodes::S3Answer* answer, StoredObject object, std::string md5);
  Task<Result<void>> check_get(const nodes::S3Answer* answer, std::string name, ObjectRange range);
  Task<Result<void>> check_remove(const nodes::S3Answer* answer, std::string name);
  std::string path_of(const std::string& name) const;

  Env& env_;
  nodes::BucketClient client_;
};

}  // namespace dogfs::backup
