#pragma once
// User: performs operations one at a time through nodes::Client, and records each request and its
// result in the History. Node code: it lives in the frame of its host's root task and dies with it;
// an operation that was in flight then stays unanswered in the history. Several users may share a
// client: several operations of one session at a time.

#include <functional>
#include <memory>
#include <string>

#include "core/env/task.h"
#include "nodes/client/client.h"
#include "sim/check/history.h"
#include "sim/run/workloads/files/operation_source.h"
#include "sim/world/run_clock.h"

namespace dogfs {
class Env;
}

namespace dogfs::sim {

// The history and counters that all users of a run share. Outlives the simulated processes.
struct Record {
  History history;
  uint64_t done = 0;                // completed operations
  uint64_t done_by_clients = 0;     // completed operations, excluding the checker's
  uint64_t arrivals_refused = 0;    // operations refused by the in-flight limit
  uint64_t rebuilt_bytes = 0;       // bytes that gets decoded from other shards
  uint64_t gets_rebuilt = 0;        // gets that decoded some bytes from other shards
  uint64_t gets_guessed = 0;        // gets whose speculatively read bytes were confirmed
  uint64_t blocks_below_width = 0;  // blocks committed with some shards missing
  std::function<void(const Operation&)> on_done;  // optional; called when an operation succeeds
};

class User {
 public:
  User(const RunClock& clock, Env& env, const nodes::Client& client, Record& record);
  User(const User&) = delete;
  User& operator=(const User&) = delete;

  // Performs one operation and returns its number in the history. `bytes` is a put's content.
  Task<size_t> perform(Operation operation, Buffer bytes);
  // Stats the file, then puts on condition that its version is unchanged. If there is no file,
  // performs an ordinary put.
  Task<size_t> replace(Operation put, Buffer bytes);
  // Another user of the same client.
  std::unique_ptr<User> companion() {
    return std::make_unique<User>(clock_, env_, client_, record_);
  }
  Env& env() { return env_; }
  Instant now() const { return clock_.now(); }  // the run's time, not the host's clock
  Record& record() { return record_; }

 private:
  Task<Result<LogIndex>> put(size_t number, Buffer bytes);
  Task<Result<LogIndex>> get(size_t number);
  Task<Result<LogIndex>> stat(size_t number);
  Task<Result<LogIndex>> list(size_t number);
  Task<Result<LogIndex>> use(size_t number);
  Task<Result<LogIndex>> set_attributes(size_t number);
  Task<Result<LogIndex>> call(size_t number, Buffer bytes);
  Operation& at(size_t number) { return record_.history.at(number); }

  const RunClock& clock_;
  Env& env_;
  Record& record_;
  size_t asking_ = 0;     // the number of the operation in flight
  nodes::Client client_;  // a view of the client passed to the constructor
};

}  // namespace dogfs::sim
