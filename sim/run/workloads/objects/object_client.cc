#include "sim/run/workloads/objects/object_client.h"

#include <utility>

#include "core/env/env.h"
#include "nodes/gateway/auth/users.h"
#include "sim/check/s3/object_paths.h"
#include "sim/run/cluster/keyring.h"
#include "sim/run/cluster/users.h"
#include "sim/run/workloads/error_judge.h"
#include "sim/run/workloads/objects/documents.h"
#include "sim/run/workloads/objects/wire.h"

namespace dogfs::sim {
namespace {

constexpr Duration kObjectPause = 200ms;

// Builds a latency sample, excluding the client's own deliberate pauses.
Sample sample_of(const RequestStep& step, const Result<std::vector<model::Answer>>& answers,
                 Instant began, Instant ended) {
  const model::Verb verb = step.requests.front().verb;
  const bool puts = verb == model::Verb::kPut || verb == model::Verb::kPutPart;
  const bool gets = verb == model::Verb::kGet;
  Sample sample{.client = {},
                .kind = puts   ? "s3_put"
                        : gets ? "s3_get"
                               : "s3_other",
                .began = began + step.pause <= ended ? began + step.pause : began,
                .ended = ended,
                .changes = !is_read(verb)};
  const model::Status status = answers ? answers->front().status : model::Status::kOther;
  if (status == model::Status::kOther)
    sample.end = Sample::End::kRefused;
  else if (status == model::Status::kUnknown)
    sample.end = Sample::End::kUnknown;
  else if (status != model::Status::kDone)
    sample.end = puts || gets ? Sample::End::kDeclined : Sample::End::kAnswered;
  return sample;
}

}  // namespace

BucketRun::BucketRun(size_t number, Random random, const SourceOptions& options)
    : name(fmt::format("{}{:03}", model::kBucketStem, number)), source(random, options) {}

nodes::AccessKey access_key_of(model::Requester who) {
  const trust::ClientCredentials credentials = Keyring::credentials_of(std::string(name_of(who)));
  return {.id = credentials.access_key, .secret = credentials.secret};
}

Task<> set_up_site(Env& env, nodes::Client& client, model::AccountFacts site) {
  constexpr uint64_t kTrashSeconds = 86'400;
  const std::string buckets = std::string(model::kBucketStem) + "???";
  for (const model::Requester who :
       {model::Requester::kAlice, model::Requester::kBob, model::Requester::kCarol}) {
    const model::Policy& policy = site.user_policies[std::to_underlying(who)];
    std::vector<std::string> documents;
    documents.reserve(policy.size());
    for (const model::Statement& statement : policy)
      documents.push_back(policy_document({statement}, buckets, true));
    const std::string name(name_of(who));
    co_await create_user_with_retries(env, client, name, "");
    while (!co_await spread_policies(env, client, name, documents))
      co_await env.sleep(kObjectPause);
  }
  while (site.trash && !co_await client.set_trash(kTrashSeconds)) co_await env.sleep(kObjectPause);
}

Task<bool> create_kms_key(Env& env, nodes::Client& client) {
  for (;; co_await env.sleep(kObjectPause)) {
    const auto made = co_await client.create_key(std::string(model::kKmsKeyName));
    if (made || made.error().is(Code::kExists)) co_return true;
    if (made.error().is(Code::kUnsupported)) co_return false;
  }
}

Task<bool> ObjectClient::perform(BucketRun& bucket, RequestStep step) {
  if (step.delay > 0s) co_await env_.sleep(step.delay);
  const size_t first = bucket.history.size();
  for (const model::Request& request : step.requests)
    bucket.history.push_back({.request = request, .began = clock_.now(), .client = number_});
  const auto answers = co_await ask(bucket, step);
  bucket.samples.emplace_back(number_,
                              sample_of(step, answers, bucket.history[first].began, clock_.now()));
  bool answered = answers.has_value();
  for (size_t i = 0; i < step.requests.size(); ++i) {
    model::Exchange& exchange = bucket.history[first + i];
    if (!answers) {
      exchange.answer.text = describe(exchange.request) + ": " + answers.error().message;
      env_.log().debug("{}: not served: {}", bucket.name, exchange.answer.text);
      exchange.request = {.verb = model::Verb::kHead};  // the oracle ignores an unanswered read
      continue;
    }
    exchange.answer = last_answer_ = (*answers)[i];
    if (!exchange.open()) exchange.ended = clock_.now();
    answered = answered && !exchange.open();
    bucket.source.learn(exchange);
    env_.log().debug("{}: {}", bucket.name, describe(exchange));
  }
  model::Request& request = step.requests.front();
  if (!answered || last_answer_.status != model::Status::kDone) co_return answered;
  // Lists after a lifecycle change, so that the oracle need not guess what the old rules expired.
  if (request.verb == model::Verb::kSetLifecycle)
    request = {.verb = model::Verb::kListVersions};
  else if (request.verb == model::Verb::kOpenAppend)
    request.verb = model::Verb::kAppend;
  else
    co_return true;
  co_return co_await perform(bucket, std::move(step));
}

Task<Result<std::vector<model::Answer>>> ObjectClient::ask(BucketRun& bucket, RequestStep step) {
  using Answers = std::vector<model::Answer>;
  const model::Request request = step.requests.front();
  if (request.via == model::Interface::kNative) {
    CO_TRY(answer, co_await native_.perform(bucket.name, request, step.bytes, &bucket.history));
    co_return Answers(step.requests.size(), answer);
  }
  if (!bucket.epoch)
    bucket.epoch = env_.wall_now().seconds() - to_ms(clock_.now().time_since_epoch()) / 1000;
  const WireContext context{bucket.name, *bucket.epoch};
  const bool rest = request.via == model::Interface::kRest;
  std::optional<nodes::AccessKey> key;
  if (request.who != model::Requester::kAnonymous) key = access_key_of(request.who);
  nodes::S3Request sent =
      rest ? to_rest(context, request, step.bytes) : to_s3(context, step.requests, step.bytes);
  const Instant began = clock_.now();
  const auto answer = co_await gateway_.ask(std::move(sent), key, step.pause);
  // The request needs its connection, which has been idle since the last answer.
  const Instant needed_from = answer ? began : answered_.value_or(began);
  answered_ = answer ? std::optional(clock_.now()) : std::nullopt;
  // A gateway may give up on a client that stops in the middle of a request.
  if (const auto failure = answer ? failure_behind(*answer) : answer.error();
      failure && errors_ != nullptr)
    errors_->judge(describe(request), needed_from, *failure,
                   step.pause > 0s ? kOutageCodes : ExpectedCodes(), kThroughGateway);
  if (!answer && answer.error().is(Code::kUnavailable)) co_return fail(answer.error());
  if (!answer) co_return Answers(step.requests.size(), {.text = answer.error().message});
  // The model identifies an object by its ETag, which a range before an unknown end lacks.
  if (answer->good() && answer->headers.get("content-range").ends_with("/*"))
    co_return fail(Code::kUnavailable, "the end of the object is unknown");
  co_return rest ? Answers(1, from_rest(request, *answer))
                 : from_s3(context, step.requests, *answer);
}

Task<model::Answer> ObjectClient::insist(BucketRun& bucket, model::Request read) {
  const RequestStep step{.requests = {std::move(read)}};
  while (!co_await perform(bucket, step)) co_await env_.sleep(kObjectPause);
  co_return last_answer_;
}

Task<> ObjectClient::audit(BucketRun& bucket, bool overdue) {
  using model::Verb;
  const model::Answer versions =
      co_await insist(bucket, {.verb = Verb::kListVersions, .overdue = overdue});
  for (const model::ListingItem& item : versions.items) {
    if (item.marker) continue;
    for (const model::Sse key :
         {model::Sse::kNone, model::Sse::kCustomerA, model::Sse::kCustomerB}) {
      const model::Answer read = co_await insist(
          bucket, {.verb = Verb::kGetLock, .key = item.key, .id = item.id, .sse = key});
      if (read.status != model::Status::kInvalid) break;
    }
    if (item.latest) co_await insist(bucket, {.verb = Verb::kGetTag, .key = item.key});
  }
  const model::Answer uploads = co_await insist(bucket, {.verb = Verb::kListUploads});
  for (const model::ListingItem& item : uploads.items)
    co_await insist(bucket, {.verb = Verb::kListParts, .key = item.key, .id = item.id});
  co_await insist(bucket, {.verb = Verb::kList, .delimiter = "/"});
  const RequestStep trash{
      .requests = {{.verb = Verb::kListTrash, .via = model::Interface::kNative}}};
  co_await perform(bucket, trash);
}

}  // namespace dogfs::sim
