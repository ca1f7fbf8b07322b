#include "net/pool_compute.h"

#include <chrono>
#include <cstdint>

#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>

#include "net/gate.h"

namespace dogfs::net {

void PoolCompute::run(std::shared_ptr<Job> job, size_t, OperationRef op) {
  asio::post(pool_, [gate = gate_, job = std::move(job), op] {
    if (!gate->enter()) return;
    job->run();
    gate->leave(op);
  });
}

// The work outlasts a scheduler's time slice, so a process that is throttled or often stopped is
// slow, too. A very slow run ends early, and its time is extrapolated.
std::function<Duration()> PoolCompute::speed_test() {
  return [] {
    constexpr int kSlices = 100;
    constexpr uint64_t kStepsInSlice = 100'000;
    constexpr Duration kLongest = std::chrono::milliseconds(300);
    const auto begun = std::chrono::steady_clock::now();
    volatile uint64_t kept = 1;  // so that the compiler keeps the work
    Duration took{};
    int slices = 0;
    for (; slices == 0 || (slices < kSlices && took < kLongest); ++slices) {
      uint64_t value = kept;
      for (uint64_t step = 0; step < kStepsInSlice; ++step) value = (value * value + step) ^ 1;
      kept = value;
      took = std::chrono::steady_clock::now() - begun;
    }
    return took * kSlices / slices;
  };
}

}  // namespace dogfs::net
