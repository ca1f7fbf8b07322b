#include "nodes/gateway/import/s3_import.h"

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "core/env/nursery.h"
#include "nodes/gateway/import/key_import.h"
#include "nodes/gateway/import/settings_import.h"

namespace dogfs::nodes {
namespace {

// Merges the sorted listings of both stores page by page, and imports each key of either.
class ListingMerge {
 public:
  explicit ListingMerge(ImportRun& run) : run_(run), here_{.prefix = run.request.from.prefix} {}

  Task<Result<void>> add_page(s3::ListedPage page) {
    for (s3::ListedObject& object : page.objects) {
      if (!run_.with_versions) object.version.clear();
      if (run_.with_versions && object.version.empty()) object.version = metadata::kNullVersion;
      listed_[object.key].push_back(object);
    }
    std::optional<std::string> open_key;  // the next page may have more versions of this key
    if (!page.next.empty() && listed_.empty()) co_return Result<void>();
    if (!page.next.empty()) open_key = listed_.rbegin()->first;
    std::set<std::string> imported;
    while (listed_.size() > (open_key ? 1 : 0)) {
      auto entry = listed_.extract(listed_.begin());
      imported.insert(entry.key());
      queue_.push_back({std::move(entry.key()), std::move(entry.mapped())});
    }
    CO_TRY_VOID(co_await import_queue());
    co_return co_await import_unlisted(std::move(imported), std::move(open_key));
  }

 private:
  // Advances the listing of this cluster up to `end`.
  Task<Result<void>> import_unlisted(std::set<std::string> imported,
                                     std::optional<std::string> end) {
    for (bool more = true; more;) {
      ObjectRequest request{.bucket_name = run_.request.to};
      CO_TRY(page, from_s3(co_await run_.objects.list(request, here_, run_.with_versions)));
      for (const metadata::ObjectVersion& version : page.objects) {
        if (end && version.key >= *end) break;
        if (version.key != here_.after && !imported.contains(version.key))
          queue_.push_back({version.key, {}});
        here_.after = version.key;
      }
      more = page.more && (!end || page.last < *end);
      if (more) here_.after = page.last;
      CO_TRY_VOID(co_await import_queue());
    }
    co_return Result<void>();
  }

  Task<Result<void>> import_queue() {
    co_await nursery(run_.env, [this](Nursery& children) {
      for (uint32_t i = 0; i < run_.request.at_once; ++i) children.spawn(work());
      return children.join();
    });
    if (const auto& fatal = run_.remote.fatal_error()) co_return fail(*fatal);
    co_return Result<void>();
  }

  Task<> work() {
    while (!queue_.empty() && !run_.remote.fatal_error()) {
      RemoteKey key = std::move(queue_.front());
      queue_.pop_front();
      co_await import_key(run_, std::move(key));
    }
  }

  ImportRun& run_;
  metadata::KeyRange here_;
  std::map<std::string, std::vector<s3::ListedObject>> listed_;
  std::deque<RemoteKey> queue_;
};

Task<Result<std::string>> wanted_versioning(ImportRun& run) {
  if (run.request.latest_only) co_return std::string();
  auto status = co_await run.remote.versioning();
  if (status || run.remote.fatal_error()) co_return status;
  // If listing fails too, report that error, which is more helpful.
  CO_TRY_VOID(co_await run.remote.list(run.request.from.prefix, false, {}));
  co_return fail(status.error().code,
                 "cannot tell whether {} has versions ({}); give --latest to do without them",
                 run.request.from.bucket, status.error().message);
}

}  // namespace

Task<Result<ImportCounts>> import_bucket(Env& env, Client& client, ImportRequest request) {
  ImportRun run(env, client, std::move(request));
  CO_TRY(versioning, co_await wanted_versioning(run));
  run.with_versions = !versioning.empty();
  SettingsImport settings(run);
  ListingMerge merge(run);
  http::Query from;
  do {
    CO_TRY(page, co_await run.remote.list(run.request.from.prefix, run.with_versions, from));
    if (from.empty()) CO_TRY_VOID(co_await settings.before_objects(versioning));
    from = page.next;
    CO_TRY_VOID(co_await merge.add_page(std::move(page)));
  } while (!from.empty());
  CO_TRY_VOID(co_await settings.after_objects());
  co_return std::move(run.counts);
}

}  // namespace dogfs::nodes
