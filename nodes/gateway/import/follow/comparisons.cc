#include "nodes/gateway/import/follow/comparisons.h"

#include <algorithm>
#include <utility>

#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/api/path.h"
#include "nodes/gateway/import/listing_merge.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kPrefixesAtOnce = 3;
constexpr size_t kReportedLinesMax = 2000;

size_t width_of_lane(WorkList::Lane lane, uint32_t at_once) {
  if (lane == WorkList::Lane::kPrefixes) return kPrefixesAtOnce;
  return lane == WorkList::Lane::kKeys ? at_once : std::max(at_once / 2, 1U);
}

bool shows_versioning(const RemoteKey& key) {
  return std::ranges::any_of(key.versions, [](const s3::ListedObject& version) {
    return version.marker ||
           (!version.version.empty() && version.version != metadata::kNullVersion);
  });
}

}  // namespace

Task<> Comparisons::run() {
  return nursery(link_.env, [this](Nursery& children) { return dispatch(children); });
}

void Comparisons::set_connected(bool connected) {
  is_connected_ = connected;
  if (connected) work_.retry_now(link_.env.now());
  changed_.notify();
  ready_.notify();
}

void Comparisons::take_settings(const ImportRun& settings, Instant begun) {
  settings_read_ = begun;
  bucket_ = settings.bucket;
  with_versions_ = settings.with_versions;
  is_way_back_ = settings.is_way_back;
  settings_outdated_.reset();
  changed_.notify();
  ready_.notify();
}

void Comparisons::prepare(ImportRun& run) const {
  run.bucket = bucket_;
  run.with_versions = with_versions_;
  run.is_way_back = is_way_back_;
}

void Comparisons::report_news(const ImportCounts& counts) {
  const auto report = [this](std::string line) {
    if (reported_.size() >= kReportedLinesMax) reported_.clear();
    if (reported_.insert(line).second && link_.request.report) link_.request.report(line);
  };
  for (const std::string& failure : counts.failures) {
    last_failure_ = failure;
    if (is_connected_) report("not copied yet: " + failure);
  }
  for (const std::string& difference : counts.differences) report("differs: " + difference);
}

Task<> Comparisons::dispatch(Nursery& children) {
  for (;;) {
    Instant wake = kNever;
    for (const WorkList::Lane lane : WorkList::kLanes) {
      size_t& running = running_.at(std::to_underlying(lane));
      const size_t width = may_begin() ? width_of_lane(lane, link_.request.at_once) : 0;
      for (; running < width && work_.next_due(lane) <= link_.env.now(); ++running)
        children.spawn(perform(lane, work_.begin(lane)));
      if (running < width) wake = std::min(wake, work_.next_due(lane));
    }
    if (wake == kNever)
      co_await changed_.wait();
    else
      co_await changed_.wait_until(wake);
  }
}

Task<> Comparisons::perform(WorkList::Lane lane, WorkList::Job job) {
  if (job.work.is_prefix) {
    ImportRun run(link_);
    const auto done = co_await compare_prefix(run, job);
    if (!done)
      run.add_failure(fmt::format("the keys that begin with {:?}", job.work.name), done.error());
    if (done && job.work.name == link_.request.from.prefix && !job.cause.versions)
      compared_ = link_.env.wall_now();
    report_news(run.counts);
    work_.end(job.work, done.has_value(), link_.env.now());
  } else {
    co_await compare_key(std::move(job), false);
  }
  --running_.at(std::to_underlying(lane));
  changed_.notify();
}

// Versions are listed even if the bucket is believed to have none, since settings give no event.
Task<Result<void>> Comparisons::list_and_import(ImportRun& run, WorkList::Job job) {
  if (const auto valid = metadata::names_of_key(job.work.name); !valid) {
    run.add_refusal(metadata::shown(job.work.name), valid.error().in("S3 cannot name this file"));
    co_return Result<void>();
  }
  CO_TRY(versions, co_await link_.remote.list_key(job.work.name, !run.request.latest_only));
  // MinIO serves the keys below another object, such as a/b beside a, but does not list them.
  if (versions.empty() && link_.primary.empty() && !job.work.name.ends_with('/')) {
    CO_TRY(unlisted, co_await link_.remote.find_current(job.work.name, !run.request.latest_only));
    if (unlisted) versions.push_back(*std::move(unlisted));
  }
  RemoteKey key{job.work.name, std::move(versions), std::move(job.cause.versions)};
  if (!run.with_versions && shows_versioning(key)) {
    if (!with_versions_) settings_outdated_.set();
    co_return fail(Code::kUnavailable, "the primary has begun to keep versions");
  }
  co_await import_key(run, std::move(key));
  if (run.counts.failed > 0 && !with_versions_) {
    const auto bucket = co_await link_.objects.bucket(run.request.to);
    if (bucket && (*bucket)->versioning != bucket_->versioning) settings_outdated_.set();
  }
  if (run.counts.unlocked == 0) co_return Result<void>();
  lock_seen_ = std::min(lock_seen_, link_.env.now());
  if (bucket_->has_lock() || settings_read_ <= lock_seen_) {
    if (!bucket_->has_lock()) settings_outdated_.set();
    co_return fail(Code::kUnavailable, "the primary has begun to lock versions");
  }
  run.add_difference("locked versions", "the bucket here has no object lock; enable it");
  co_return Result<void>();
}

Task<> Comparisons::compare_key(WorkList::Job job, bool is_unfinished) {
  ImportRun run(link_);
  prepare(run);
  run.is_unfinished = is_unfinished;
  if (const auto done = co_await list_and_import(run, job); !done)
    run.add_failure(metadata::shown(job.work.name), done.error());
  if (!is_unfinished) report_news(run.counts);
  const bool succeeded = run.counts.failed == 0 || is_unfinished;
  const bool is_refused = !succeeded && run.counts.refusals.size() == run.counts.failed;
  work_.end(job.work, succeeded, link_.env.now(), is_refused ? run.counts.refusals.front() : "");
  changed_.notify();
}

Task<> Comparisons::compare_found(RemoteKey key, WorkCause cause, bool is_unfinished) {
  const bool trusts_listing = link_.request.listings_only || cause.versions.has_value();
  if (trusts_listing && !is_unfinished && (with_versions_ || !shows_versioning(key))) {
    ImportRun run(link_);
    prepare(run);
    if ((co_await is_key_in_place(run, key)).value_or(false)) co_return;
  }
  while (!may_begin()) co_await ready_.wait();
  if (is_unfinished && work_.has({false, key.name})) co_return;
  if (auto job = work_.begin_found(std::move(key.name), cause.since, link_.env.now()))
    co_await compare_key(*std::move(job), is_unfinished);
  changed_.notify();
}

Task<Result<void>> Comparisons::compare_prefix(ImportRun& run, WorkList::Job job) {
  run.with_versions = !run.request.latest_only;
  ListingMerge merge(run, job.work.name, [this, &job](RemoteKey key) {
    return compare_found(std::move(key), job.cause, false);
  });
  http::Query from;
  do {
    CO_TRY(page, co_await link_.remote.list(job.work.name, run.with_versions, from));
    from = page.next;
    CO_TRY_VOID(co_await merge.add_page(std::move(page)));
  } while (!from.empty());
  co_return Result<void>();
}

Task<Result<void>> Comparisons::add_unfinished_files(Instant since) {
  CO_TRY(lines, co_await link_.remote.list_unfinished(link_.request.from.prefix));
  for (s3::NativeLine& line : lines) {
    const bool is_prefix = line.kind != s3::NativeLine::Kind::kKey;
    if (is_prefix && line.key.size() <= link_.request.from.prefix.size())
      work_.add_listing(since, link_.env.now());
    else
      work_.add({is_prefix, std::move(line.key)}, since, link_.env.now());
  }
  co_return Result<void>();
}

Task<> Comparisons::compare_unfinished_files() {
  if (!may_begin()) co_return;
  const std::string& prefix = link_.request.from.prefix;
  const auto lines = co_await link_.remote.list_unfinished(prefix);
  if (!lines) co_return;
  std::vector<std::string> keys;
  for (const s3::NativeLine& line : *lines) {
    if (line.kind == s3::NativeLine::Kind::kKey && line.key.starts_with(prefix))
      keys.push_back(line.key);
    // A file whose name the primary does not know must not cause a listing of the whole bucket.
    if (line.kind == s3::NativeLine::Kind::kTree && line.key.size() > prefix.size())
      work_.add({true, line.key}, kNever, link_.env.now());
  }
  changed_.notify();
  co_await run_concurrently(link_.env, link_.request.at_once, keys.size(),
                            [&](size_t i) { return compare_found({keys[i], {}}, {}, true); });
}

}  // namespace dogfs::nodes
