#include "nodes/client/procedures/noncurrent_versions.h"

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/path.h"

namespace dogfs::procedures {
namespace {

// Passes a bucket's noncurrent versions to `take`. With `whole_key`, `below` is a key, not a
// prefix.
Task<Result<void>> take_from_bucket(nodes::Client& client, metadata::BucketKey below,
                                    bool whole_key, VersionPageHandler take) {
  CO_TRY(bucket,
         co_await client.ask_objects<metadata::BucketFound>(metadata::BucketQuery{below.bucket}));
  if (versioning_of(bucket.labels) == metadata::Versioning::kNever) co_return Result<void>();
  metadata::ObjectsQuery query{{below.bucket}, {.prefix = below.key}, true};
  for (bool more = true; more;) {
    CO_TRY(page, co_await client.ask_objects<metadata::KeyListing>(query));
    std::vector<NoncurrentVersion> versions;
    for (const metadata::ObjectVersion& object : page.objects) {
      if (object.latest || object.delete_marker || (whole_key && object.key != below.key)) continue;
      versions.push_back({metadata::path_of_key(below.bucket, object.key).value_or(object.key),
                          object.version, object.file});
    }
    CO_TRY_VOID(co_await take(std::move(versions)));
    more = page.more && (!whole_key || page.last == below.key);
    query.range.after = page.last;
    query.range.after_id = page.last_id;
  }
  co_return Result<void>();
}

Task<Result<void>> take_from_all_buckets(nodes::Client& client, VersionPageHandler take) {
  for (std::string after;;) {
    CO_TRY(page, co_await client.list("/", after, limits::kListPageMax));
    for (const auto& entry : page.listing.entries)
      CO_TRY_VOID(co_await take_from_bucket(client, {entry.name, ""}, false, take));
    if (!page.listing.more) co_return Result<void>();
    after = page.listing.entries.back().name;
  }
}

}  // namespace

Task<Result<void>> for_each_noncurrent_version(nodes::Client& client, std::string path,
                                               bool directory, VersionPageHandler take) {
  CO_TRY(status, co_await client.cluster_status());
  if (status.settings.cluster_version < metadata::kObjectRowsVersion) co_return Result<void>();
  CO_TRY(names, metadata::parse_path(path));
  if (names.empty()) co_return co_await take_from_all_buckets(client, std::move(take));
  const auto below = names.size() == 1
                         ? std::optional(metadata::BucketKey{std::string(names[0]), ""})
                         : metadata::key_of_path(
                               directory ? fmt::format("{}/{}", path, metadata::kLastPiece) : path);
  if (!below) co_return Result<void>();
  co_return co_await take_from_bucket(client, *below, !directory, std::move(take));
}

}  // namespace dogfs::procedures
