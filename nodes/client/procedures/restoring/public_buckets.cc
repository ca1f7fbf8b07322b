#include "nodes/client/procedures/restoring/public_buckets.h"

#include <cstdint>
#include <string_view>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/path.h"
#include "core/s3/acl.h"
#include "nodes/access/bucket.h"
#include "nodes/client/procedures/paths.h"

namespace dogfs::procedures {
namespace {

// In rising order: a bucket's ACL can show the names of files, and its policy also their bytes.
enum class BucketExposure : uint8_t { kPrivate, kByAcl, kByPolicy };

BucketExposure exposure_of_bucket(std::string_view path, const metadata::EntryImage& image) {
  const std::string name(path.substr(1, path.find('/', 1) - 1));
  if (name.empty() || !image.is_directory || !metadata::may_be_bucket(name))
    return BucketExposure::kPrivate;
  const nodes::Bucket bucket = nodes::read_bucket(name, {.labels = image.attributes.labels});
  if (bucket.policy && bucket.policy->is_public() && !bucket.block.restrict_buckets)
    return BucketExposure::kByPolicy;
  const bool acl_counts = !bucket.block.ignore_acls && bucket.ownership != s3::kOwnerEnforced;
  return acl_counts && bucket.acl.is_public() ? BucketExposure::kByAcl : BucketExposure::kPrivate;
}

}  // namespace

Result<void> check_stays_private(const RestoreRules& rules, const std::string& path,
                                 const metadata::EntryImage& wanted,
                                 const metadata::EntryImage& saved_bucket) {
  if (rules.allow_public || path == "/" || parent_path(path) != "/") return {};
  const BucketExposure exposure = exposure_of_bucket(path, wanted);
  if (exposure <= exposure_of_bucket(rules.in_place() ? path : rules.from, saved_bucket)) return {};
  return fail(Code::kPrecondition,
              "the bucket {} is public by its {}, and the files were not saved as public, so none "
              "is restored there; restore the whole bucket with --settings, choose another place "
              "with --to, or publish the files with --allow-public",
              metadata::shown(path), exposure == BucketExposure::kByPolicy ? "policy" : "ACL");
}

}  // namespace dogfs::procedures
