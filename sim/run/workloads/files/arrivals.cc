#include "sim/run/workloads/files/arrivals.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/env/env.h"
#include "core/env/nursery.h"
#include "sim/run/workloads/files/operation_source.h"
#include "sim/run/workloads/files/user.h"

namespace dogfs::sim {
namespace {

class Arrivals {
 public:
  Arrivals(User& user, const Workload& load, uint32_t client, Random random)
      : user_(user), load_(load), gaps_(random.fork("arrivals")), source_(load, client, random) {}

  Task<> arrive(Nursery& operations, std::function<bool()> over) {
    // Times arrivals by the schedule, so that a late wake-up does not lower the rate.
    Instant next = std::max(Instant(load_.from), user_.now());
    for (;;) {
      next += generate_gap();
      co_await user_.env().sleep(next - user_.now());
      if (over()) break;
      if (operations.size() < load_.under_way_max)
        operations.spawn(perform(source_.next()));
      else
        turn_away(source_.next().operation);
    }
    co_await operations.join();
  }

 private:
  Duration generate_gap() {
    const uint64_t mean = uint64_t{1'000'000'000} * load_.clients / load_.rate;
    return Duration(static_cast<int64_t>(gaps_.between(1, 2 * mean)));
  }

  Task<> perform(OperationSource::Drawn drawn) {
    const std::unique_ptr<User> user = user_.companion();
    if (drawn.over_version)
      co_await user->replace(std::move(drawn.operation), std::move(drawn.bytes));
    else
      co_await user->perform(std::move(drawn.operation), std::move(drawn.bytes));
  }

  void turn_away(Operation operation) {
    operation.began = user_.now();
    const Instant now = operation.began;
    History& history = user_.record().history;
    Operation& told = history.at(history.begin(std::move(operation)));
    told.ended = now;
    told.outcome = Outcome::kRefused;
    told.code = Code::kUnavailable;
    ++user_.record().arrivals_refused;
  }

  User& user_;
  const Workload& load_;
  Random gaps_;
  OperationSource source_;
};

}  // namespace

Task<> run_open_loop(User& user, Workload load, uint32_t client, Random random,
                     std::function<bool()> over) {
  Arrivals arrivals(user, load, client, random);
  co_await nursery(user.env(),
                   [&](Nursery& operations) { return arrivals.arrive(operations, over); });
}

}  // namespace dogfs::sim
