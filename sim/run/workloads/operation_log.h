#pragma once
// OperationLog: where workloads report the operations of their clients. The limits in `expect`, the
// service table and the viewer's page of a run are made from it. It causes no event and uses no
// random number. Owned by the run, outlives the processes; one thread.

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/error.h"
#include "core/env/task.h"
#include "sim/check/service/sample.h"
#include "sim/world/run_clock.h"

namespace dogfs::sim {

class ErrorJudge;
class Recording;

class OperationLog {
 public:
  struct Call {
    std::string client;     // the client's host; empty for a checker, whose calls are omitted
    std::string_view kind;  // the operation's type, such as "put"; see Sample::kind
    bool changes = false;
    std::string text;  // the viewer's label, such as "fsync /bucket/table-1"
  };

  OperationLog(const RunClock& clock, ErrorJudge& errors) : clock_(clock), errors_(errors) {}

  // Returns the number for end(). An operation that never ends, because its client died, is shown
  // but not measured.
  size_t begin(Call call);
  void end(size_t number, Sample::End how, std::string answer = {});
  // These overloads distinguish valid errors, such as "not found", from failures of the cluster.
  void end(size_t number, const Error& error);
  void end(size_t number, int error_number);
  void leave_out(size_t number) { entries_.at(number).sample.client.clear(); }

  // Awaits `task`, which returns a Result or a mount::ErrnoResult, and logs it as one operation.
  template <class Answer>
  Task<Answer> timed(Call call, Task<Answer> task) {
    const size_t number = begin(std::move(call));
    Answer answer = co_await std::move(task);
    if (answer)
      end(number, Sample::End::kDone);
    else
      end(number, answer.error());
    co_return answer;
  }

  void sample(std::vector<Sample>& samples) const;
  void record(Recording& recording) const;

 private:
  struct Entry {
    Sample sample;
    std::string text;
    std::string answer = {};
  };

  const RunClock& clock_;
  ErrorJudge& errors_;
  std::vector<Entry> entries_;
};

}  // namespace dogfs::sim
