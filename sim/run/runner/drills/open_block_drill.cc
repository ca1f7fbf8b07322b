// Tests reads of a file whose open append block has lost two of its three servers (drill.h).
#include <functional>
#include <string>
#include <vector>

#include "nodes/client/appender.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/open_file.h"
#include "sim/check/content.h"
#include "sim/run/runner/drills/drill.h"
#include "sim/run/runner/drills/drill_fixture.h"

namespace dogfs::sim {
namespace {

constexpr const char* kDrilledLog = "/log";
constexpr Duration kSealedReadWithin = 5s;

ClusterShape generate_open_block_shape(Random& random, bool secure) {
  ClusterShape shape = generate_drill_shape(random, secure);
  shape.policy = "rs-4-2";
  shape.chunk = 6;
  shape.pack = false;
  return shape;
}

class OpenBlockDrill {
 public:
  OpenBlockDrill(uint64_t seed, bool secure, const RunOptions& options)
      : random_(Random(seed).fork("open block drill")),
        fixture_(seed, generate_open_block_shape(random_, secure), options),
        sealed_(make_bytes(random_.between(2, 200'000), seed).text()) {}

  RunResult run() {
    if (!fixture_.start(3s) || !step("appends to a file", &OpenBlockDrill::store))
      return fixture_.result();
    const std::vector<Host*> victims = primary_and_another_replica();
    for (Host* host : victims) host->power_off();
    if (!step("reads ranges before an open block", &OpenBlockDrill::read_ranges) ||
        !step("reads up to an open block", &OpenBlockDrill::read_to_end))
      return fixture_.result();
    for (Host* host : victims) host->boot();
    if (fixture_.read_everything()) ++fixture_.tally()["drill_open_blocks_lost"];
    return fixture_.result();
  }

 private:
  bool step(std::string_view what, Task<Result<void>> (OpenBlockDrill::*work)(OperatorClients)) {
    return fixture_.require_success(Oracle::kDurability, what, std::bind_front(work, this));
  }

  Task<Result<void>> store(OperatorClients clients) {
    nodes::MemorySource source(sealed_);
    CO_TRY_VOID(co_await clients.client.put(kDrilledLog, source, {}));
    CO_TRY(appender, co_await clients.client.open_append(kDrilledLog, {}));
    const Buffer record = make_bytes(random_.between(1, 5000), random_.next());
    CO_TRY_VOID(co_await appender->append(record));
    fixture_.files()[kDrilledLog] = sealed_ + std::string(record.text());
    co_return Result<void>();
  }

  std::vector<Host*> primary_and_another_replica() {
    const auto location = fixture_.state().locate(kDrilledLog, {.offset = UINT64_MAX, .length = 0});
    const auto& replicas = location->blocks.back().shards;
    return {fixture_.cluster().find(replicas.front().name),
            fixture_.cluster().find(replicas.at(random_.between(1, 2)).name)};
  }

  // The second range ends exactly where the open block begins.
  Task<Result<void>> read_ranges(OperatorClients clients) {
    const uint64_t middle = random_.between(1, sealed_.size() - 1);
    nodes::MemorySink sink;
    for (const uint64_t length : {middle, sealed_.size() - middle}) {
      const Instant began = clients.env.now();
      CO_TRY_VOID(co_await clients.client.get(kDrilledLog, sink,
                                              {.offset = sink.bytes.size(), .length = length}));
      if (clients.env.now() - began > kSealedReadWithin)
        co_return fail(Code::kUnavailable, "a read took {} ms", to_ms(clients.env.now() - began));
    }
    co_return check_sealed_bytes(sink.bytes);
  }

  // A get and an open file give the sealed bytes, and then an error in place of the record.
  Task<Result<void>> read_to_end(OperatorClients clients) {
    nodes::MemorySink sink;
    Result<nodes::GetResult> got;
    if (random_.chance(1, 2)) {
      got = co_await clients.client.get(kDrilledLog, sink, {});
    } else {
      const nodes::OpenOptions options{.hold = random_.chance(1, 2), .accepts_unknown_end = true};
      CO_TRY(file, co_await clients.client.open(kDrilledLog, options));
      got = co_await file->read(0, file->length(), sink);
    }
    if (got) co_return fail(Code::kCorrupt, "the file ended before its acknowledged record");
    co_return check_sealed_bytes(sink.bytes);
  }

  Result<void> check_sealed_bytes(const std::string& bytes) const {
    if (bytes == sealed_) return {};
    return fail(Code::kCorrupt, "the {} bytes that were read are not the {} sealed bytes",
                bytes.size(), sealed_.size());
  }

  Random random_;
  DrillFixture fixture_;
  const std::string sealed_;
};

}  // namespace

RunResult run_open_block_drill(uint64_t seed, bool secure, const RunOptions& options) {
  return OpenBlockDrill(seed, secure, options).run();
}

}  // namespace dogfs::sim
