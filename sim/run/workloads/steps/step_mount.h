#pragma once
// StepMount: the mount through which a client performs the steps `cat`. It mounts the root at the
// first such step, and keeps its caches and leases until its process ends. One thread.

#include <memory>
#include <optional>
#include <string>

#include "core/env/event.h"
#include "core/env/nursery.h"
#include "nodes/client/client.h"

namespace dogfs::sim {

namespace posix {
class Kernel;
}

class StepMount {
 public:
  // The caller runs `client`.
  StepMount(Env& env, nodes::Client& client);
  ~StepMount();

  // Opens the file, reads it to its end, and closes it. The mount's task runs in `tasks`, which
  // must end before this object.
  Task<Result<std::string>> read(std::string path, Nursery& tasks);

 private:
  Task<> stay_mounted();
  Task<> admit_readers();

  Env& env_;
  nodes::Client& client_;
  std::unique_ptr<posix::Kernel> kernel_;
  bool is_running_ = false;
  bool is_mounted_ = false;
  std::optional<Error> failure_;  // of the latest attempt to mount
  Event changed_;
};

}  // namespace dogfs::sim
