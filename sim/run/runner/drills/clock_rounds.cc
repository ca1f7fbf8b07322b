#include "sim/run/runner/drills/clock_rounds.h"

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "nodes/chunk/chunk_node.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/world/fabric.h"

namespace dogfs::sim {
namespace {

constexpr int kClockRounds = 4;
constexpr int64_t kBelievedStepSeconds = 900;
constexpr int64_t kEqualClockSeconds = 3;
// A restarted server counts on from the time that it has saved last.
constexpr int64_t kSavedCountSlackSeconds = 600;
constexpr Duration kClocksComparedWithin = 65s;
constexpr Duration kOutvotedWithin = 2500ms;

ClusterShape generate_clock_rounds_shape(Random& random, uint32_t machines) {
  ClusterShape shape;
  shape.metadata = machines >= 3 && random.chance(1, 2) ? 3 : 1;
  shape.chunk = machines + static_cast<uint32_t>(random.below(4));
  shape.policy = "rep-1";
  return shape;
}

class ClockRounds {
 public:
  ClockRounds(uint64_t seed, uint32_t machines, const RunOptions& options)
      : random_(Random(seed).fork("clock rounds", machines)),
        machines_(machines),
        fixture_(seed, generate_clock_rounds_shape(random_, machines), options,
                 {.chunk = std::bind_front(&ClockRounds::place, this)}) {
    for (const auto& [from, to] : published_) fixture_.world().fabric().forward(from, to);
  }

  RunResult run() {
    fixture_.start(3s);
    for (int round = 0; round < kClockRounds && fixture_.violations().empty(); ++round) {
      wrong_machine_ = random_.chance(1, 3) ? 0 : random_.below(machines_);
      error_ = (random_.chance(2, 3) ? 90 : -90) *
               (int64_t{1} << random_.below(random_.chance(1, 2) ? 6 : 22));
      restarts_ =
          random_.chance(1, 2) && (machines_ > 1 || std::abs(error_) > 2 * kBelievedStepSeconds);
      fixture_.require_success(
          Oracle::kTrustedTime,
          fmt::format("sets clock {} of {} off by {} s", wrong_machine_ + 1, machines_, error_),
          std::bind_front(&ClockRounds::play_round, this));
    }
    if (machines_ > 2 && fixture_.violations().empty())
      fixture_.require_success(Oracle::kTrustedTime, "sets the leader's clock ahead in a partition",
                               std::bind_front(&ClockRounds::play_partition, this));
    return fixture_.result();
  }

 private:
  // Each machine has a chunk server, and one machine has all further chunk servers.
  uint64_t machine_of(size_t chunk_index) const {
    return chunk_index < machines_ ? chunk_index : crowded_machine_;
  }

  void place(uint32_t number, nodes::ChunkNodeOptions& server, HostOptions&) {
    const uint64_t machine = machine_of(number - 1);
    const Address& first =
        machine < server.metadata.size() ? server.metadata[machine] : server.listen;
    const Address shared{host_names_.try_emplace(machine, first.host).first->second,
                         static_cast<uint16_t>(server.listen.port + number)};
    server.advertise = shared;
    published_[shared] = server.listen;
  }

  void set_clock(int64_t error) {
    const Cluster& cluster = fixture_.cluster();
    if (wrong_machine_ < cluster.metadata().size())
      cluster.metadata()[wrong_machine_]->set_wall_offset(1s * error);
    for (size_t i = 0; i < cluster.chunk().size(); ++i)
      if (machine_of(i) == wrong_machine_) cluster.chunk()[i]->set_wall_offset(1s * error);
  }

  // Offsets from the true time, in seconds.
  struct PromisedTime {
    int64_t of_ages = 0;
    int64_t of_dates = 0;
    int64_t slack = kEqualClockSeconds;
  };

  PromisedTime promised_after(Duration time) const {
    if (machines_ > 2) return {};
    if (machines_ == 2) return {std::min<int64_t>(error_, 0), std::max<int64_t>(error_, 0)};
    if (std::abs(error_) <= kBelievedStepSeconds) return {error_, error_};
    const int64_t followed = (error_ > 0 ? time : -time) / 2s;
    return {std::min(error_, followed), std::max(error_, followed),
            restarts_ ? kSavedCountSlackSeconds : 2 * kEqualClockSeconds};
  }

  Task<Result<void>> check_time(OperatorClients clients, PromisedTime promised) {
    CO_TRY_VOID(co_await fixture_.put(clients, "/dated", 0));
    CO_TRY(file, co_await clients.client.attributes("/dated"));
    CO_TRY(time, co_await clients.client.cluster_time());
    const int64_t now = clients.env.wall_now().seconds();
    const int64_t ages = time.trusted.seconds() - now, dates = file.modified.seconds() - now;
    if (std::max(std::abs(ages - promised.of_ages), std::abs(dates - promised.of_dates)) <=
        promised.slack)
      co_return Result<void>();
    co_return fail(Code::kInvalid, "ages are off by {} s and dates by {} s, not by {} s and {} s",
                   ages, dates, promised.of_ages, promised.of_dates);
  }

  Task<Result<void>> check_findings(OperatorClients clients, PromisedTime promised) {
    co_await fixture_.status().reports_full_redundancy(clients);
    const std::string said = fixture_.status().last_said();
    if (said.contains("CLOCK_SKEW") == (machines_ > 1) &&
        said.contains("CLOCK_IN_DOUBT") == (promised.of_dates != promised.of_ages))
      co_return Result<void>();
    co_return fail(Code::kInvalid, "the status says {:?}", said);
  }

  Task<Result<void>> play_round(OperatorClients clients) {
    // The leader notices a step of its own clock at once, and of another clock at its next poll.
    const Duration noticed_within =
        machines_ == 2 && wrong_machine_ > 0 ? kClocksComparedWithin : Duration();
    const Instant began = clients.env.now();
    set_clock(error_);
    if (restarts_)
      fixture_.world().after({},
                             [this] { fixture_.cluster().restart(*fixture_.cluster().leader()); });
    co_await clients.env.sleep(restarts_ ? Duration() : noticed_within);
    CO_TRY_VOID(co_await check_time(clients, promised_after({})));
    co_await clients.env.sleep(machines_ == 1 ? 40s : 12s);
    CO_TRY_VOID(co_await check_time(clients, promised_after(clients.env.now() - began)));
    CO_TRY_VOID(co_await check_findings(clients, promised_after({})));
    // An administrator's word counts only where no other machine contradicts it.
    const bool accepts = random_.chance(1, 3);
    if (accepts) {
      CO_TRY_VOID(co_await clients.client.accept_time());
      CO_TRY_VOID(co_await check_time(
          clients, machines_ == 1 ? PromisedTime{error_, error_} : promised_after({})));
    }
    set_clock(0);
    if (accepts) CO_TRY_VOID(co_await clients.client.accept_time());
    co_await clients.env.sleep(7s);  // a leader in doubt polls every five seconds
    co_return co_await check_time(clients, {});
  }

  // The leader reaches at most one other machine, which cannot outvote its clock. The other
  // machines must do so as soon as the partition ends.
  Task<Result<void>> play_partition(OperatorClients clients) {
    Cluster& cluster = fixture_.cluster();
    Host* const leader = cluster.leader();
    if (leader == nullptr) co_return fail(Code::kUnavailable, "no metadata server leads");
    std::vector<Host*> away = cluster.chunk();
    if (cluster.metadata().size() > 1)
      away.push_back(cluster.metadata()[cluster.metadata().front() == leader ? 1 : 0]);
    for (const Host* host : away) fixture_.world().fabric().block(*host, *leader);
    leader->set_wall_offset(std::chrono::days(random_.between(1, 400)));
    co_await clients.env.sleep(2500ms);
    for (const Host* host : away) fixture_.world().fabric().unblock(*host, *leader);
    co_await clients.env.sleep(kOutvotedWithin);
    co_return co_await check_time(clients, {});
  }

  Random random_;
  const uint32_t machines_;
  const uint64_t crowded_machine_ = random_.below(machines_);
  std::map<uint64_t, std::string> host_names_;  // by machine
  std::map<Address, Address> published_;
  DrillFixture fixture_;
  uint64_t wrong_machine_ = 0;
  int64_t error_ = 0;  // in seconds
  bool restarts_ = false;
};

}  // namespace

RunResult run_clock_rounds(uint64_t seed, uint32_t machines, const RunOptions& options) {
  return ClockRounds(seed, machines, options).run();
}

}  // namespace dogfs::sim
