#include "nodes/gateway/import/import_run.h"

#include <utility>

#include "core/namespace/api/path.h"
#include "nodes/client/events/follow_labels.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kKeptReportLinesMax = 1000;

Task<s3::Result<>> verdict_as_task(s3::Result<> verdict) { co_return verdict; }

}  // namespace

std::string import_source_of(const RemoteOptions& options) {
  return options.endpoint.address.to_string() + '/' + options.bucket;
}

ImportLink::ImportLink(Env& environment, Client& cluster, ImportRequest asked)
    : env(environment),
      client(cluster),
      request(std::move(asked)),
      source(import_source_of(request.from)),
      remote(env, request.from, request.long_reads_max),
      objects(env, client) {}

// A new turn changes the bucket's stamp, so the cluster refuses a change that was admitted before.
s3::Result<> ImportLink::check_turn(const Bucket& bucket) const {
  if (turn == 0 || FollowRole::of(bucket.info.labels).turn == turn) return {};
  return s3::refuse(s3::ErrorCode::kPreconditionFailed,
                    "the bucket was promoted, or another follower has taken it over");
}

ObjectRequest ImportLink::request_here(std::string key, std::string version) const {
  return {
      .bucket_name = request.to,
      .key = std::move(key),
      .version = std::move(version),
      .admit = [this](ObjectRequest& asked) { return verdict_as_task(check_turn(*asked.bucket)); }};
}

ImportRun::ImportRun(ImportLink& stores) : link(stores) {}

// A follower repeats its comparisons, so it chooses by itself which lines are news.
void ImportRun::add_failure(std::string_view subject, const Error& error) {
  const std::string line = error.in(subject).message;
  if (++counts.failed <= kKeptReportLinesMax) counts.failures.push_back(line);
  if (request.report && !follows()) request.report("not copied: " + line);
}

void ImportRun::add_refusal(std::string_view subject, const Error& error) {
  add_failure(subject, error);
  if (follows()) counts.refusals.push_back(error.in(subject).message);
}

s3::ListedObject ImportRun::as_listed(s3::ListedObject version) const {
  if (const auto id = listed_ids.find(version.version); id != listed_ids.end())
    version.version = id->second;
  return version;
}

void ImportRun::add_difference(std::string_view subject, std::string_view reason) {
  const std::string line = fmt::format("{}: {}", subject, reason);
  if (++counts.differing <= kKeptReportLinesMax) counts.differences.push_back(line);
  if (request.report && !follows()) request.report("differs: " + line);
}

Task<Result<void>> ImportRun::reload_bucket() {
  CO_TRY(found, from_s3(co_await objects.bucket(request.to)));
  bucket = std::move(found);
  co_return Result<void>();
}

std::string name_of_version(std::string_view key, std::string_view id) {
  if (id.empty() || id == metadata::kNullVersion) return metadata::shown(key);
  return fmt::format("{} (version {})", metadata::shown(key), metadata::shown(id));
}

}  // namespace dogfs::nodes
