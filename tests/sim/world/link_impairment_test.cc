#include "sim/world/link_impairment.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include "core/env/nursery.h"
#include "sim/world/fabric.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

// Each sender connects, and writes its bytes at kSendsAt over a link with the given impairment.
struct ImpairedTransfers {
  static constexpr Instant kSendsAt{1s};
  struct Transfer {
    std::string sent;
    std::string received;
    Instant ended = kNever;
  };

  ImpairedTransfers(const std::vector<size_t>& sizes, const LinkImpairment& trouble,
                    bool tls = false) {
    for (const size_t size : sizes) transfers.push_back({.sent = std::string(size, 'x')});
    Host& receiver = world.add_host("receiver", {});
    Host& sender = world.add_host("sender", {});
    if (tls) world.fabric().count_as_tls(1);
    Process& receiving = receiver.boot();
    Process& sending = sender.boot();
    receiving.start(for_each(receiving.env(), &ImpairedTransfers::receive));
    sending.start(for_each(sending.env(), &ImpairedTransfers::send));
    world.run_until(kSendsAt - 100ms);
    world.fabric().set_trouble(sender, receiver, trouble);
  }
  ~ImpairedTransfers() {
    for (const auto& host : world.hosts()) host->destroy();
  }
  ImpairedTransfers(const ImpairedTransfers&) = delete;
  ImpairedTransfers& operator=(const ImpairedTransfers&) = delete;

  Task<> for_each(Env& env, Task<> (ImpairedTransfers::*act)(Env&, uint16_t)) {
    co_await nursery(env, [&](Nursery& children) {
      for (size_t i = 1; i <= transfers.size(); ++i)
        children.spawn((this->*act)(env, static_cast<uint16_t>(i)));
      return children.join();
    });
  }

  Task<> receive(Env& env, uint16_t port) {
    Transfer& transfer = transfers[port - 1];
    auto listener = env.network().listen({"receiver", port});
    auto stream = co_await (*listener)->accept();
    std::string bytes(transfer.sent.size(), '\0');
    const auto [error, count] = co_await asio::async_read(*stream, asio::buffer(bytes),
                                                          asio::as_tuple(asio::use_awaitable));
    transfer.received = bytes.substr(0, count);
    transfer.ended = world.now();
  }

  Task<> send(Env& env, uint16_t port) {
    auto stream = co_await env.network().connect({"receiver", port});
    co_await env.sleep(kSendsAt - world.now());
    co_await asio::async_write(*stream, asio::buffer(transfers[port - 1].sent),
                               asio::as_tuple(asio::use_awaitable));
    co_await env.sleep(100s);
  }

  Duration took(size_t transfer) const { return transfers[transfer].ended - kSendsAt; }

  std::vector<Transfer> transfers;
  World world{1};
};

TEST_CASE("a lossy link delivers every byte, later") {
  ImpairedTransfers scene({200'000}, {.lost_per_million = 300'000});
  scene.world.run_for(90s);
  CHECK(scene.transfers[0].received == scene.transfers[0].sent);
  CHECK(scene.took(0) > kRetransmitAfter);
  CHECK(scene.world.fabric().counts().packets_lost > 20);
}

TEST_CASE("a lost packet is sent again after twice the time before") {
  ImpairedTransfers scene({10}, {.lost_per_million = 1'000'000});
  scene.world.run_until(ImpairedTransfers::kSendsAt + 1s);
  scene.world.fabric().heal();
  scene.world.run_for(5s);
  CHECK(scene.world.fabric().counts().packets_lost == 3);
  CHECK(scene.took(0) > 200ms + 400ms + 800ms);
  CHECK(scene.took(0) < 1450ms);
}

TEST_CASE("a connection whose packets are all lost times out") {
  ImpairedTransfers scene({10}, {.lost_per_million = 1'000'000});
  scene.world.run_for(40s);
  CHECK(scene.world.fabric().counts().timeouts == 1);
  CHECK(scene.transfers[0].received.empty());
}

TEST_CASE("connections share a narrow link") {
  const auto narrow =
      std::make_shared<Bottleneck>(Bottleneck{.bytes_per_second = 100'000, .queue = 3s});
  ImpairedTransfers scene({100'000, 100'000}, {.bottlenecks = {narrow}});
  scene.world.run_for(5s);
  for (const auto& transfer : scene.transfers) CHECK(transfer.received == transfer.sent);
  const Duration both = std::max(scene.took(0), scene.took(1));
  CHECK(both > 2090ms);  // packet headers add to the time
  CHECK(both < 2150ms);
}

TEST_CASE("a link changes one byte of a packet, and TLS delivers none of them") {
  const LinkImpairment changing{.changed_per_million = 1'000'000};
  ImpairedTransfers plain({3 * kPacketBytes}, changing);
  plain.world.run_for(2s);
  CHECK(std::ranges::count(plain.transfers[0].received, 'x') == (3 * kPacketBytes) - 3);

  ImpairedTransfers secure({3 * kPacketBytes}, changing, true);
  secure.world.run_for(2s);
  CHECK(secure.transfers[0].ended != kNever);
  CHECK(secure.transfers[0].received.empty());
}

}  // namespace
}  // namespace dogfs::sim
