#include <boost/asio/as_tuple.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include "core/crypto/signing.h"
#include "sim/world/fabric.h"
#include "sim/world/host.h"
#include "sim/world/world.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

// Returns an identity that claims a public key which does not match its private seed.
std::shared_ptr<const TlsIdentity> boasting_identity(uint8_t seed) {
  return std::make_shared<TlsIdentity>(TlsIdentity{
      .seed = {seed}, .proof = {.key = {0xFF}, .chain = {"leaf", std::string(seed, 'a')}}});
}

TlsProof true_proof(uint8_t seed) {
  return {.key = crypto::public_key({seed}), .chain = boasting_identity(seed)->proof.chain};
}

struct HandshakeFixture {
  explicit HandshakeFixture(bool tls) {
    Host& server = world.add_host("server", {});
    server.set_main([this](Env& env) { return serve(env); });
    server.boot();
    Host& client = world.add_host("client", {});
    client.set_main([this, tls](Env& env) { return call(env, tls); });
    client.boot();
  }

  Task<> serve(Env& env) {
    auto listener = env.network().listen({"server", 7});
    auto accepted = co_await (*listener)->accept();
    auto stream = co_await env.network().accept_tls(std::move(*accepted),
                                                    [] { return boasting_identity(1); });
    if (stream && stream->proof() != nullptr) of_client = *stream->proof();
    if (stream)
      co_await asio::async_read(*stream, asio::buffer(received),
                                asio::as_tuple(asio::use_awaitable));
    ++ended;
  }

  Task<> call(Env& env, bool tls) {
    auto stream = co_await env.network().connect({"server", 7});
    if (tls) stream = co_await env.network().start_tls(std::move(*stream), boasting_identity(2));
    if (stream && stream->proof() != nullptr) of_server = *stream->proof();
    if (!stream) failure = stream.error().code;
    if (stream)
      co_await asio::async_write(*stream, asio::buffer("text", 4),
                                 asio::as_tuple(asio::use_awaitable));
    ++ended;
  }

  std::optional<TlsProof> of_client, of_server;
  std::optional<Code> failure;
  std::string received = "....";
  int ended = 0;
  World world{1};
};

TEST_CASE("TLS gives each side the other's chain, and the key that the other really has") {
  HandshakeFixture scene(true);
  scene.world.run();
  CHECK(scene.of_server == true_proof(1));
  CHECK(scene.of_client == true_proof(2));
  CHECK_EQ(scene.received, "text");
}

TEST_CASE("a stream without TLS is accepted with all its bytes") {
  HandshakeFixture scene(false);
  scene.world.run();
  CHECK_FALSE(scene.of_client);
  CHECK_EQ(scene.received, "text");
}

TEST_CASE("a handshake that is cut at any event ends on both sides") {
  int failed = 0;
  int half_done = 0;
  for (int events = 0; events < 60; ++events) {
    HandshakeFixture scene(true);
    for (int i = 0; i < events; ++i) scene.world.step();
    Random random(1);
    scene.world.fabric().reset_one(random);
    scene.world.run();
    CHECK_EQ(scene.ended, 2);
    failed += scene.failure == Code::kUnavailable ? 1 : 0;
    half_done += scene.of_server && !scene.of_client ? 1 : 0;
  }
  CHECK_GT(failed, 0);
  CHECK_GT(half_done, 0);
}

}  // namespace
}  // namespace dogfs::sim
