#include "sim/run/workloads/aging/aged_services.h"

#include <tuple>
#include <utility>

#include "core/env/nursery.h"
#include "nodes/client/memory_stream.h"
#include "nodes/gateway/gateway.h"
#include "sim/check/content.h"
#include "sim/run/workloads/aging/aged_files.h"
#include "sim/run/workloads/mounts/unmounted_client.h"
#include "sim/run/workloads/objects/gateway_connection.h"

namespace dogfs::sim {
namespace {

constexpr const char* kAgedDatabase = "aged-database";
constexpr uint64_t kAgedPageBytes = 4096;
constexpr int kAgedPagesPerSync = 8;
constexpr uint32_t kAgedBackupsKept = 2;

}  // namespace

AgedServices::AgedServices(const RunContext& run, OperatorClients clients, Tally& figures)
    : run_(run),
      clients_(clients),
      figures_(figures),
      random_(clients.env.random().fork("aged services")),
      site_(clients, kAgingHost, run, site_figures_) {}

Task<> AgedServices::begin() {
  const metadata::CreateBucket bucket{.name = std::string(kAgedObjects).substr(1), .labels = {}};
  for (;; co_await clients_.env.sleep(kAgedRetryPause)) {
    const auto made = co_await clients_.client.change_objects(bucket);
    if (made || made.error().is(Code::kExists)) co_return;
  }
}

Task<> AgedServices::work_month() {
  co_await nursery(clients_.env, [this](Nursery& children) {
    children.spawn(serve_gateway());
    return change_objects();
  });
  const mount::MountOptions options{.memory_bytes = 32 << 20,
                                    .renew_every = run_.scenario.cluster.claim_silence / 6,
                                    .timeout = 8s};
  nodes::ClientOptions client = run_.machines.client_options();
  mount::tune_client(options, client);
  client.asker = {.root = true};
  co_await run_as_operator(clients_.env, client,
                           [&](OperatorClients clients) { return serve_mount(clients, options); });
  co_await nursery(clients_.env, [this](Nursery& children) {
    children.spawn(site_.proxy.serve(children));
    return back_up();
  });
}

Task<> AgedServices::serve_gateway() {
  nodes::GatewayOptions options;
  options.listen = run_.machines.gateway_address(kAgingHost);
  options.client = run_.machines.client_options();
  options.s3.keys = {posix::visitor_key()};
  nodes::Gateway gateway(clients_.env, std::move(options));
  std::ignore = co_await gateway.run();
}

// A failed request may still take effect, so it ends the month's work.
Task<> AgedServices::change_objects() {
  const Aging& aging = run_.scenario.aging;
  const uint64_t keys = 2 + aging.files / 50;
  co_await clients_.env.sleep(kAgedRetryPause);  // until the gateway listens
  GatewayConnection connection(clients_.env, run_.machines.gateway_address(kAgingHost));
  for (uint64_t i = 0; i < keys / 2; ++i) {
    const bool puts = random_.chance(4, 5);
    nodes::S3Request request{.method = puts ? "PUT" : "DELETE",
                             .path = fmt::format("{}/k{}", kAgedObjects, random_.below(keys))};
    const uint64_t length = random_.between(aging.size_min, aging.size_max);
    if (puts) request.body = make_bytes(length, random_.next());
    objects_.erase(request.path);
    const auto answer = co_await connection.ask(request, posix::visitor_key(), 0s);
    if (!answer || !answer->good()) co_return;
    if (puts) objects_[request.path] = request.body;
    ++figures_["aging_objects"];
  }
}

Task<> AgedServices::serve_mount(OperatorClients clients, mount::MountOptions options) {
  posix::Kernel kernel(clients.env, clients.client, std::move(options));
  std::ignore = co_await kernel.serve([&] { return overwrite_pages(kernel); });
}

// The database is written whole at first, so that it has no holes, and again after a failure.
Task<> AgedServices::overwrite_pages(posix::Kernel& kernel) {
  const uint64_t count = 8 + run_.scenario.aging.files / 4;
  const auto file = co_await kernel.open(
      kernel.root(), kAgedDatabase,
      {.process = 1, .mode = {.reads = true, .writes = true}, .creates = true});
  if (!file) co_return;
  const bool fills = pages_.empty();
  bool stored = true;
  for (uint64_t i = 0; stored && i < (fills ? count : count / 2); ++i) {
    const uint64_t offset = (fills ? i : random_.below(count)) * kAgedPageBytes;
    pages_[offset] = make_bytes(kAgedPageBytes, random_.next());
    stored = (co_await kernel.write(*file, offset, pages_[offset])).has_value();
    if (stored && !fills && i % kAgedPagesPerSync == 0)
      stored = (co_await kernel.sync(*file)).has_value();
    figures_["aging_overwrites"] += stored && !fills ? 1 : 0;
  }
  if (!stored || !co_await kernel.sync(*file)) pages_.clear();
  std::ignore = co_await kernel.close(*file);
}

Task<> AgedServices::back_up() {
  if (co_await run_.errors.watch(
          "a backup", site_.back_up(kAgedObjects, kAgedBackupsKept, {.proxy = ProxyFault()})))
    ++figures_["aging_backups"];
}

Task<Result<void>> AgedServices::compare() {
  for (const auto& [path, bytes] : objects_) {
    nodes::MemorySink sink;
    CO_TRY_VOID(co_await clients_.client.get(path, sink, {}));
    if (sink.bytes != bytes.text())
      run_.violations.add(Oracle::kWrongBytes, "{} has other bytes than were stored", path);
  }
  if (pages_.empty()) co_return Result<void>();
  std::string written;
  for (const auto& [offset, bytes] : pages_) written += bytes.text();
  nodes::MemorySink sink;
  CO_TRY_VOID(co_await clients_.client.get(fmt::format("/{}", kAgedDatabase), sink, {}));
  if (sink.bytes != written)
    run_.violations.add(Oracle::kWrongBytes, "the database lacks pages that its mount has synced");
  co_return Result<void>();
}

Task<> AgedServices::read_all() {
  co_await demand_aged_read(run_, clients_.env, "an object or the database",
                            [this] { return compare(); });
  if (site_.acknowledged().empty()) co_return;
  co_await nursery(clients_.env, [this](Nursery& children) {
    children.spawn(site_.proxy.serve(children));
    return site_.check_store();
  });
}

}  // namespace dogfs::sim
