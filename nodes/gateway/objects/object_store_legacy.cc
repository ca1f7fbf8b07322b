// ObjectStore: the only file that calls legacy/, for clusters below metadata::kObjectRowsVersion
// and for the multipart uploads that began on them.
#include "core/namespace/api/cluster_version.h"
#include "nodes/gateway/objects/attempts.h"
#include "nodes/gateway/objects/legacy/legacy.h"

namespace dogfs::nodes {

bool is_on_old_cluster(const Bucket& bucket) {
  return bucket.info.cluster_version < metadata::kObjectRowsVersion;
}

bool began_on_old_cluster(std::string_view upload) { return OldCluster::has_begun(upload); }

Task<Result<metadata::ObjectChanged>> ObjectStore::submit(BucketPointer settings,
                                                          metadata::Operation operation) {
  if (!is_on_old_cluster(*settings))
    co_return co_await client_.change_objects(std::move(operation));
  OldCluster old(env_, client_, std::move(settings));
  co_return co_await old.perform(std::move(operation));
}

Task<Result<PutResult>> ObjectStore::put_on_old_cluster(BucketPointer settings,
                                                        metadata::ObjectWrite object,
                                                        ObjectBody& body, PutOptions options) {
  OldCluster old(env_, client_, std::move(settings));
  co_return co_await old.put(std::move(object), body, std::move(options));
}

Task<s3::Result<bool>> ObjectStore::remove_if_completed(ObjectRequest& request,
                                                        metadata::BegunUpload upload) {
  OldCluster old(env_, client_, request.bucket);
  co_return to_s3_error(co_await old.remove_if_completed(std::move(upload)));
}

}  // namespace dogfs::nodes
