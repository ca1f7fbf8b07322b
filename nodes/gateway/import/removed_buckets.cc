#include "nodes/gateway/import/removed_buckets.h"

#include <algorithm>
#include <utility>

#include "nodes/gateway/import/bucket_setting.h"
#include "nodes/gateway/import/listing_merge.h"
#include "nodes/gateway/objects/import_record.h"

namespace dogfs::nodes {
namespace {

constexpr std::string_view kWholeBucket = "the bucket";

// A bucket that got no settings has no record, so its first version has to tell.
Task<Result<bool>> was_filled_from(ObjectStore& objects, std::string name, std::string source) {
  ObjectRequest request{.bucket_name = std::move(name)};
  CO_TRY(page, from_s3(co_await objects.list(request, {.limit = 1}, true)));
  if (ImportRecord::of(request.bucket->info.labels).is_from(source)) co_return true;
  if (page.objects.empty()) co_return false;
  ObjectRequest first{.bucket_name = request.bucket_name,
                      .key = page.objects.front().key,
                      .version = page.objects.front().version};
  CO_TRY(version, from_s3(co_await objects.find(first)));
  co_return was_imported_from(source, version);
}

Task<Result<void>> remove_emptied_bucket(ImportRun& run) {
  ObjectRequest request = run.link.request_here();
  const auto removed = co_await run.objects.delete_bucket(request);
  if (!removed && removed.error().code != s3::ErrorCode::kBucketNotEmpty)
    co_return from_s3(removed);
  if (!removed)
    run.add_difference(kWholeBucket,
                       "it was removed in the other store, but has other objects here, and stays "
                       "with its access policy");
  else if (run.request.report)
    run.request.report("removed: the bucket");
  co_return Result<void>();
}

}  // namespace

Task<Result<std::vector<std::string>>> find_unlisted_buckets(Env& env, Client& client,
                                                             RemoteOptions store,
                                                             std::vector<std::string> listed) {
  std::ranges::sort(listed);
  ObjectStore objects(env, client);
  std::vector<std::string> unlisted;
  std::string after;
  do {
    CO_TRY(page, from_s3(co_await objects.list_buckets(after)));
    for (const Bucket& bucket : page.buckets) {
      if (std::ranges::binary_search(listed, bucket.name)) continue;
      store.bucket = bucket.name;
      const auto filled = co_await was_filled_from(objects, bucket.name, import_source_of(store));
      if (!filled && !filled.error().is(Code::kNotFound)) co_return fail(filled.error());
      if (filled.value_or(false)) unlisted.push_back(bucket.name);
    }
    after = page.next;
  } while (!after.empty());
  co_return unlisted;
}

Task<Result<ImportCounts>> import_unlisted_bucket(ImportLink& link) {
  ImportRun run(link);
  const auto listed = co_await run.remote.list("", false, {});
  if (!listed && !listed.error().is(Code::kNotFound) && !listed.error().is(Code::kDenied))
    co_return fail(listed.error());
  if (listed || listed.error().is(Code::kDenied)) {
    run.add_difference(kWholeBucket, "the other store does not list it, but may still have it");
    co_return std::move(run.counts);
  }
  if (!run.request.removes) {
    run.add_failure(kWholeBucket, {Code::kPrecondition,
                                   "it was removed in the other store; --delete removes it here"});
    co_return std::move(run.counts);
  }
  CO_TRY_VOID(co_await run.reload_bucket());
  const ImportRecord record = ImportRecord::of(run.bucket->info.labels);
  const bool is_own = record.is_from(run.source);
  // Versioning that was enabled only here keeps the versions behind a delete marker.
  run.with_versions = is_own
                          ? !record.has_copied(std::to_underlying(BucketSetting::kVersioning), "")
                          : run.bucket->versioning != metadata::Versioning::kNever;
  run.bucket_is_gone = true;
  ListingMerge merge(run, "", [&run](RemoteKey key) { return import_key(run, std::move(key)); });
  CO_TRY_VOID(co_await merge.add_page({}));
  if (!is_own)
    run.add_difference(kWholeBucket,
                       "it was removed in the other store, but no import made it here");
  else if (run.counts.failed == 0)
    CO_TRY_VOID(co_await remove_emptied_bucket(run));
  co_return std::move(run.counts);
}

}  // namespace dogfs::nodes
