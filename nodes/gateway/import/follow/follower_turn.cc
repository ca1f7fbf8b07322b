#include "nodes/gateway/import/follow/follower_turn.h"

#include <algorithm>
#include <utility>

#include "core/base/backoff.h"
#include "core/rpc/waits.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/gateway/import/follow/standby_role.h"
#include "nodes/gateway/import/removed_buckets.h"
#include "nodes/gateway/import/settings_import.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kFollowerReportEvery = 500ms;
static_assert(kFollowerReportEvery + waits::kAnswer < waits::kGatewaySilence);
constexpr Duration kSettingsRetriedAfter = 3s;
constexpr Duration kCheckLooksEvery = 100ms;
constexpr size_t kWaitingWorkMax = 10'000;
// A growing file is copied whole each time, so its comparisons get this share of the time at most.
constexpr int kUnfinishedTimeShare = 10;

// A cursor that was stored with other options has passed changes which these options copy.
std::string follow_mode_of(const ImportRequest& request) {
  return fmt::format("{:d}{:d}{:d}", request.removes, request.copies_markers, request.latest_only);
}

Instant stored_completion(Env& env, const FollowProgress& progress, const ImportRequest& request) {
  if (!progress.complete || progress.mode != follow_mode_of(request)) return kBeforeAllChanges;
  const Duration age(env.wall_now().nanoseconds - progress.complete->nanoseconds);
  return env.now() - std::max(age, Duration());
}

}  // namespace

FollowerTurn::FollowerTurn(ImportLink& link, const FollowRequest& request, Start start)
    : env_(link.env),
      link_(link),
      request_(request),
      identity_(std::move(start.identity)),
      role_(std::move(start.role)),
      stored_(std::move(start.progress)),
      work_(link.request.from.prefix, stored_completion(env_, stored_, link.request)) {
  link_.primary = role_.lineage.empty() ? "" : role_.lineage[0];
  if (stored_.mode != follow_mode_of(link.request)) return;
  work_.advance(stored_.cursor, {});
  for (const std::string& key : stored_.keys) work_.add({false, key}, work_.through(), env_.now());
  for (const std::string& prefix : stored_.prefixes)
    work_.add({true, prefix}, work_.through(), env_.now());
  comparisons_.compared() = stored_.compared;
}

Task<Result<TurnEnd>> FollowerTurn::run() {
  co_await nursery(env_, [this](Nursery& children) { return run_loops(children); });
  co_return outcome_;
}

Task<> FollowerTurn::run_loops(Nursery& children) {
  children.spawn(follow_events());
  children.spawn(comparisons_.run());
  children.spawn(watch_settings());
  children.spawn(watch_unfinished_files());
  children.spawn(store_progress());
  children.spawn(report_to_leader());
  children.spawn(answer_checks(CheckScope::kBucket));
  children.spawn(answer_checks(CheckScope::kStore));
  co_await ended_.wait();
}

void FollowerTurn::end(Result<TurnEnd> outcome) {
  if (!ended_.is_set()) outcome_ = std::move(outcome);
  ended_.set();
}

void FollowerTurn::tell(const std::string& line) const {
  if (link_.request.report) link_.request.report(line);
}

void FollowerTurn::compare_all(std::string_view reason, Instant since) {
  if (!work_.has(all_keys())) tell(fmt::format("comparing all keys, {}", reason));
  work_.add(all_keys(), since, env_.now());
  comparisons_.changed().notify();
}

// --- The primary ---

Task<> FollowerTurn::follow_events() {
  for (Backoff pauses(200ms, 3s); !ended_.is_set();) {
    const auto read = co_await read_one_stream();
    if (read) continue;
    co_await env_.sleep(0s);  // a cancellation also ends the stream, and is no outage to report
    if (comparisons_.is_connected()) pauses.reset();
    comparisons_.set_connected(false);
    const std::string reported = std::exchange(outage_, read.error().message);
    if (reported != outage_ && !ended_.is_set()) tell("waiting for the primary: " + outage_);
    co_await env_.sleep(with_jitter(pauses.next(), env_.random()));
  }
}

Task<Result<PrimaryFacts>> FollowerTurn::check_primary_again() {
  auto facts = co_await check_primary(link_, identity_, role_);
  if (!facts && facts.error().is(Code::kExists)) end(fail(facts.error()));
  if (!facts || !facts->has_bucket || facts->lineage == role_.lineage) co_return facts;
  // Without `removes` another cluster is accepted, but stays unknown to a later follower with it.
  if (!role_.lineage.empty() && (facts->lineage.empty() || facts->lineage[0] != role_.lineage[0]))
    co_return facts;
  FollowRole role = role_;
  role.lineage = facts->lineage;
  CO_TRY_VOID(co_await store_label(std::string(kFollowRoleLabel), role.text()));
  role_ = std::move(role);
  link_.primary = role_.lineage[0];
  co_return facts;
}

// Returns without an error if the stream is only to be renewed.
Task<Result<void>> FollowerTurn::read_one_stream() {
  const Instant begun = env_.now();
  CO_TRY(facts, co_await check_primary_again());
  // Another cluster at the primary's address is an outage, and no removal.
  const bool is_same_cluster =
      role_.lineage.empty() || (!facts.lineage.empty() && facts.lineage[0] == role_.lineage[0]);
  if (facts.has_bucket)
    seen_gone_ = kBeforeAllChanges;
  else if (request_.removes_bucket && link_.request.removes)
    CO_TRY_VOID(co_await remove_bucket());
  else if (is_same_cluster)
    seen_gone_ = begun;
  if (!facts.has_bucket) co_return fail(missing_primary_bucket(link_));
  // After a mere interruption the keys are more urgent than the settings, which have their timer.
  if (!comparisons_.has_settings()) CO_TRY_VOID(co_await compare_settings(std::move(facts)));
  EventStream stream(env_, link_.remote);
  CO_TRY_VOID(co_await stream.open(link_.request.from.prefix, work_.cursor()));
  is_native_ = stream.is_native();
  for (bool is_first = true; !stream.has_drifted();) {
    // MinIO drops the events of a slow reader without a word.
    while (is_native_ && !is_first && work_.size() - work_.failing() >= kWaitingWorkMax)
      co_await comparisons_.changed().wait();
    CO_TRY(lines, co_await stream.read());
    if (lines.empty()) continue;
    if (std::exchange(is_first, false)) {
      if (!comparisons_.is_connected()) tell("following " + link_.source);
      if (work_.through() == kBeforeAllChanges && !stream.is_resumed())
        compare_all("for a first copy", kBeforeAllChanges);
      else if (!stream.is_resumed())
        compare_all("since the primary does not repeat its events", work_.through());
      outage_.clear();
      comparisons_.set_connected(true);
    }
    for (StreamLine& line : lines) take_line(std::move(line));
    comparisons_.changed().notify();
  }
  co_return Result<void>();
}

void FollowerTurn::take_line(StreamLine line) {
  using enum s3::NativeLine::Kind;
  const bool is_flooded = !is_native_ && work_.size() - work_.failing() >= kWaitingWorkMax;
  if (line.kind == kGap || (is_flooded && line.kind != kHeartbeat))
    compare_all("since events are missing", work_.through());
  else if (line.kind != kHeartbeat)
    work_.add_event({line.kind == kTree, std::move(line.key)}, std::move(line.version), env_.now());
  has_new_events_ = has_new_events_ || line.kind != kHeartbeat;
  work_.advance(std::move(line.cursor), line.sent_through);
}

Task<Result<void>> FollowerTurn::remove_bucket() {
  CO_TRY(counts, co_await import_unlisted_bucket(link_));
  if (counts.failed > 0) co_return fail(Code::kUnavailable, "{}", counts.failures.front());
  comparisons_.report_news(counts);
  end(TurnEnd::kBucketRemoved);
  co_return Result<void>();
}

// Lifecycle rules and a default retention wait for the first comparison, as in a single import.
Task<Result<ImportCounts>> FollowerTurn::compare_settings(PrimaryFacts facts) {
  const Instant begun = env_.now();
  ImportRun run(link_);
  run.with_versions = !facts.versioning.empty();
  run.is_way_back = facts.lineage.size() > 1 && facts.lineage[1] == as_former_primary(identity_);
  SettingsImport settings(run);
  CO_TRY_VOID(co_await settings.before_objects(std::move(facts.versioning)));
  if (run.counts.failed > 0) co_return fail(Code::kUnavailable, "{}", run.counts.failures.front());
  if (has_compared_all()) CO_TRY_VOID(co_await settings.after_objects());
  comparisons_.take_settings(run, begun);
  comparisons_.report_news(run.counts);
  co_return std::move(run.counts);
}

Task<Result<ImportCounts>> FollowerTurn::compare_settings_again() {
  CO_TRY(facts, co_await check_primary_again());
  if (!facts.has_bucket) co_return fail(missing_primary_bucket(link_));
  co_return co_await compare_settings(std::move(facts));
}

Task<> FollowerTurn::watch_settings() {
  bool had_compared = has_compared_all();
  for (Instant due = env_.now() + request_.times.settings;;) {
    const bool is_outdated = co_await comparisons_.settings_outdated().wait_for(1s);
    const bool has_compared = has_compared_all();
    const Duration age(env_.wall_now().nanoseconds - comparisons_.compared().nanoseconds);
    if (has_compared && age >= request_.times.all_keys && !work_.has(all_keys()))
      compare_all("as every week", kNever);
    const Instant begun = env_.now();
    const bool is_wanted = settings_compared_ < settings_wanted_;
    if (!is_outdated && !is_wanted && begun < due && has_compared == had_compared) continue;
    if (!comparisons_.is_connected()) {
      co_await env_.sleep(1s);
    } else if (const auto done = co_await compare_settings_again(); !done) {
      ImportRun failed(link_);
      failed.add_failure("the bucket's settings", done.error());
      comparisons_.report_news(failed.counts);
      co_await env_.sleep(kSettingsRetriedAfter);
    } else {
      due = env_.now() + request_.times.settings;
      had_compared = has_compared;
      refused_settings_ = done->refusals;
      if (done->failed == 0) settings_compared_ = begun;
    }
  }
}

// The pause grows in steps, since a single long comparison may only have met an outage.
Task<> FollowerTurn::watch_unfinished_files() {
  const Duration least = request_.times.unfinished_files;
  for (Duration pause = least;;) {
    co_await env_.sleep(pause);
    const Instant begun = env_.now();
    if (is_native_) co_await comparisons_.compare_unfinished_files();
    pause = std::clamp(kUnfinishedTimeShare * (env_.now() - begun), least, 2 * pause);
  }
}

// --- The standby ---

Task<Result<void>> FollowerTurn::store_label(std::string name, std::string text) {
  ObjectRequest request = link_.request_here();
  LabelChanges changes;
  changes.labels.push_back({metadata::LabelKind::kXattr, std::move(name), std::move(text)});
  co_return from_s3(co_await link_.objects.change_bucket(request, [&] { return changes; }));
}

// The time of completion rises by itself, so it is stored only along with news.
Task<> FollowerTurn::store_progress() {
  for (WallTime compared = comparisons_.compared();;) {
    // The end of a comparison of all keys is stored at once, since a restart would repeat it.
    for (const Instant due = env_.now() + request_.times.store_progress;
         env_.now() < due && compared == comparisons_.compared();)
      co_await comparisons_.changed().wait_until(due);
    compared = comparisons_.compared();
    const auto bucket = co_await link_.objects.bucket(link_.request.to);
    if (bucket ? !link_.check_turn(**bucket) : bucket.error().code == s3::ErrorCode::kNoSuchBucket)
      end(TurnEnd::kDisplaced);
    FollowProgress progress{.mode = follow_mode_of(link_.request),
                            .compared = comparisons_.compared(),
                            .complete = stored_.complete};
    work_.describe_progress(progress);
    const Instant complete = work_.complete();
    const bool is_complete = complete != kBeforeAllChanges;
    if (progress == stored_ && !has_new_events_ && is_complete == stored_.complete.has_value())
      continue;
    progress.complete.reset();
    if (is_complete)
      progress.complete = {env_.wall_now().nanoseconds - (env_.now() - complete).count()};
    has_new_events_ = false;
    if (co_await store_label(std::string(kFollowProgressLabel), progress.text()))
      stored_ = std::move(progress);
    else
      has_new_events_ = true;
  }
}

metadata::FollowerReport FollowerTurn::make_report() const {
  std::string failure = outage_;
  if (failure.empty() && work_.failing() > 0) failure = comparisons_.last_failure();
  failure.resize(std::min(failure.size(), metadata::kFollowerFailureBytesMax));
  return {.bucket = link_.request.to,
          .turn = role_.turn,
          .is_comparing = work_.has(all_keys()) || work_.through() == kBeforeAllChanges,
          .is_cut_off = !outage_.empty(),
          .waiting = work_.size(),
          .failing = work_.failing() + (seen_gone_ != kBeforeAllChanges ? 1 : 0),
          .failure = std::move(failure)};
}

// The leader's clock showed `board.clock` before `heard`, so ages that count from there are never
// too small.
Task<> FollowerTurn::report_to_leader() {
  Session session = link_.client.put_parts().session.with_limit(waits::kAnswer);
  metadata::FollowerListing board;
  for (Instant heard = env_.now();;) {
    metadata::FollowerReport report = make_report();
    report.clock = board.clock;
    if (const Instant complete = std::max(work_.complete(), seen_gone_);
        complete != kBeforeAllChanges)
      report.complete_age = std::max(heard - complete, Duration()).count();
    auto answer = co_await session.query_for<metadata::FollowerListing>(metadata::FollowersQuery{
        {link_.request.to, std::string(kCheckRequestRow)}, std::move(report), board.term});
    const bool has_new_leader = answer && answer->value.term != board.term;
    if (answer) {
      board = std::move(answer->value);
      heard = env_.now();
      ticket_ = pending_check(board);
      heard_leader_.notify();
    }
    if (!has_new_leader) co_await env_.sleep(kFollowerReportEvery);
  }
}

// --- The final check ---

Task<> FollowerTurn::answer_checks(CheckScope scope) {
  Session session = link_.client.put_parts().session.with_limit(waits::kAnswer);
  for (CheckTicket answered;;) {
    while (ticket_.clock == 0 || ticket_ == answered) co_await heard_leader_.wait();
    answered = ticket_;
    CheckFindings findings;
    if (scope == CheckScope::kBucket)
      findings = co_await check_bucket(env_.now());
    else if (request_.check_store)
      findings = co_await request_.check_store(env_.now());
    const metadata::FollowersQuery answer =
        check_answer(link_.request.to, scope, answered, findings);
    while (!co_await session.query_for<metadata::FollowerListing>(answer))
      co_await env_.sleep(kFollowerReportEvery);
  }
}

// MinIO gives no events for some changes, such as the deletion of a prefix. The settings come last,
// since some of them wait for the first copy.
Task<CheckFindings> FollowerTurn::check_bucket(Instant asked) {
  const auto is_gone = [&] { return seen_gone_ >= asked; };
  while (!is_gone() && !comparisons_.is_connected()) co_await env_.sleep(kCheckLooksEvery);
  if (!is_native_) work_.add_listing(asked, env_.now());
  while (!is_gone() && is_native_ && !co_await comparisons_.add_unfinished_files(asked))
    co_await env_.sleep(kSettingsRetriedAfter);
  work_.retry_refused(asked, env_.now());
  work_.retry_now(env_.now());
  comparisons_.changed().notify();
  while (!is_gone() && work_.complete() <= asked) co_await env_.sleep(kCheckLooksEvery);
  settings_wanted_ = env_.now();
  comparisons_.settings_outdated().notify();
  while (!is_gone() && settings_compared_ < settings_wanted_) co_await env_.sleep(kCheckLooksEvery);
  CheckFindings findings;
  if (is_gone()) {
    findings.add(missing_primary_bucket(link_).message);
    co_return findings;
  }
  for (const std::string& line : refused_settings_) findings.add(line);
  for (const std::string_view line : work_.refusals()) findings.add(line);
  co_return findings;
}

}  // namespace dogfs::nodes
