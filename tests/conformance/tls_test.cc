// Mutual TLS: the guarantees of start_tls and accept_tls, on the simulated and the real network.
#include "core/base/limits.h"
#include "core/crypto/signing.h"
#include "core/trust/certificate.h"

#include "tests/conformance/connected.h"

#include "tests/doctest.h"

namespace dogfs::conformance {
namespace {

using Shown = std::shared_ptr<const TlsIdentity>;

// Returns an identity with a certificate chain to an authority if `certified`, else with none.
Shown tls_identity(uint8_t number, bool certified) {
  const crypto::Key authority{99};
  TlsIdentity self{.seed = {number}};
  self.proof.key = crypto::public_key(self.seed);
  if (certified)
    self.proof.chain = {
        trust::certify_server(authority,
                              {.role = trust::Role::kChunk, .key = self.proof.key, .name = "one"}),
        trust::certify_authority(authority, crypto::public_key(authority))};
  return std::make_shared<TlsIdentity>(self);
}

Task<> keep_stream(Task<Result<Stream>> making, Stream& stream, std::optional<Code>& error) {
  auto made = co_await std::move(making);
  if (made)
    stream = std::move(*made);
  else
    error = made.error().code;
}

struct Secured : Connected {
  using Connected::Connected;

  void start(Shown self) {
    start_root(client.env(),
               keep_stream(client.env().network().start_tls(std::move(client_stream), self),
                           client_stream, client_error),
               {});
  }
  void accept(World& world, Shown self) {
    const auto source = [this, self] {
      ++asked;
      return self;
    };
    world.run(server,
              keep_stream(server.env().network().accept_tls(std::move(server_stream), source),
                          server_stream, server_error));
  }
  void shake_hands(World& world, Shown caller, Shown called) {
    start(std::move(caller));
    accept(world, std::move(called));
    world.run_until([this] { return client_stream.is_open() || client_error; });
    REQUIRE_FALSE(client_error);
    REQUIRE_FALSE(server_error);
  }

  std::optional<Code> client_error;
  std::optional<Code> server_error;
  int asked = 0;
};

IN_BOTH_WORLDS("each side of TLS sees the key and the chain of the other, unjudged") {
  Secured pair(world);
  const Shown caller = tls_identity(1, true);
  const Shown called = tls_identity(2, true);
  pair.shake_hands(world, caller, called);
  REQUIRE(pair.server_stream.proof());
  REQUIRE(pair.client_stream.proof());
  CHECK(*pair.server_stream.proof() == caller->proof);
  CHECK(*pair.client_stream.proof() == called->proof);
}

IN_BOTH_WORLDS("a key without a certificate is proved, too") {
  Secured pair(world);
  const Shown caller = tls_identity(1, false);
  const Shown called = tls_identity(2, false);
  pair.shake_hands(world, caller, called);
  CHECK(pair.server_stream.proof()->key == caller->proof.key);
  CHECK(pair.client_stream.proof()->key == called->proof.key);
}

Task<> write_and_close(Stream& stream, std::string bytes) {
  CHECK_FALSE(co_await write_bytes(stream, std::move(bytes)));
  stream.close();
}

IN_BOTH_WORLDS("bytes cross TLS whole and in order, and the end follows them") {
  Secured pair(world);
  pair.shake_hands(world, tls_identity(1, false), tls_identity(2, true));
  CHECK_FALSE(write_bytes(world, pair.server, pair.server_stream, "short"));
  CHECK_EQ(read_bytes(world, pair.client, pair.client_stream, 5).bytes, "short");
  std::string bytes(3 * limits::kMiB + 7, '\0');
  for (size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<char>(i * 31 / 7);
  start_root(pair.client.env(), write_and_close(pair.client_stream, bytes), {});
  const Got got = read_bytes(world, pair.server, pair.server_stream, bytes.size() + 1);
  CHECK((got.bytes == bytes));
  CHECK_EQ(got.error, error_code(asio::error::eof));
}

// Writes until the stream is full, as a gateway does when its client stops reading.
Task<> write_while_space(Stream& stream, size_t& written, error_code& ended) {
  while (!ended) {
    if (const size_t room = stream.room(1); room > 0) {
      ended = co_await write_bytes(stream, std::string(room, 'w'));
      written += room;
    } else {
      std::tie(ended) = co_await stream.async_wait_for_room(kErrorAsValue);
    }
  }
}

IN_BOTH_WORLDS("a stream with TLS can be closed while its writer waits for room") {
  Secured pair(world);
  pair.shake_hands(world, tls_identity(1, false), tls_identity(2, true));
  size_t written = 0;
  error_code ended;
  start_root(pair.server.env(), write_while_space(pair.server_stream, written, ended), {});
  for (size_t before = SIZE_MAX; std::exchange(before, written) != written;) world.run_for(50ms);
  REQUIRE_FALSE(ended);
  pair.server_stream.close();
  world.run_until([&] { return ended.failed(); });
  CHECK(ended == asio::error::operation_aborted);
}

IN_BOTH_WORLDS(
    "a plain stream passes accept_tls with all its bytes, and no identity is asked for") {
  Secured pair(world);
  CHECK_FALSE(write_bytes(world, pair.client, pair.client_stream, "plain"));
  pair.accept(world, tls_identity(2, true));
  REQUIRE_FALSE(pair.server_error);
  CHECK_EQ(pair.asked, 0);
  CHECK_FALSE(pair.server_stream.proof());
  CHECK_EQ(read_bytes(world, pair.server, pair.server_stream, 5).bytes, "plain");
}

IN_BOTH_WORLDS("a handshake with a peer that hangs up fails as unavailable") {
  Secured pair(world);
  pair.start(tls_identity(1, false));
  pair.server_stream.close();
  world.run_until([&] { return pair.client_error.has_value(); });
  CHECK(pair.client_error == Code::kUnavailable);
}

IN_BOTH_WORLDS("a node that is killed within a handshake leaves no frame") {
  Secured pair(world);
  pair.start(tls_identity(1, false));
  world.run_for(20ms);
  pair.client.kill();
  CHECK_EQ(pair.client.live_tasks(), 0);
}

}  // namespace
}  // namespace dogfs::conformance
