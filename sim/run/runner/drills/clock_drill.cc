// Tests that wrong clocks expire no data early (drill.h). The operator's machine has the mount.
#include <chrono>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/namespace/api/objects/labels.h"
#include "core/namespace/api/objects/lock_labels.h"
#include "nodes/client/memory_stream.h"
#include "nodes/gateway/gateway.h"
#include "sim/run/runner/drills/clock_rounds.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/run/workloads/mounts/kernel.h"
#include "sim/run/workloads/objects/object_client.h"

namespace dogfs::sim {
namespace {

// The objects' lifetime (a lifecycle day is a second here). It outlasts the period of wrong clocks.
constexpr int kDrilledLifeSeconds = 45;
constexpr Duration kSweptWithin = 2500ms;

metadata::CreateBucket expiring_bucket() {
  return {
      "dated",
      {{metadata::LabelKind::kXattr, std::string(metadata::kLifecycleLabel),
        fmt::format("<LifecycleConfiguration><Rule><ID>all</ID><Status>Enabled</Status><Filter/>"
                    "<Expiration><Days>{0}</Days></Expiration><AbortIncompleteMultipartUpload>"
                    "<DaysAfterInitiation>{0}</DaysAfterInitiation>"
                    "</AbortIncompleteMultipartUpload></Rule></LifecycleConfiguration>",
                    kDrilledLifeSeconds)}}};
}

class ClockDrill {
 public:
  ClockDrill(uint64_t seed, bool secure, const RunOptions& options)
      : random_(Random(seed).fork("clock drill")),
        fixture_(seed, generate_drill_shape(random_, secure), options),
        gateway_(fixture_.cluster().add_gateway()) {
    gateway_.set_main([this](Env& env) { return serve_gateway(env); });
  }

  RunResult run() {
    if (!fixture_.start(3s) || !step("makes a bucket", &ClockDrill::set_up))
      return fixture_.result();
    gateway_.boot();
    begun_ = fixture_.world().now();
    const Duration error = std::chrono::minutes(random_.between(2, 5'000'000));
    const Duration either = random_.chance(1, 2) ? error : -error;
    const std::vector<Host*>& chunk = fixture_.cluster().chunk();
    // Sets each of these machines' clocks wrong in turn, together with the gateway's clock.
    if (outlasts(fixture_.world().host("operator"), -error) &&
        outlasts(*fixture_.cluster().leader(), either) &&
        outlasts(*fixture_.cluster().leader(), -either) &&
        outlasts(*chunk[random_.below(chunk.size())], either)) {
      fixture_.world().run_for(std::chrono::seconds(kDrilledLifeSeconds) + 2 * kSweptWithin);
      step("looks for expired files", &ClockDrill::check_expired);
    }
    return fixture_.result();
  }

 private:
  bool step(std::string_view what, Task<Result<void>> (ClockDrill::*work)(OperatorClients)) {
    return fixture_.require_success(Oracle::kTrustedTime, what, std::bind_front(work, this));
  }

  int64_t true_seconds() {
    return fixture_.world().wall_start().seconds() + fixture_.world().now().time_since_epoch() / 1s;
  }

  Task<> serve_gateway(Env& env) {
    nodes::GatewayOptions options;
    options.listen = fixture_.cluster().gateway_address(gateway_.name());
    options.client = fixture_.cluster().client_options();
    options.s3.keys = {access_key_of(model::Requester::kRoot)};
    options.lifecycle_day_seconds = 1;
    nodes::Gateway gateway(env, std::move(options));
    (void)co_await gateway.run();
  }

  bool outlasts(Host& machine, Duration error) {
    fixture_.world().trace().act(machine.name(), "has a clock that is off by {} s", error / 1s);
    for (Host* host : {&machine, &gateway_}) host->set_wall_offset(error);
    if (&machine == fixture_.cluster().leader() && random_.chance(1, 2))
      fixture_.cluster().restart(machine);
    ++fixture_.tally()["drill_wrong_clocks"];
    if (!step("writes", &ClockDrill::write) || !step("counts the files", &ClockDrill::check_kept))
      return false;
    for (Host* host : {&machine, &gateway_}) host->set_wall_offset({});
    return step("counts the files by right clocks", &ClockDrill::check_kept);
  }

  Task<Result<void>> set_up(OperatorClients clients) {
    if (random_.chance(1, 4)) CO_TRY_VOID(co_await split_metadata(clients, 2));
    CO_TRY_VOID(co_await clients.client.set_trash(90));
    CO_TRY_VOID(co_await clients.client.change_objects(expiring_bucket()));
    CO_TRY_VOID(co_await clients.client.make_directory("/locked", false, std::nullopt));
    co_return Result<void>();
  }

  static Task<Result<void>> put(OperatorClients clients, std::string path,
                                metadata::Labels labels = {}) {
    nodes::MemorySource nothing{std::string()};
    nodes::PutOptions options;
    options.attributes.labels = std::move(labels);
    CO_TRY_VOID(co_await clients.client.put(std::move(path), nothing, std::move(options)));
    co_return Result<void>();
  }

  Task<Result<void>> write(OperatorClients clients) {
    ++rounds_;
    CO_TRY_VOID(co_await put(clients, fmt::format("/dated/put-{}", rounds_)));
    CO_TRY_VOID(co_await clients.client.change_objects(
        metadata::BeginMultipart{.name = {{"dated"}, "upload"}, .labels = {}, .nonce = rounds_}));
    const int64_t now = true_seconds();
    const metadata::RetentionRequest lock{.mode = metadata::RetentionMode::kCompliance,
                                          .until = now + kDrilledLifeSeconds,
                                          .asked_at = now + gateway_.wall_offset() / 1s};
    CO_TRY_VOID(co_await put(clients, fmt::format("/locked/{}", rounds_), {lock.label()}));
    CO_TRY_VOID(co_await put(clients, "/removed"));
    CO_TRY_VOID(co_await clients.client.remove("/removed", false));
    mount::MountOptions options;
    options.path = "/dated";
    posix::Kernel kernel(clients.env, clients.client, options);
    co_return co_await kernel.serve([&] { return write_mounted(kernel); });
  }

  // Writes a file through the mount. Errors are ignored, since a later count of files reveals them.
  Task<> write_mounted(posix::Kernel& kernel) const {
    const auto file =
        co_await kernel.open(kernel.root(), fmt::format("mounted-{}", rounds_),
                             {.process = 1, .mode = {.writes = true}, .creates = true});
    if (!file) co_return;
    (void)co_await kernel.write(*file, 0, Buffer::copy("today"));
    (void)co_await kernel.close(*file);
  }

  static Task<Result<size_t>> count_expiring(OperatorClients clients) {
    CO_TRY(files, co_await clients.client.ask_objects<metadata::KeyListing>(
                      metadata::ObjectsQuery{{"dated"}, {}}));
    CO_TRY(begun, co_await clients.client.ask_objects<metadata::KeyListing>(
                      metadata::UploadsQuery{{"dated"}, {}}));
    co_return files.objects.size() + begun.uploads.size();
  }

  Task<Result<void>> check_kept(OperatorClients clients) {
    co_await clients.env.sleep(kSweptWithin);
    CO_TRY(time, co_await clients.client.cluster_time());  // backups are pruned by this time
    if (const int64_t ahead = time.trusted.seconds() - true_seconds(); ahead > 2)
      co_return fail(Code::kInvalid, "the trusted time is {} s ahead", ahead);
    CO_TRY(expiring, co_await count_expiring(clients));
    CO_TRY(trash, co_await clients.client.list("/.trash", "", 100));
    if (expiring != 3 * rounds_ || trash.listing.entries.size() != rounds_)
      co_return fail(Code::kNotFound,
                     "after {} s, {} of {} objects and uploads are left, and {} of {} in the trash",
                     (fixture_.world().now() - begun_) / 1s, expiring, 3 * rounds_,
                     trash.listing.entries.size(), rounds_);
    for (size_t round = 1; round <= rounds_; ++round)
      if (co_await clients.client.remove(fmt::format("/locked/{}", round), false, true))
        co_return fail(Code::kNotFound, "the retention of /locked/{} ended early", round);
    co_return Result<void>();
  }

  Task<Result<void>> check_expired(OperatorClients clients) {
    CO_TRY(left, co_await count_expiring(clients));
    if (left == 0) co_return Result<void>();
    co_return fail(Code::kExists, "{} of {} objects and uploads are overdue", left, 3 * rounds_);
  }

  Random random_;
  DrillFixture fixture_;
  Host& gateway_;
  Instant begun_;
  size_t rounds_ = 0;
};

}  // namespace

RunResult run_clock_drill(uint64_t seed, bool secure, const RunOptions& options) {
  RunResult result = ClockDrill(seed, secure, options).run();
  for (uint32_t machines = 1; machines <= 4 && result.ok(); ++machines) {
    RunResult rounds = run_clock_rounds(
        seed, machines, {.trace = options.trace, .trace_level = options.trace_level});
    if (!rounds.ok()) return rounds;
    add_drill(result, std::move(rounds));
  }
  return result;
}

}  // namespace dogfs::sim
