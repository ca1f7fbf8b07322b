// TlsSocket over pipes in memory, where counts are deterministic: its copies, allocations and calls
// of the transport, the memory of idle connections, and transports that take or give only a few
// bytes.
#include <algorithm>
#include <array>
#include <cstdlib>
#include <deque>
#include <string>

#include <malloc.h>
#include <openssl/crypto.h>

#include "core/base/limits.h"
#include "core/base/random.h"
#include "core/base/thread_work.h"
#include "net/tls/mutual_tls.h"
#include "net/tls/tls_memory.h"
#include "net/tls/tls_transport.h"

#include "tests/conformance/connected.h"

#include "tests/doctest.h"

namespace dogfs::conformance {
namespace {

struct TlsHeap {
  size_t allocations = 0;
  size_t allocated_bytes = 0;
  size_t held_bytes = 0;
};
constinit thread_local TlsHeap tls_heap;

void counted_free(void* bytes, const char* /*file*/, int /*line*/) {
  tls_heap.held_bytes -= ::malloc_usable_size(bytes);
  std::free(bytes);
}

void* counted_realloc(void* old, size_t size, const char* /*file*/, int /*line*/) {
  tls_heap.held_bytes -= ::malloc_usable_size(old);
  void* const bytes = std::realloc(old, size);
  ++tls_heap.allocations;
  tls_heap.allocated_bytes += size;
  tls_heap.held_bytes += ::malloc_usable_size(bytes);
  return bytes;
}

void* counted_malloc(size_t size, const char* file, int line) {
  return counted_realloc(nullptr, size, file, line);
}

// OpenSSL accepts custom allocators only before its first allocation.
const bool kTlsHeapCounts =
    CRYPTO_set_mem_functions(counted_malloc, counted_realloc, counted_free) == 1;

// One direction of a connection.
struct TlsPipe {
  size_t push(std::span<const asio::const_buffer> from) {
    const size_t before = bytes.size();
    for (const asio::const_buffer piece : from)
      if (piece.size() > 0)
        bytes.append(static_cast<const char*>(piece.data()),
                     std::min(piece.size(), capacity - bytes.size()));
    ++writes;
    return bytes.size() - before;
  }
  void serve() {
    if (operations.pending(writer) && bytes.size() < capacity)
      operations.complete(writer, {}, push({&lent, 1}));
    if (closed || !bytes.empty()) operations.complete(reader, {});
  }

  Operations& operations;
  std::string bytes;
  size_t capacity = limits::kMiB;
  bool closed = false;
  size_t reads = 0;
  size_t writes = 0;
  OperationRef reader = {};
  OperationRef writer = {};
  asio::const_buffer lent = {};
};

class PipeCarrier final : public net::TlsTransport {
 public:
  PipeCarrier(TlsPipe& in, TlsPipe& out) : in_(in), out_(out) {}

  size_t read_at_once(asio::mutable_buffer into, error_code& error) override {
    const size_t count = asio::buffer_copy(into, asio::buffer(in_.bytes));
    if (count == 0 && in_.closed) error = asio::error::eof;
    in_.bytes.erase(0, count);
    ++in_.reads;
    in_.serve();
    return count;
  }
  bool may_have_bytes() const override { return in_.closed || !in_.bytes.empty(); }
  void wait_for_bytes(OperationRef op) override {
    in_.reader = op;
    in_.serve();
  }
  size_t write_at_once(std::span<const asio::const_buffer> from) override {
    const size_t count = out_.closed ? 0 : out_.push(from);
    out_.serve();
    return count;
  }
  void write(std::span<const asio::const_buffer> from, OperationRef op) override {
    if (out_.closed) return out_.operations.complete(op, asio::error::operation_aborted);
    out_.writer = op;
    out_.lent = from.front();
    out_.serve();
  }
  void close() override {
    for (const OperationRef op : {in_.reader, out_.writer})
      out_.operations.complete(op, asio::error::operation_aborted);
    out_.closed = true;
    out_.serve();
  }
  void read(asio::mutable_buffer, OperationRef) override { FAIL("TLS lends a buffer to a wait"); }
  void wait_for_room(OperationRef) override { FAIL("nobody waits for room"); }
  size_t room(size_t) override { return out_.capacity - out_.bytes.size(); }
  Address peer() const override { return {}; }

 private:
  TlsPipe& in_;
  TlsPipe& out_;
};

// Sends a header and a body as core/rpc does.
Task<> send_as_frame(Stream& stream, std::string bytes, size_t header_bytes, bool closes) {
  std::array<asio::const_buffer, 2> rest{asio::buffer(bytes, header_bytes),
                                         asio::buffer(bytes) + header_bytes};
  error_code error;
  for (size_t count = stream.write_at_once(rest); !error;) {
    rest[1] += count - std::min(count, rest[0].size());
    rest[0] += count;
    if (asio::buffer_size(rest) == 0) break;
    std::tie(error, count) = co_await stream.async_write_some(rest, kErrorAsValue);
  }
  if (closes) stream.close();
}

Task<> read_in_steps(Stream& stream, size_t size, size_t step, Got& all) {
  while (all.bytes.size() < size && !all.error) {
    const Got got = co_await read_some(stream, std::min(step, size - all.bytes.size()));
    all.bytes += got.bytes;
    all.error = got.error;
  }
}

Task<> keep_secured(Task<Result<Stream>> making, Stream& stream) {
  auto made = co_await std::move(making);
  REQUIRE(made);
  stream = std::move(*made);
}

std::string tls_noise(size_t size) {
  Random random(size);
  std::string bytes(size, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random.next());
  return bytes;
}

// TLS connections over in-memory pipes. All their sockets share one TlsMemory.
struct TlsPipes {
  static constexpr size_t kHeaderBytes = 60;
  struct Link {
    explicit Link(Operations& operations)
        : forth{.operations = operations}, back{.operations = operations} {}
    TlsPipe forth;
    TlsPipe back;
    Stream sender;
    Stream receiver;
  };

  Link& connect(size_t capacity = limits::kMiB) {
    Link& link = links.emplace_back(operations);
    link.forth.capacity = link.back.capacity = capacity;
    Stream near(operations, std::make_unique<PipeCarrier>(link.back, link.forth));
    Stream far(operations, std::make_unique<PipeCarrier>(link.forth, link.back));
    start_root(node.env(), keep_secured(tls.connect(std::move(near), self), link.sender), {});
    start_root(node.env(), keep_secured(tls.accept(std::move(far), self), link.receiver), {});
    world->run_until([&] { return link.sender.is_open() && link.receiver.is_open(); });
    return link;
  }
  void send(Link& link, const std::string& bytes) {
    world->run(node, send_as_frame(link.sender, bytes, kHeaderBytes, false));
  }
  Got receive(Link& link, size_t size, size_t step = SIZE_MAX) {
    Got got;
    world->run(node, read_in_steps(link.receiver, size, step, got));
    return got;
  }
  void pass(Link& link, const std::string& bytes) {
    send(link, bytes);
    CHECK((receive(link, bytes.size()).bytes == bytes));
  }
  // Resets the counters after a first frame has allocated the buffers.
  Link& connect_and_warm_up(const std::string& frame) {
    REQUIRE(kTlsHeapCounts);
    Link& link = connect();
    pass(link, tls_noise(70'000));  // uses up the small records that a connection begins with
    pass(link, frame);
    tls_heap = {};
    thread_work.copied_bytes = link.forth.reads = link.forth.writes = 0;
    return link;
  }

  std::unique_ptr<World> world = make_real_world();
  Node& node = world->add_node();
  Operations& operations = node.env().operations();
  std::shared_ptr<const TlsIdentity> self = std::make_shared<TlsIdentity>(TlsIdentity{.seed = {1}});
  net::MutualTls tls{operations};
  std::deque<Link> links;
};

TEST_CASE_FIXTURE(TlsPipes, "a MiB crosses TLS within its ceilings, and allocates no buffer") {
  const std::string frame = tls_noise(kHeaderBytes + limits::kMiB / 2);
  Link& link = connect_and_warm_up(frame);
  pass(link, frame);
  pass(link, frame);
  // Allows one copy on each side, plus one TLS record per frame to join its header and body.
  CHECK_LE(thread_work.copied_bytes, 2 * (limits::kMiB + 16 * limits::kKiB));
  CHECK_EQ(link.forth.writes, 2);
  CHECK_LE(link.forth.reads, 8);
  // OpenSSL makes four tiny allocations for each of the 66 records.
  CHECK_LE(tls_heap.allocations, 4 * 66);
  CHECK_LT(tls_heap.allocated_bytes, 16 * limits::kKiB);
}

// See "Offsets" in net/tls/README.md.
TEST_CASE_FIXTURE(TlsPipes, "successive TLS records begin at different offsets of a page") {
  constexpr size_t kTypeAndTagBytes = 17;
  Link& link = connect_and_warm_up("x");
  send(link, tls_noise(100'000));
  const auto byte = [&](size_t at) -> size_t { return static_cast<uint8_t>(link.forth.bytes[at]); };
  const size_t step = (byte(3) * 256 + byte(4) - kTypeAndTagBytes) % 4096;
  CHECK_GE(std::min(step, 4096 - step), 32);
}

TEST_CASE_FIXTURE(TlsPipes, "the first TLS record to another machine fits a packet") {
  Link& link = connect();
  send(link, tls_noise(100'000));
  const auto byte = [&](size_t at) -> size_t { return static_cast<uint8_t>(link.forth.bytes[at]); };
  CHECK_LT(byte(3) * 256 + byte(4), 1280);
}

TEST_CASE_FIXTURE(TlsPipes, "a short message leaves TLS at once, from OpenSSL's own buffer") {
  const std::string message = tls_noise(4200);
  Link& link = connect_and_warm_up(message);
  const asio::const_buffer whole = asio::buffer(message);
  CHECK_EQ(link.sender.write_at_once({&whole, 1}), message.size());
  CHECK_EQ(thread_work.copied_bytes, 0);
  CHECK((receive(link, message.size()).bytes == message));
  CHECK_EQ(link.forth.writes, 1);
  CHECK_EQ(link.forth.reads, 1);
  CHECK_LT(tls_heap.allocated_bytes, limits::kKiB);
}

TEST_CASE_FIXTURE(TlsPipes, "an idle connection with TLS holds no buffer, and works again") {
  constexpr size_t kLinks = net::TlsMemory::kBusySessionsMax / 2;
  REQUIRE(kTlsHeapCounts);
  const std::string frame = tls_noise(100'000);
  for (size_t i = 0; i < kLinks; ++i) pass(connect(), frame);
  const size_t before = tls_heap.held_bytes;
  for (size_t i = 0; i < kLinks; ++i) pass(connect(), frame);
  // A session has 16 KiB with OpenSSL 3.0, and 24 with 3.5. A record buffer would add 16 KiB.
  CHECK_LT((tls_heap.held_bytes - before) / (2 * kLinks), 30 * limits::kKiB);
  for (Link& link : links) pass(link, frame);
}

TEST_CASE_FIXTURE(TlsPipes, "a connection that pauses within a TLS record loses none of it") {
  const std::string message = tls_noise(1000);
  for (size_t i = 0; i < net::TlsMemory::kBusySessionsMax; ++i) connect();
  Link& paused = connect();
  const auto let_others_work = [&] {
    for (Link& link : links)
      if (&link != &paused) pass(link, message);
  };
  // Splits the record inside its header, just after the header, and inside its body.
  for (const size_t arrived : {3U, 5U, 500U}) {
    send(paused, message);
    const std::string late = paused.forth.bytes.substr(arrived);
    paused.forth.bytes.resize(arrived);
    Got got;
    start_root(node.env(), read_in_steps(paused.receiver, 10, 10, got), {});
    let_others_work();
    paused.forth.bytes += late;
    paused.forth.serve();
    let_others_work();
    CHECK((got.bytes + receive(paused, message.size() - 10).bytes == message));
  }
}

TEST_CASE_FIXTURE(TlsPipes, "all bytes that TLS took arrive before the end, on any carrier") {
  Random random(1);
  const auto up_to_bits = [&](uint64_t bits) { return 1 + random.below(2U << random.below(bits)); };
  for (int round = 0; round < 100; ++round) {
    const std::string bytes = tls_noise(round < 4 ? 1'200'000 : up_to_bits(19));
    const size_t least = bytes.size() / 500;
    Link& link = connect(least + up_to_bits(20));
    start_root(node.env(), send_as_frame(link.sender, bytes, up_to_bits(16), true), {});
    const Got got = receive(link, bytes.size() + 1, least + up_to_bits(20));
    CAPTURE(round);
    CHECK((got.bytes == bytes));
    CHECK(got.error == asio::error::eof);
  }
}

TEST_CASE_FIXTURE(TlsPipes, "a damaged TLS record ends the stream behind the intact records") {
  Link& link = connect();
  send(link, "intact");
  send(link, "damaged");
  link.forth.bytes.back() ^= 1;
  const Got got = receive(link, 100);
  CHECK_EQ(got.bytes, "intact");
  CHECK(got.error == asio::error::connection_reset);
}

}  // namespace
}  // namespace dogfs::conformance
