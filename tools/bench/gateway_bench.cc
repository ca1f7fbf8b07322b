#include "tools/bench/gateway_bench.h"

#include <algorithm>
#include <atomic>
#include <csignal>
#include <future>
#include <mutex>
#include <set>

#include <nlohmann/json.hpp>

#include "core/s3/digest.h"
#include "tools/bench/pattern.h"
#include "tools/bench/process_usage.h"
#include "tools/bench/s3_load.h"
#include "tools/bench/timed_work.h"
#include "tools/bench/workplace.h"
#include "tools/dogfs/cli/held_signals.h"
#include "tools/dogfs/cli/output.h"
#include "tools/dogfs/cluster_commands/cluster_control.h"
#include "tools/dogfs/local_cluster/local_gateway.h"
#include "tools/dogfs/local_cluster/server_process.h"

namespace dogfs::tool {
namespace {

constexpr std::string_view kBenchBucket = "/dogfs-bench";

struct ObjectShape {
  const char* name;
  uint64_t bytes;
  uint32_t threads;
  uint64_t each;  // objects of a thread

  double objects() const { return static_cast<double>(threads * each); }
};
constexpr ObjectShape kLargeObjects{"64MiB", 64 * limits::kMiB, 4, 2};
constexpr ObjectShape kSmallObjects{"4KiB", 4 * limits::kKiB, 16, 200};
constexpr ObjectShape kCrowdOfObjects{"16MiB", 16 * limits::kMiB, 128, 1};

double seconds_taken(const std::function<void()>& work) {
  const auto begun = std::chrono::steady_clock::now();
  work();
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - begun).count();
}

// Each thread has a connection. Gives the seconds until all have ended.
Result<double> in_s3_threads(const nodes::S3Endpoint& store, uint32_t threads,
                             const std::function<Result<void>(S3Connection&, uint32_t)>& work) {
  Result<void> all;
  const double seconds = seconds_taken([&] {
    std::vector<std::future<Result<void>>> running(threads);
    for (uint32_t i = 0; i < threads; ++i)
      running[i] = std::async(std::launch::async, [&, i] {
        S3Connection connection(store);
        return work(connection, i);
      });
    for (auto& one : running)
      if (auto ended = one.get(); !ended) all = std::move(ended);
  });
  TRY_VOID(all);
  return seconds;
}

Result<nodes::S3Endpoint> parse_s3_peer(const std::string& text) {
  const size_t colon = text.find(':');
  const size_t at = text.rfind('@');
  if (at == std::string::npos || colon > at)
    return fail(Code::kInvalid, "--peer must be KEY:SECRET@HOST:PORT");
  TRY(address, Address::parse(text.substr(at + 1)));
  return nodes::S3Endpoint{address,
                           {text.substr(0, colon), text.substr(colon + 1, at - colon - 1)}};
}

class GatewayBench {
 public:
  // The first of the stores is the gateway.
  GatewayBench(Output& output, const LocalCluster& cluster, std::vector<nodes::S3Endpoint> stores,
               int& signal)
      : output_(output),
        cluster_(cluster),
        stores_(std::move(stores)),
        signal_(signal),
        process_(ServerProcess(cluster.directory() / "gateway").running().value_or(0)) {
    std::string bytes;
    while (bytes.size() < kLargeObjects.bytes)
      bytes += pattern_.at(bytes.size(), limits::kMiB).text();
    content_ = Buffer::take(std::move(bytes));
  }

  Result<void> run(uint32_t rounds) {
    for (const auto& store : stores_)
      TRY_VOID(S3Connection(store).ask({.method = "PUT", .path = std::string(kBenchBucket)}));
    for (const ObjectShape& shape : {kLargeObjects, kSmallObjects})
      for (const bool put : {true, false}) TRY_VOID(compare(shape, put, rounds));
    TRY_VOID(conditional_writes());
    return crowd();
  }

 private:
  static std::string path(const ObjectShape& shape, std::string_view set, uint32_t thread,
                          uint64_t turn) {
    return fmt::format("{}/{}-{}-{}-{}", kBenchBucket, shape.name, set, thread, turn);
  }

  Result<double> over_s3(const nodes::S3Endpoint& store, const ObjectShape& shape, bool put,
                         uint32_t round) {
    const Buffer content = content_.slice(0, shape.bytes);
    return in_s3_threads(
        store, shape.threads, [&](S3Connection& connection, uint32_t thread) -> Result<void> {
          for (uint64_t turn = 0; turn < shape.each; ++turn) {
            const std::string key = path(shape, std::to_string(round), thread, turn);
            TRY(answer, put ? connection.ask({.method = "PUT", .path = key, .body = content})
                            : connection.ask({.path = key}, content.text()));
            if (!answer.good())
              return fail(Code::kUnavailable, "{} answered {} for {}", store.address.to_string(),
                          answer.status, key);
          }
          return {};
        });
  }

  Task<Result<uint64_t>> transfer(nodes::Client& client, std::string file, uint64_t bytes,
                                  bool put) {
    PatternSource source(pattern_, bytes);
    PatternSink sink(pattern_, 0);
    if (put)
      CO_TRY_VOID(co_await client.put(std::move(file), source, {.size = bytes}));
    else
      CO_TRY_VOID(co_await client.get(std::move(file), sink, {}));
    co_return bytes;
  }

  Result<double> natively(const ObjectShape& shape, bool put, uint32_t round) {
    const HeldSignals::Released released;
    const Operation operation = [&](nodes::Client& client, uint32_t thread, uint64_t turn) {
      return transfer(client, path(shape, fmt::format("native{}", round), thread, turn),
                      shape.bytes, put);
    };
    TRY(timed,
        run_clients(cluster_, {.clients = shape.threads, .together = true, .turns = shape.each},
                    operation, signal_));
    if (signal_ != 0) return fail(Code::kUnavailable, "interrupted");
    return timed.seconds;
  }

  Result<void> compare(const ObjectShape& shape, bool put, uint32_t rounds) {
    std::vector<std::vector<double>> times(stores_.size() + 1);  // the native client is the last
    for (uint32_t round = 0; round < rounds; ++round) {
      for (size_t i = 0; i < times.size(); ++i) {
        TRY(seconds, i < stores_.size() ? over_s3(stores_[i], shape, put, round)
                                        : natively(shape, put, round));
        times[i].push_back(seconds);
      }
    }
    for (auto& each : times) std::ranges::sort(each);
    const auto ratio_to = [&](size_t i) { return times[i][rounds / 2] / times[0][rounds / 2]; };
    const double rate = shape.objects() / times[0][rounds / 2];
    const double mib = rate * static_cast<double>(shape.bytes) / limits::kMiB;
    const char* operation = put ? "put" : "get";
    nlohmann::json row{{"bench", "gateway"},
                       {"operation", operation},
                       {"bytes_each", shape.bytes},
                       {"threads", shape.threads},
                       {"per_s", rate},
                       {"mib_per_s", mib},
                       {"ratio_to_native", ratio_to(stores_.size())}};
    if (stores_.size() > 1) row["ratio_to_peer"] = ratio_to(1);
    output_.object(row);
    output_.line(
        fmt::format("{} {}, {} threads: {:.0f}/s, {:.0f} MiB/s, {:.2f} of native{}", operation,
                    shape.name, shape.threads, rate, mib, ratio_to(stores_.size()),
                    stores_.size() > 1 ? fmt::format(", {:.2f} of the peer", ratio_to(1)) : ""));
    return {};
  }

  // Compare and swap: who loses reads the tag again. No tag may be replaced twice.
  Result<void> conditional_writes() {
    constexpr uint32_t kClients = 16;
    constexpr uint32_t kTurns = 500;
    const std::string key = fmt::format("{}/contended", kBenchBucket);
    TRY_VOID(S3Connection(stores_[0]).ask({.method = "PUT", .path = key}));
    std::mutex mutex;
    std::set<std::string> replaced;
    const auto client = [&](S3Connection& connection, uint32_t thread) -> Result<void> {
      for (uint32_t turn = 0; turn < kTurns; ++turn) {
        TRY(seen, connection.ask({.method = "HEAD", .path = key}));
        nodes::S3Request put{
            .method = "PUT", .path = key, .body = Buffer::take(fmt::format("{} {}", thread, turn))};
        put.headers.add("if-match", seen.headers.get("etag"));
        TRY(answer, connection.ask(put));
        const std::scoped_lock lock(mutex);
        if (answer.status != 412 &&
            (!answer.good() || !replaced.emplace(seen.headers.get("etag")).second))
          return fail(Code::kCorrupt, "a conditional write was wrongly answered with {}",
                      answer.status);
      }
      return {};
    };
    TRY(seconds, in_s3_threads(stores_[0], kClients, client));
    const double decided = kClients * kTurns / seconds;
    const double won = static_cast<double>(replaced.size()) / seconds;
    output_.object({{"bench", "gateway"},
                    {"operation", "conditional"},
                    {"per_s", decided},
                    {"won_per_s", won}});
    output_.line(
        fmt::format("conditional writes to one object, {} clients: {:.0f}/s decided, {:.0f}/s won",
                    kClients, decided, won));
    return {};
  }

  // These bodies are not signed: SHA-256 is what clients that sign theirs would add.
  Result<void> crowd() {
    const uint64_t cpu_before = process_usage(process_).cpu_us;
    TRY_VOID(over_s3(stores_[0], kCrowdOfObjects, true, 0));
    const double cpu = static_cast<double>(process_usage(process_).cpu_us - cpu_before) / 1e6;
    TRY_VOID(over_s3(stores_[0], kCrowdOfObjects, false, 0));
    const auto share_of = [&](s3::Algorithm algorithm) {
      const std::string_view bytes = content_.text().substr(0, kCrowdOfObjects.bytes);
      return seconds_taken([&] { s3::Digest::of(algorithm, bytes); }) * kCrowdOfObjects.objects() /
             cpu;
    };
    const double md5 = share_of(s3::Algorithm::kMd5);
    const double sha = share_of(s3::Algorithm::kSha256);
    const uint64_t peak = process_usage(process_).peak_memory_bytes;
    output_.object({{"bench", "gateway"},
                    {"operation", "crowd"},
                    {"md5_share", md5},
                    {"sha256_share", sha},
                    {"peak_memory_bytes", peak}});
    output_.line(fmt::format(
        "MD5 is {:.0f} % of the gateway's processor time for puts; SHA-256 would add {:.0f} %",
        100 * md5, 100 * sha));
    output_.line(fmt::format("peak memory, with {} transfers at once: {} MiB",
                             kCrowdOfObjects.threads, peak / limits::kMiB));
    return {};
  }

  Output& output_;
  const LocalCluster& cluster_;
  const std::vector<nodes::S3Endpoint> stores_;
  int& signal_;
  const pid_t process_;
  const Pattern pattern_;
  Buffer content_;
};

Result<void> measure_gateway(Output& output, const GatewayBenchOptions& options,
                             const LocalCluster& cluster, int& signal) {
  TRY(gateway, start_gateway(cluster));
  std::vector<nodes::S3Endpoint> stores{{gateway.address, {gateway.key.id, gateway.key.secret}}};
  if (!options.peer.empty()) {
    TRY(peer, parse_s3_peer(options.peer));
    stores.push_back(std::move(peer));
  }
  return GatewayBench(output, cluster, std::move(stores), signal).run(options.rounds);
}

}  // namespace

Result<void> run_gateway_bench(Output& output, const GatewayBenchOptions& options, int& signal) {
  const HeldSignals signals;  // outlives all that has to be cleaned up
  TRY(place, Workplace::make(options.directory));
  TRY(cluster, LocalCluster::create(place.path() / "cluster", {}));
  const Up up(cluster);
  TRY_VOID(bring_up(cluster, [](const LocalNode&, const std::string&) {}));
  auto measured = measure_gateway(output, options, cluster, signal);
  TRY_VOID(stop_gateway(cluster));
  return measured;
}

}  // namespace dogfs::tool
