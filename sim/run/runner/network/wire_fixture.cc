#include "sim/run/runner/network/wire_fixture.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/env/run_concurrently.h"
#include "sim/check/content.h"
#include "sim/world/fabric.h"

namespace dogfs::sim {
namespace {

constexpr Duration kWireLookEvery = 20ms;
constexpr Duration kWireHangsAfter = 1200s;

ClusterShape wire_shape(const WireCluster& cluster) {
  ClusterShape shape = product_shape();
  shape.metadata = cluster.metadata;
  shape.chunk = cluster.chunk;
  shape.policy = cluster.policy;
  shape.security = cluster.secure ? Security::kRequired : Security::kOff;
  shape.reserve_bytes = ClusterShape().reserve_bytes;  // small: simulated disks use memory
  return shape;
}

Task<Result<void>> make_moved_directory(OperatorClients clients) {
  CO_TRY_VOID(co_await clients.client.make_directory(std::string(kMovedDirectory), true, {}));
  co_return Result<void>();
}

std::string describe_transfer(const WirePlace& place, const WireTransfer& transfer) {
  constexpr std::array kMovers = {"client", "gateway", "mount"};
  const auto rate = [&](const HostLink& link) {
    const uint64_t bytes = transfer.puts ? link.up_bytes_per_second : link.down_bytes_per_second;
    return bytes == 0 ? "any rate" : fmt::format("{} kbit/s", bytes / 125);
  };
  return fmt::format("a {}'s {} of {} x {} bytes ({}{}, round trip {} ms, queue {} ms)",
                     kMovers.at(static_cast<size_t>(transfer.by)), transfer.puts ? "put" : "get",
                     transfer.files, transfer.file_bytes, rate(place.link),
                     place.later_link ? " and then " + rate(*place.later_link) : "",
                     to_ms(2 * place.link.latency), to_ms(place.link.queue));
}

}  // namespace

WireFixture::WireFixture(uint64_t seed, const WireCluster& cluster, const RunOptions& options)
    : drill_(seed, wire_shape(cluster), options) {
  // Disables cache misses: a reply whose pages were evicted would legitimately be sent twice.
  for (Host* host : drill_.cluster().chunk()) host->disk_model().set_cache_misses(0);
}

nodes::ClientOptions WireFixture::client_options() {
  nodes::ClientOptions options;
  options.metadata = drill_.cluster().metadata_addresses();
  return options;
}

bool WireFixture::start() {
  drill_.cluster().start();
  drill_.world().run_for(2s);
  return drill_.await_whole() &&
         drill_.require_success(Oracle::kLiveness, "makes a directory", make_moved_directory);
}

WireRecord WireFixture::transfer(const WirePlace& place, const WireTransfer& transfer) {
  content_ = make_bytes(std::max(transfer.file_bytes, transfer.warm_up_bytes), ++transfers_);
  const auto perform = [this](const WirePlace& from, const WireTransfer& moved) {
    Cluster& cluster = drill_.cluster();
    const placement::Policy policy = drill_.state().settings().policy;
    const uint64_t bytes = moved.files * moved.file_bytes;
    record_ = {.what = describe_transfer(from, moved),
               .bytes_needed = moved.puts ? bytes * policy.width() / policy.data_shards() : bytes};
    Host& host =
        moved.by == TransferInterface::kGateway ? cluster.add_gateway() : cluster.add_client();
    return run_on(host, from, [&](Env& env) {
      return with_mover(
          env, moved.by, client_options(), cluster.gateway_address(host.name()),
          [this, &env, moved](FileMover& mover) { return move_all(env, mover, moved); });
    });
  };
  if (!transfer.puts) {
    WireTransfer storing = transfer;
    storing.by = TransferInterface::kClient;
    storing.puts = true;
    if (WireRecord stored = perform({}, storing); stored.refusal) return stored;
  }
  return perform(place, transfer);
}

WireRecord WireFixture::measure(const WirePlace& place, const Program& program) {
  record_ = {.what = "a program"};
  return run_on(drill_.cluster().add_client(), place, program);
}

WireRecord WireFixture::run_on(Host& host, const WirePlace& place, const Program& program) {
  World& world = drill_.world();
  host_ = &host;
  place_ = place;
  world.fabric().set_link(host, place.link);
  for (const Host* server : place.afar) {
    world.fabric().set_distance(host, *server, place.distance);
    world.fabric().set_distance(*server, host, place.distance);
  }
  begin_record();
  const Process& process = host.boot_with([&](Env& env) { return run_program(env, program); });
  while (!process.ended() && !record_.refusal) {
    world.run_for(kWireLookEvery);
    meter_->update(record_);
    if (place.later_link && record_.progress.back().bytes > record_.bytes_needed / 4)
      world.fabric().set_link(host, *place.later_link);
    if (world.now() - record_.began < kWireHangsAfter) continue;
    record_.ended = kNever;
    end_record(fail(Code::kDeadline, "it does not end"));
  }
  host.crash();
  world.trace().act(host.name(), "{} took {} ms, sent {} bytes and received {}", record_.what,
                    to_ms(record_.ended - record_.began), record_.bytes_sent,
                    record_.bytes_received);
  return record_;
}

Task<> WireFixture::run_program(Env& env, Program program) { end_record(co_await program(env)); }

void WireFixture::begin_record() {
  record_.began = drill_.world().now();
  record_.ended = kNever;
  record_.progress.clear();
  meter_.emplace(*host_, place_.afar);
}

// Only the first call for a measurement takes effect.
void WireFixture::end_record(const Result<void>& outcome) {
  if (record_.ended != kNever) return;
  record_.ended = drill_.world().now();
  if (!outcome) record_.refusal = outcome.error().message;
}

Task<Result<void>> WireFixture::move_all(Env& env, FileMover& mover, WireTransfer transfer) {
  const auto move = [&](size_t number, uint64_t size) {
    return move_one(mover, transfer.puts, fmt::format("file-{}-{}", transfers_, number), size);
  };
  for (uint32_t i = 0; i < transfer.warm_ups; ++i)
    co_await move(transfer.files + i, transfer.warm_up_bytes);
  if (!record_.refusal) begin_record();
  co_await run_concurrently(env, transfer.at_once, transfer.files,
                            [&](size_t i) { return move(i, transfer.file_bytes); });
  end_record({});
  co_return Result<void>();
}

Task<> WireFixture::move_one(FileMover& mover, bool puts, std::string name, uint64_t size) {
  const Buffer bytes = content_.slice(0, size);
  if (puts) {
    if (const auto stored = co_await mover.put(name, bytes); !stored) end_record(stored);
    co_return;
  }
  const auto got = co_await mover.get(name, bytes);
  if (!got)
    end_record(fail(got.error()));
  else if (!*got)
    drill_.violations().add(Oracle::kWrongBytes, "{} has other bytes than were stored", name);
}

}  // namespace dogfs::sim
