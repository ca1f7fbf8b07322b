// The gateway against the model of S3 (sim/check/s3), one request at a time.

#include <cstdlib>
#include <set>
#include <sstream>

#include <rapidcheck.h>

#include "core/env/nursery.h"

#include "tests/nodes/gateway/model_fixture.h"

#include "tests/doctest.h"

namespace dogfs::nodes::testing {
namespace {

using sim::model::Exchange;
using sim::model::Verb;

// Each number is the seed of one request, so a shorter list keeps most of the other requests.
Task<> send_each(Env& env, sim::ObjectClient& objects, ModelFixture& stage,
                 std::vector<uint64_t> seeds) {
  sim::BucketRun& bucket = stage.bucket;
  for (const uint64_t seed : seeds) {
    co_await objects.perform(bucket, bucket.source.next(Random(seed), stage.cluster.world.now()));
    if (bucket.source.has_lifecycle()) co_await env.sleep(200ms);
  }
  if (bucket.source.has_lifecycle()) co_await env.sleep(20s);
  co_await objects.audit(bucket, true);
}

// Runs one request per seed. Describes the gateway's deviation from the model, or returns "".
std::string fault_in_sequence(uint64_t seed, const std::vector<uint64_t>& seeds) {
  ModelFixture stage(seed, true);
  if (!stage.run([&](Env& env, sim::ObjectClient& objects) {
        return send_each(env, objects, stage, seeds);
      }))
    return "it hangs behind " + describe(stage.bucket.history.back());
  const auto open = std::ranges::find_if(stage.bucket.history, &Exchange::open);
  if (open != stage.bucket.history.end()) return "no answer without a fault: " + describe(*open);
  return stage.disagreement();
}

// Repeats a request, and kills the gateway at its first metadata call, its second, and so on, until
// the request is answered. After each kill the bucket is read.
Task<> cut_everywhere(Env& env, sim::ObjectClient& objects, ModelFixture& stage,
                      sim::RequestStep step, std::set<Verb>& cut) {
  for (int call = 1;; ++call) {
    int left = call;
    stage.cluster.metadata.on_call = [&] {
      if (--left == 0) stage.cluster.world.after(0s, [&stage] { stage.gateway.crash(); });
    };
    const size_t first = stage.bucket.history.size();
    co_await objects.perform(stage.bucket, step);
    stage.cluster.metadata.on_call = [] {};
    if (left > 0) co_return;
    cut.insert(step.requests.front().verb);
    co_await env.sleep(100ms);
    for (size_t i = first; i < stage.bucket.history.size(); ++i)
      stage.bucket.history[i].ended = stage.cluster.world.now();
    stage.cluster.world.after(0s, [&stage] { stage.gateway.boot(); });
    co_await objects.audit(stage.bucket, false);
  }
}

// Interrupts the kinds of requests that were never interrupted, and if `thorough` many others; the
// rest only fill the bucket.
Task<> cut_each_kind(Env& env, sim::ObjectClient& objects, ModelFixture& stage, Random random,
                     bool thorough, std::set<Verb>& cut) {
  std::multiset<Verb> seen;
  for (int i = 0; i < 100; ++i) {
    if (i == 80) stage.bucket.source.begin_teardown();
    sim::RequestStep step =
        stage.bucket.source.next(Random(random.next()), stage.cluster.world.now());
    step.pause = {};
    const sim::model::Request request = step.requests.front();
    const bool cuts = !is_read(request.verb) && request.via != sim::model::Interface::kNative &&
                      (thorough ? seen.count(request.verb) < 2 || random.chance(1, 4)
                                : !cut.contains(request.verb));
    seen.insert(request.verb);
    if (cuts)
      co_await cut_everywhere(env, objects, stage, step, cut);
    else
      co_await objects.perform(stage.bucket, step);
  }
}

Task<> cut_completions(Env& env, sim::ObjectClient& objects, ModelFixture& stage, Random random,
                       std::set<Verb>& cut) {
  for (int i = 0; i < 100; ++i) {
    sim::RequestStep step =
        stage.bucket.source.next(Random(random.next()), stage.cluster.world.now());
    step.pause = {};
    // Interrupted writes may leave two null versions (core/namespace/rules/objects/README.md).
    if (step.requests.front().versioning == sim::model::Versioning::kSuspended) continue;
    if (step.requests.front().verb == Verb::kComplete)
      co_await cut_everywhere(env, objects, stage, step, cut);
    else
      co_await objects.perform(stage.bucket, step);
  }
}

sim::RequestStep step_of(sim::model::Request request, Duration delay = {}) {
  return {.requests = {std::move(request)}, .delay = delay};
}

Task<> perform(sim::ObjectClient& objects, ModelFixture& stage, sim::RequestStep step) {
  CHECK(co_await objects.perform(stage.bucket, std::move(step)));
}

// Races a restore of the null version against a delete that replaces it, at increasing delays.
Task<> delete_during_restores(Env& env, sim::ObjectClient& objects, ModelFixture& stage) {
  using sim::model::Interface;
  co_await perform(objects, stage, step_of({.verb = Verb::kCreateBucket}));
  for (const auto versioning :
       {sim::model::Versioning::kEnabled, sim::model::Versioning::kSuspended})
    co_await perform(objects, stage,
                     step_of({.verb = Verb::kSetVersioning, .versioning = versioning}));
  for (Duration delay{}; delay < 2ms; delay += 50us) {
    co_await perform(objects, stage,
                     step_of({.verb = Verb::kPut,
                              .key = "a",
                              .content = sim::content_of(""),
                              .etag = "d41d8cd98f00b204e9800998ecf8427e"}));
    co_await nursery(env, [&](Nursery& children) {
      children.spawn(perform(objects, stage,
                             step_of({.verb = Verb::kCopy,
                                      .via = Interface::kRest,
                                      .key = "a",
                                      .source = "a",
                                      .source_id = "null"})));
      children.spawn(
          perform(objects, stage,
                  step_of({.verb = Verb::kDelete, .via = Interface::kNative, .key = "a"}, delay)));
      return children.join();
    });
  }
}

Task<> delete_deep_key(sim::ObjectClient& objects, ModelFixture& stage) {
  constexpr int kDepth = 300;
  std::string deep;
  for (int i = 0; i < kDepth; ++i) deep += "a/";
  const std::string kept = deep.substr(0, 20);
  deep += 'b';
  co_await perform(objects, stage, step_of({.verb = Verb::kCreateBucket}));
  for (const std::string& key : {deep, kept})
    co_await perform(objects, stage,
                     step_of({.verb = Verb::kPut,
                              .key = key,
                              .content = sim::content_of(""),
                              .etag = "d41d8cd98f00b204e9800998ecf8427e"}));
  const auto took = [&history = stage.bucket.history] {
    return history.back().ended - history.back().began;
  };
  const sim::RequestStep look = step_of({.via = sim::model::Interface::kNative, .key = kept + 'a'});
  co_await perform(objects, stage, look);
  const Duration round_trip = took();
  co_await perform(objects, stage, step_of({.verb = Verb::kDelete, .key = deep, .id = "null"}));
  CHECK(took() / round_trip < kDepth / 2);
  co_await perform(objects, stage, look);
  CHECK(stage.bucket.history.back().answer.text.contains("there is no"));
  co_await objects.audit(stage.bucket, false);
}

}  // namespace

TEST_CASE("before the upgrade, the directories of a deleted key share their round trips") {
  ModelFixture stage(1, false, metadata::kObjectRowsVersion - 1);
  stage.cluster.world.fabric().set_options({.latency_min = 10ms, .latency_max = 11ms});
  REQUIRE(
      stage.run([&](Env&, sim::ObjectClient& objects) { return delete_deep_key(objects, stage); }));
  CHECK(stage.disagreement() == "");
}

TEST_CASE("a version that is deleted during its restore is missing, not invalid") {
  ModelFixture stage(1, false);
  REQUIRE(stage.run([&](Env& env, sim::ObjectClient& objects) {
    return delete_during_restores(env, objects, stage);
  }));
  CHECK(stage.disagreement() == "");
}

TEST_CASE("without faults every answer of S3, REST and native commands is the model's") {
  const auto property = [] {
    const auto number = rc::gen::noShrink(rc::gen::resize(100, rc::gen::arbitrary<uint64_t>()));
    const uint64_t seed = *number;
    const auto seeds = *rc::gen::scale(2, rc::gen::container<std::vector<uint64_t>>(number));
    const std::string fault = fault_in_sequence(seed, seeds);
    if (!fault.empty()) RC_FAIL(fault);
  };
  // Fixes RapidCheck's seed, so that runs repeat, unless RC_PARAMS is set.
  rc::detail::TestParams params = rc::detail::configuration().testParams;
  if (std::getenv("RC_PARAMS") == nullptr) params.seed = 1;
  const auto result = rc::detail::checkTestable(property, rc::detail::TestMetadata(), params);
  std::ostringstream text;
  rc::detail::printResultMessage(result, text);
  CHECK_MESSAGE(result.is<rc::detail::SuccessResult>(), text.str());
}

TEST_CASE("a gateway that dies at any metadata call leaves the state before or after the request") {
  // All changes that a gateway makes; quotas are set natively. The fixture has no master key, so
  // only the simulator's runs interrupt the setting of encryption.
  constexpr size_t kKinds =
      std::to_underlying(Verb::kMove) - std::to_underlying(Verb::kCreateBucket) - 1;
  constexpr uint64_t kThoroughSeeds = 16;
  std::set<Verb> cut;
  for (uint64_t seed = 1; seed <= kThoroughSeeds || cut.size() < kKinds; ++seed) {
    REQUIRE(seed <= 200);
    CAPTURE(seed);
    ModelFixture stage(seed, seed % 4 == 0);
    REQUIRE(stage.run([&](Env& env, sim::ObjectClient& objects) {
      return cut_each_kind(env, objects, stage, Random(seed), seed <= kThoroughSeeds, cut);
    }));
    CHECK(stage.disagreement() == "");
  }
}

TEST_CASE("before the upgrade, too, a completion that is cut leaves the upload or the object") {
  std::set<Verb> cut;
  for (uint64_t seed = 1; seed <= 16; ++seed) {
    CAPTURE(seed);
    ModelFixture stage(seed, false, metadata::kObjectRowsVersion - 1);
    REQUIRE(stage.run([&](Env& env, sim::ObjectClient& objects) {
      return cut_completions(env, objects, stage, Random(seed), cut);
    }));
    CHECK(stage.disagreement() == "");
  }
  CHECK(cut.contains(Verb::kComplete));
}

}  // namespace dogfs::nodes::testing
