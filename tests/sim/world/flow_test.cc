// Links, queues, the congestion window, names and addresses, as programs see them.
#include <algorithm>
#include <deque>
#include <string>

#include <boost/asio/write.hpp>

#include "core/env/nursery.h"
#include "sim/check/content.h"
#include "sim/world/congestion_window.h"
#include "sim/world/fabric.h"
#include "sim/world/host.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

struct LinkedHosts {
  // A connection on which the client sends.
  struct Pipe {
    Result<Stream> out;
    Stream in;
    Duration connected_in{};
    std::string received;
    error_code end;
    bool written = false;
  };

  explicit LinkedHosts(const HostLink& link) {
    fabric.set_options({.latency_min = 10us, .latency_max = 30us});
    fabric.set_link(client, link);
    client.boot();
    listener = server.boot().env().network().listen({"server", 1}).value();
  }
  ~LinkedHosts() {
    for (const auto& host : world.hosts()) host->destroy();
  }

  template <class Condition>
  Duration until(Condition holds) {
    const Instant begun = world.now();
    while (!holds()) REQUIRE(world.step());
    return world.now() - begun;
  }
  Pipe& open(const std::string& host = "server", bool reads = true) {
    Pipe& pipe = pipes.emplace_back();
    client.process()->start(connect(pipe, host));
    pipe.connected_in = until([&] { return !pipe.out || pipe.out->is_open(); });
    if (pipe.out && reads) start_reading(pipe);
    return pipe;
  }
  void start_reading(Pipe& pipe) { server.process()->start(read(pipe)); }
  void begin(Pipe& pipe, size_t bytes) { client.process()->start(write(pipe, bytes)); }
  Duration send(Pipe& pipe, size_t bytes) {
    pipe.received.clear();
    begin(pipe, bytes);
    return finish(pipe, bytes);
  }
  Duration finish(Pipe& pipe, size_t bytes) {
    const Duration time = until([&] { return pipe.received.size() >= bytes; });
    CHECK(content_of(pipe.received) == content_of(make_bytes(bytes, 1).text()));
    return time;
  }

  Task<> connect(Pipe& pipe, std::string host) {
    const Address address{host, 1};
    pipe.out = co_await client.process()->env().network().connect(address);
  }
  Task<> read(Pipe& pipe) {
    pipe.in = (co_await listener->accept()).value();
    for (std::string piece(1 << 16, '\0'); !pipe.end;) {
      const auto [error, count] =
          co_await pipe.in.async_read_some(asio::buffer(piece), kErrorAsValue);
      pipe.received.append(piece, 0, count);
      pipe.end = error;
    }
  }
  static Task<> write(Pipe& pipe, size_t size) {
    const Buffer bytes = make_bytes(size, 1);
    co_await asio::async_write(*pipe.out, asio::buffer(bytes.text()),
                               asio::as_tuple(asio::use_awaitable));
    pipe.written = true;
  }

  World world{1};
  Fabric& fabric = world.fabric();
  Host& client = world.add_host("client", {});
  Host& server = world.add_host("server", {});
  std::unique_ptr<Listener> listener;
  std::deque<Pipe> pipes;
};

constexpr HostLink kTenMegabitLine{1'250'000, 1'250'000, 20ms, 100ms};

TEST_CASE("a transfer fills the narrower link, although its queue overflows") {
  LinkedHosts hosts(kTenMegabitLine);
  SUBCASE("the sender's") {
    hosts.fabric.set_link(hosts.server, {.down_bytes_per_second = 5'000'000});
  }
  SUBCASE("the receiver's") {
    hosts.fabric.set_link(hosts.client, {.up_bytes_per_second = 5'000'000});
    hosts.fabric.set_link(hosts.server, kTenMegabitLine);
  }
  const Duration time = hosts.send(hosts.open(), 10'000'000);
  CHECK(time > 8360ms);  // the transfer time including packet headers
  CHECK(time < 8800ms);
  CHECK(hosts.fabric.counts().queue_overflows > 0);
  CHECK(hosts.fabric.counts().queue_overflows < 200);
  CHECK(hosts.fabric.traffic(hosts.client, hosts.server).bytes_arrived == 10'000'000);
}

TEST_CASE("a heartbeat waits in a deep queue behind the bulk of another connection") {
  LinkedHosts hosts({250'000, 250'000, 1ms, 2s});
  auto& bulk = hosts.open();
  auto& heartbeats = hosts.open();
  CHECK(hosts.send(heartbeats, 100) < 3ms);
  hosts.begin(bulk, 4'000'000);
  hosts.world.run_for(10s);
  CHECK(hosts.send(heartbeats, 100) > 500ms);
}

TEST_CASE("a window doubles in each round trip, and starts again after idleness") {
  LinkedHosts hosts({.latency = 50ms});
  auto& pipe = hosts.open();
  CHECK(pipe.connected_in / 50ms == 2);
  const size_t bytes = (10 + 20 + 40) * kPacketBytes;
  CHECK(hosts.send(pipe, bytes) / 50ms == 5);
  hosts.world.run_for(100ms);
  CHECK(hosts.send(pipe, bytes) / 50ms == 1);
  hosts.world.run_for(5s);
  CHECK(hosts.send(pipe, bytes) / 50ms == 5);
}

TEST_CASE("a queue ends slow start only with enough samples, and the window still grows") {
  CongestionWindow window;
  Instant now{};
  const auto round = [&](uint64_t bytes, Duration trip) {
    const uint64_t before = window.bytes();
    window.note_bytes_in_flight(bytes);
    window.acknowledge(bytes, now, now + trip);
    now += trip;
    return 100 * window.bytes() / before;
  };
  for (int i = 0; i < 4; ++i) round(window.bytes(), 80ms);
  round(100, 120ms);
  CHECK(round(window.bytes(), 80ms) == 200);
  CHECK(round(window.bytes(), 120ms) == 105);
}

TEST_CASE("a send buffer bounds the bytes of a round trip at 4 MiB") {
  LinkedHosts hosts({.latency = 50ms});
  auto& pipe = hosts.open();
  hosts.send(pipe, 8 << 20);
  const Duration time = hosts.send(pipe, 16 << 20);
  CHECK(time > 350ms);
  CHECK(time < 700ms);
}

TEST_CASE("a writer on a narrow link waits for its reader, and its close follows its bytes") {
  LinkedHosts hosts(kTenMegabitLine);
  auto& pipe = hosts.open("server", false);
  hosts.begin(pipe, 1'000'000);
  hosts.world.run_for(60s);
  CHECK(!pipe.written);
  hosts.start_reading(pipe);
  hosts.until([&] { return pipe.written; });
  CHECK(pipe.out->room(1) == 0);
  pipe.out->close();
  hosts.until([&] { return pipe.end == asio::error::eof; });
  hosts.finish(pipe, 1'000'000);
}

TEST_CASE("a transfer on a narrow link survives losses and a partition") {
  LinkedHosts hosts(kTenMegabitLine);
  auto& pipe = hosts.open();
  hosts.fabric.set_trouble(hosts.client, hosts.server, {.lost_per_million = 30'000});
  hosts.begin(pipe, 2'000'000);
  hosts.world.run_for(2s);
  hosts.fabric.block(hosts.client, hosts.server);
  hosts.world.run_for(10s);
  hosts.fabric.heal();
  CHECK(hosts.finish(pipe, 2'000'000) > 500ms);
}

TEST_CASE("a port that drops large packets passes small ones") {
  LinkedHosts hosts({});
  hosts.fabric.set_trouble(hosts.client, hosts.server, {.packet_bytes_max = 1400});
  CHECK(hosts.send(hosts.open(), 1348) < 1ms);
  auto& pipe = hosts.open();
  hosts.begin(pipe, 1349);
  hosts.world.run_for(10s);
  CHECK(pipe.received.empty());
  hosts.fabric.set_trouble(hosts.client, hosts.server, {});
  CHECK(hosts.finish(pipe, 1349) < 1ms);
}

TEST_CASE("only the first connection to a name needs the name server") {
  LinkedHosts hosts({});
  hosts.fabric.set_name_service(hosts.client, {.down = true});
  CHECK(!hosts.open().out.has_value());
  CHECK(hosts.open(hosts.fabric.address_of(hosts.server)).out.has_value());
  hosts.fabric.set_name_service(hosts.client, {.delay = 5s});
  CHECK(hosts.open().connected_in > 5s);
  hosts.fabric.set_name_service(hosts.client, {.delay = 5s, .down = true});
  hosts.world.run_for(10s);
  CHECK(hosts.open().connected_in < 1s);
  CHECK(hosts.pipes.back().out.has_value());
}

TEST_CASE("a name follows its host to a new address, and the old address goes silent") {
  LinkedHosts hosts({});
  const std::string old = hosts.fabric.address_of(hosts.server);
  auto& pipe = hosts.open();
  hosts.fabric.change_address(hosts.server);
  hosts.begin(pipe, 10);
  CHECK(!hosts.open(old).out.has_value());
  CHECK(hosts.pipes.back().connected_in > 5s);
  CHECK(pipe.received.empty());
  CHECK(hosts.send(hosts.open(), 10) < 1ms);
}

}  // namespace
}  // namespace dogfs::sim
