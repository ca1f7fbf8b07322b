#include "tools/sim/serve/serve_command.h"

#include <chrono>
#include <csignal>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <memory>

#include <nlohmann/json.hpp>

#include "core/http/date.h"
#include "net/descriptors.h"
#include "nodes/access/bucket.h"
#include "tools/client/shell_word.h"
#include "tools/dogfs/cli/command.h"
#include "tools/dogfs/cli/held_signals.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cli/settings/text_file.h"
#include "tools/harness/fault_forms.h"
#include "tools/sim/seed_runs.h"
#include "tools/sim/serve/served_cluster.h"
#include "tools/sim/serve/user_program.h"
#include "tools/staging/scenario_file.h"
#include "tools/view/view.h"

namespace dogfs::tool {
namespace {

constexpr uint64_t kLostRepliesOfSeed = 5;  // the default percentage, without a scenario
constexpr const char* kServedBucket = "test";

struct ServeRequest {
  std::string scenario;
  std::optional<uint64_t> seed;
  std::string seeds;
  std::optional<std::string> command;
  std::optional<uint64_t> port;
  std::string bucket = kServedBucket;
  std::optional<uint64_t> step_ms;
  std::optional<uint64_t> lost_replies;
  bool fast = false;
  std::string date;
  std::string picture;
};

Result<WallTime> date_of_serve(const std::string& text) {
  if (text.empty()) return sim::date_at(std::time(nullptr));
  const auto seconds = http::parse_iso_date(text.contains('T') ? text : text + "T00:00:00Z");
  if (seconds) return sim::date_at(*seconds);
  return fail(Code::kInvalid, "--date {:?} is no date; write 2026-01-31 or 2026-01-31T12:00:00Z",
              text);
}

Result<sim::EndpointOptions> endpoint_of_serve(const ServeRequest& request) {
  constexpr uint64_t kStepMsMax = 60'000;
  if (request.port > uint64_t{UINT16_MAX})
    return fail(Code::kInvalid, "--port takes 0 to 65535, not {}", *request.port);
  if (request.lost_replies > uint64_t{100})
    return fail(Code::kInvalid, "--lost-replies takes a percentage, from 0 to 100");
  if (request.step_ms == uint64_t{0} || request.step_ms > kStepMsMax)
    return fail(Code::kInvalid, "--step takes milliseconds, from 1 to {}", kStepMsMax);
  sim::EndpointOptions options{
      .port = static_cast<uint16_t>(request.port.value_or(0)),
      .real_time = !request.fast,
      .lost_replies_percent = static_cast<uint32_t>(
          request.lost_replies.value_or(request.scenario.empty() ? kLostRepliesOfSeed : 0)),
      .follows_machine_date = request.date.empty()};
  if (request.step_ms) options.step = std::chrono::milliseconds(*request.step_ms);
  return options;
}

// Validates the timeline's output path early, since the file is written only after the whole run.
Result<void> check_picture_of_serve(const ServeRequest& request) {
  if (request.picture.empty()) return {};
  TRY_VOID(renderer_for(request.picture));
  TRY_VOID(check_spares_input(request.picture, request.scenario));
  const std::filesystem::path directory = std::filesystem::path(request.picture).parent_path();
  std::error_code error;
  if (directory.empty() || std::filesystem::is_directory(directory, error)) return {};
  return fail(Code::kNotFound, "the directory of {} is missing; make it first", request.picture);
}

// Builds the run from the command line, except for its seed.
Result<ServedRun> run_of_serve(const ServeRequest& request) {
  TRY_VOID(check_picture_of_serve(request));
  if (!nodes::is_new_bucket_name(request.bucket))
    return fail(
        Code::kInvalid,
        "--bucket {:?} is no name of a bucket; use 3 to 63 small letters, digits and dashes",
        request.bucket);
  if (request.command && request.command->empty())
    return fail(Code::kInvalid, "--run is empty; give a command, such as --run 'python app.py'");
  TRY(date, date_of_serve(request.date));
  TRY(endpoint, endpoint_of_serve(request));
  ServedRun run{.date = date,
                .bucket = request.bucket,
                .record = !request.picture.empty(),
                .endpoint = std::move(endpoint)};
  if (request.scenario.empty()) return run;
  TRY(read, read_scenario(request.scenario));
  auto served = as_served(std::move(read));
  if (!served) return fail(served.error().in(request.scenario));
  run.scenario = *std::move(served);
  return run;
}

Result<SeedRange> seeds_of_serve(const ServeRequest& request, const ServedRun& run) {
  if (request.seeds.empty()) {
    const uint64_t seed = request.seed.value_or(run.scenario ? run.scenario->seed.value_or(1) : 1);
    return SeedRange{seed, seed};
  }
  if (request.seed) return fail(Code::kInvalid, "give --seed or --seeds, not both");
  if (!request.command)
    return fail(Code::kInvalid, "--seeds runs a command once for each seed; name it with --run");
  return SeedRange::parse(request.seeds);
}

std::string replay_of_serve(const ServeRequest& request, const ServedRun& run) {
  std::string text = "dogfs sim serve";
  if (!request.scenario.empty()) text += " " + as_shell_word(request.scenario);
  text += fmt::format(" --seed {}", run.seed);
  if (!request.date.empty()) text += " --date " + as_shell_word(request.date);
  if (request.port) text += fmt::format(" --port {}", *request.port);
  if (request.bucket != kServedBucket) text += " --bucket " + request.bucket;
  if (request.step_ms) text += fmt::format(" --step {}", *request.step_ms);
  if (request.lost_replies) text += fmt::format(" --lost-replies {}", *request.lost_replies);
  if (request.fast) text += " --fast";
  return request.command ? text + " --run " + as_shell_word(*request.command) : text;
}

void announce_endpoint(Output& output, const ServedRun& run,
                       const SimulatedCluster::Endpoint& access) {
  output.object({{"type", "endpoint"},
                 {"seed", run.seed},
                 {"url", access.url},
                 {"access_key", access.access_key},
                 {"secret_key", access.secret_key},
                 {"bucket", run.bucket}});
  output.line(
      fmt::format("# seed {} serves S3 and REST until Ctrl-C. For your program:", run.seed));
  for (const std::string& variable : variables_for(access, run.bucket))
    output.line("export " + variable);
  std::fflush(stdout);
}

// Waits briefly for a stop signal, and forwards it to the user's command, unless it came from the
// terminal, which signals the command too.
void on_stop_signal(const std::optional<UserProgram>& program, int& last_signal) {
  sigset_t held;
  sigemptyset(&held);
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) sigaddset(&held, signal);
  constexpr timespec kMoment{.tv_nsec = 20'000'000};
  siginfo_t heard{};
  if (::sigtimedwait(&held, &heard, &kMoment) <= 0) return;
  last_signal = heard.si_signo;
  if (program && heard.si_code != SI_KERNEL) program->send(last_signal);
}

// Waits until the command has ended, or without a command for a signal. Returns the exit code.
Result<int> attend_endpoint(Output& output, const ServeRequest& request, const ServedRun& run,
                            ServedCluster& served, int& signal) {
  std::optional<UserProgram> program;
  if (request.command) {
    std::fflush(stdout);
    TRY(started, UserProgram::start(*request.command,
                                    variables_for(served.endpoint().access(), run.bucket)));
    program = started;
  } else {
    announce_endpoint(output, run, served.endpoint().access());
  }
  while (true) {
    on_stop_signal(program, signal);
    std::optional<int> code = program ? program->exit_code() : std::nullopt;
    if (signal != 0 && !program) code = 0;
    for (const std::string& event : served.take_events())
      if (request.seeds.empty()) output.note(event);
    if (code) return *code;
  }
}

// Prints a line for each fault, and returns the same facts for --json.
nlohmann::json report_served_faults(Output& output, uint64_t seed, ServedCluster& served) {
  nlohmann::json met = nlohmann::json::array();
  for (const auto& [fault, requests, failed] : served.faults_met()) {
    met.push_back({{"fault", fault}, {"requests", requests}, {"failed", failed}});
    output.line(fmt::format("seed {}: {} {} met the fault \"{}\"; {} failed", seed, requests,
                            requests == 1 ? "request" : "requests", fault, failed));
  }
  if (met.empty()) output.line(fmt::format("seed {}: no request met a fault", seed));
  const std::vector<std::string> not_injected = served.faults_not_injected();
  for (const std::string& fault : not_injected)
    output.line(fmt::format("seed {}: the scenario's fault \"{}\" was not injected", seed, fault));
  return {{"met", met}, {"not_injected", not_injected}};
}

// Describes why the user's command failed the test, or returns "" if it passed.
std::string failure_of_served_command(int exit_code, const sim::EndpointTotals& totals) {
  if (exit_code != 0) return fmt::format("ended with exit code {}", exit_code);
  if (totals.requests > 0) return "";
  return "sent no request, so nothing was tested; make it use the endpoint in AWS_ENDPOINT_URL";
}

// Serves a simulated cluster with one seed, and returns whether the run passed.
Result<bool> serve_one_seed(Output& output, const ServeRequest& request, const ServedRun& run,
                            int& signal) {
  ServedCluster served(run);
  TRY(code, attend_endpoint(output, request, run, served, signal));
  const sim::EndpointTotals totals = served.endpoint().totals();
  const std::vector<std::string> broken = served.stage().broken_promises();
  const std::string hash = fmt::format("{:016x}", totals.hash);
  const int64_t simulated_ms = to_ms(served.stage().now());
  const std::string failure = request.command ? failure_of_served_command(code, totals) : "";
  const std::string verdict = failure.empty() ? "" : fmt::format("The command {}.", failure);
  const nlohmann::json faults = report_served_faults(output, run.seed, served);
  const bool ok = failure.empty() && broken.empty();
  output.object({{"type", "run"},
                 {"seed", run.seed},
                 {"ok", ok},
                 {"exit_code", code},
                 {"failure", verdict},
                 {"faults", faults},
                 {"requests", totals.requests},
                 {"server_errors", totals.server_errors},
                 {"slow", totals.slow},
                 {"lost_replies", totals.lost_replies},
                 {"broken", totals.broken},
                 {"simulated_ms", simulated_ms},
                 {"hash", hash},
                 {"violations", broken},
                 {"replay", run.replay}});
  output.line(fmt::format(
      "seed {} {}: {} requests in {} simulated s; {} with status 5xx, {} slow, {} lost replies, {} "
      "broken connections; hash {}",
      run.seed, ok ? "ended" : "FAILED", totals.requests, simulated_ms / 1000, totals.server_errors,
      totals.slow, totals.lost_replies, totals.broken, hash));
  for (const std::string& promise : broken) output.line("  DogFS broke a promise: " + promise);
  if (!failure.empty()) output.line("  the command " + failure);
  if (!ok) output.line("  replay it: " + run.replay);
  if (run.record) served.stage().draw(request.picture, verdict);
  return ok;
}

Result<void> run_serve(Output& output, const ServeRequest& request) {
  TRY(run, run_of_serve(request));
  TRY(seeds, seeds_of_serve(request, run));
  net::raise_descriptor_limit();
  const HeldSignals held;
  int signal = 0;
  for (run.seed = seeds.first;; ++run.seed) {
    run.replay = replay_of_serve(request, run);
    TRY(passed, serve_one_seed(output, request, run, signal));
    if (!passed) output.set_exit_code(kFailed);
    if (signal != 0 && request.command) output.set_exit_code(kSignalled + signal);
    if (!passed || signal != 0 || run.seed == seeds.last) break;
  }
  if (run.record) output.line(fmt::format("{} shows seed {}", request.picture, run.seed));
  return {};
}

}  // namespace

void add_serve_command(CLI::App& app, Output& output) {
  const auto request = std::make_shared<ServeRequest>();
  Command command(app, "serve", "Serve S3 and REST from a simulated cluster, with its faults");
  output.add_json_option(command.app());
  command
      .argument("scenario", request->scenario,
                "A scenario file, for its cluster and faults; without one, the seed draws faults",
                "")
      .number("--seed", request->seed, "The seed; by default the file's own, or 1")
      .option("--run", request->command,
              "Run this shell command with the endpoint in its AWS variables, and then end")
      .option("--seeds", request->seeds, "With --run: try these seeds, as 1..20, until one fails")
      .flag("--fast", request->fast, "Reply as soon as the simulator can, not in real time")
      .number("--port", request->port, "The port on 127.0.0.1 [default: a free port]")
      .option("--bucket", request->bucket, "The bucket that exists at the start [default: test]")
      .number("--step", request->step_ms,
              "Simulated milliseconds before each request [default: 100]")
      .number("--lost-replies", request->lost_replies,
              "Percent of the changes whose reply is lost [default: 5; with a scenario 0]")
      .option("--date", request->date, "The cluster's date at the start [default: now]")
      .option("-o,--output", request->picture,
              "Draw the last run: .html, .svg, or .json for Perfetto")
      .on_run([&output, request] {
        try {
          if (const auto done = run_serve(output, *request); !done) output.error(done.error());
        } catch (const Failure& failure) {
          output.error({failure.code(), failure.what()});
        }
      });
}

}  // namespace dogfs::tool
