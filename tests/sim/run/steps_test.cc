// Steps in scenarios: their outcomes, their refusals, and that no step changes the past.
#include "sim/run/scenario/steps.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/random.h"
#include "sim/run/runner/run.h"
#include "sim/run/scenario/fault_words.h"
#include "sim/run/scenario/format/scenario_json.h"
#include "sim/shrink/cause.h"
#include "sim/shrink/shrinker.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

Result<Scenario> game_of_steps(const std::string& steps) {
  return parse_scenario(R"({"name": "a game", "until": "6s", "steps": [)" + steps + R"(],
    "cluster": {"metadata": 3, "chunk": 4, "policy": "rs-2-1", "operation_limit": "2s"}})",
                        "game");
}

// Only chunk-1 loses data, and the policy of the random games survives that.
ScenarioStep random_game_step(Random& random, Duration at) {
  const auto any = [&random](const std::vector<std::string>& words) {
    return words[random.below(words.size())];
  };
  ScenarioStep step{.at = at, .kind = static_cast<StepKind>(random.below(std::size(kStepKeys)))};
  if (random.chance(2, 5)) step.kind = random.chance(1, 2) ? StepKind::kFault : StepKind::kPut;
  const std::string node =
      any({"metadata:leader", "metadata:any", "chunk:any", "shard-1:/a", "meta-1,client-2"});
  if (step.kind == StepKind::kFault) {
    const FaultWord& word = kFaultWords[random.below(std::size(kFaultWords))];
    const bool destroys = word.kind == FaultKind::kLostDisk || word.kind == FaultKind::kBitRot;
    step.fault = {.kind = word.kind,
                  .victim = destroys ? "chunk-1" : node,
                  .direction = word.direction,
                  .amount = word.amount};
    if (random.chance(2, 3)) step.fault.duration = 700ms;
  } else if (step.kind == StepKind::kHeal) {
    step.nodes = any({"all", node});
  } else if (step.kind == StepKind::kAdmin) {
    step.target = any({"split", "drain", "undrain", "transfer"});
    if (step.target != "split") step.nodes = step.target == "transfer" ? "meta-2" : "chunk-2";
  } else if (step.kind == StepKind::kWait) {
    step.target = any({"answers", "repair"});
    step.within = 300ms;
  } else {
    step.target = step.kind == StepKind::kMkdir ? "/d" : any({"/a", "/a", "/b", "/d/a"});
    step.client = any({"client-1", "client-2"});
  }
  if (step.kind == StepKind::kAppend) {
    step.target = "/appended/log";
    step.size = random.between(24, 4'000);
  }
  if (step.kind == StepKind::kPut) step.size = random.below(40'000);
  if (step.kind == StepKind::kRename || step.kind == StepKind::kCopy) step.to = any({"/b", "/d/a"});
  if (step.kind == StepKind::kSnapshot) step.target = "/";
  if (step.kind == StepKind::kSnapshot || (step.kind == StepKind::kGet && random.chance(1, 3)))
    step.snapshot = "s";
  return step;
}

TEST_CASE("in random games no step changes the past, and the saved game repeats the run") {
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    Random random(seed);
    Scenario empty = game_of_steps("").value();
    empty.cluster.chunk = 5;
    empty.cluster.policy = "rs-2-2";
    LiveRun played(empty, seed, {});
    // Each hash is taken before any later step exists.
    std::vector<std::pair<Duration, uint64_t>> hashes;
    for (Duration at = 2s; at < 6s; at += 50ms * random.between(1, 8)) {
      REQUIRE(played.advance(at - 1ns));
      hashes.emplace_back(played.now(), played.trace_hash());
      for (uint64_t steps = random.between(1, 3); steps > 0; --steps) {
        REQUIRE(played.advance(at));
        REQUIRE(played.add(random_game_step(random, at)));
      }
    }
    CHECK_FALSE(played.add(random_game_step(random, 2s)));
    const std::string saved = format_scenario(played.scenario());
    INFO(seed, saved);
    Scenario loaded = parse_scenario(saved, "saved").value();
    const RunResult result = played.finish();
    CHECK(run_scenario(loaded, seed, {}).trace_hash == result.trace_hash);
    // A wait may time out; nothing else may go wrong.
    for (const Violation& violation : result.violations)
      CHECK_MESSAGE(violation.text.starts_with("wait "), describe(violation));
    loaded.faults_until = loaded.until = 300s;
    LiveRun longer(loaded, seed, {});
    for (const auto& [time, hash] : hashes) {
      REQUIRE(longer.advance(time));
      REQUIRE(longer.trace_hash() == hash);
    }
  }
}

TEST_CASE("each kind of missed expectation fails the run, and names its step") {
  const std::pair<std::string, std::string_view> cases[] = {
      {R"("get": "/b", "expect": "ok")", "get /b: expected ok, found not_found"},
      {R"("get": "/a", "expect": "fails")", "get /a: expected fails, found ok"},
      {R"("get": "/a", "text": "cat")", "get /a: expected other bytes"},
      {R"("get": "/a", "within": "1us")", "get /a: expected an answer within 1us"},
      {R"("kill": "shard-0:/a", "expect": "ok")", "kill shard-0:/a: expected ok, found not_found"},
      {R"("get": "/a", "expect": "ok"}, {"at": "3s", "kill": "client-1")",
       "get /a: expected ok, found no answer"}};
  for (const auto& [step, complaint] : cases) {
    const auto game =
        game_of_steps(R"({"at": "2s", "put": "/a", "text": "dog"}, {"at": "3s", )" + step + "}");
    const RunResult result = run_scenario(game.value(), 1, {});
    REQUIRE_MESSAGE(result.violations.size() == 1, step);
    CHECK_MESSAGE(result.violations[0].text.starts_with(complaint), result.violations[0].text);
  }
}

TEST_CASE("a step that fails without an expectation is noted") {
  const Scenario game = game_of_steps(R"({"at": "2s", "get": "/b"})").value();
  const RunResult result = run_scenario(game, 1, {.service_table = true});
  CHECK(result.ok());
  CHECK(result.service.misses.contains("step 1, get /b, ended with not_found"));
}

TEST_CASE("a step that makes no sense is refused, with its place") {
  const std::pair<std::string, std::string_view> cases[] = {
      {R"("putt": "/a")", R"(did you mean "put")"},
      {R"("start": "meta-1")", R"(did you mean "heal")"},
      {R"("put": "/a")", "one of size, text and base64"},
      {R"("put": "/a", "size": "1GiB")", "256MiB"},
      {R"("put": "/a", "base64": "?")", "base64 with"},
      {R"("get": "/a", "kill": "leader")", "get and kill"},
      {R"("get": "/a", "for": "1s")", "beside get"},
      {R"("get": "/a/../b")", "a path like"},
      {R"("get": "/d0/a")", "another name"},
      {R"("get": "/a", "client": "client-3")", "client-1, client-2"},
      {R"("rename": "/a")", ".to"},
      {R"("admin": "drain")", "node"},
      {R"("spoil": "/a")", "shard-0:/dog.jpg"},
      {R"("heal": "chunk-9")", "chunk-1 to chunk-4"},
      {R"("get": "/a"}, {"at": "1s", "get": "/a")", "order"}};
  for (const auto& [step, complaint] : cases) {
    const auto game = game_of_steps(R"({"at": "2s", )" + step + "}");
    REQUIRE_MESSAGE(!game, step);
    const std::string& said = game.error().message;
    CHECK_MESSAGE((said.contains("$.steps[") && said.contains(complaint)), said);
  }
}

// Tries each candidate only with the seed that failed.
class SameSeedRunner final : public CandidateRunner {
 public:
  std::optional<Verdict> first_failing(const std::vector<Reproducer>& capsules,
                                       const FailingRun& best) override {
    for (size_t i = 0; i < capsules.size(); ++i) {
      if (capsules[i].seed != best.capsule.seed) continue;
      const RunResult result = run_scenario(capsules[i].scenario, capsules[i].seed, {});
      if (const auto same = find_same_promise(best.violation, result.violations))
        return Verdict{i, {capsules[i], result, *same}};
    }
    return std::nullopt;
  }
  bool is_tired() const override { return false; }
};

TEST_CASE("a game shrinks to the steps and victims that its failure needs") {
  const Scenario game = game_of_steps(R"(
    {"at": "1s", "put": "/a", "size": "40KiB"}, {"at": "1s", "mkdir": "/d"},
    {"at": "2s", "kill": ["shard-0:/a", "follower", "shard-1:/a"]}, {"at": "2s", "list": "/"},
    {"at": "2s", "get": "/a", "expect": "ok", "within": "1s"})")
                            .value();
  const RunResult result = run_scenario(game, 1, {});
  REQUIRE_FALSE(result.ok());
  SameSeedRunner runner;
  const FailingRun small =
      shrink({{game, 1}, result, result.violations[0]}, runner, [](const FailingRun&) {});
  std::string left;
  for (const ScenarioStep& step : small.capsule.scenario.steps) left += describe(step) + "; ";
  CHECK(left == "put /a; kill shard-0:/a,shard-1:/a; get /a; ");
}

}  // namespace
}  // namespace dogfs::sim
