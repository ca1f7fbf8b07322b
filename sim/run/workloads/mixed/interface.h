#pragma once
// Interface: performs a file operation (a JournalStep) through one kind of client, and stores its
// outcome in the step. Performs one step at a time.

#include <memory>

#include "core/env/network.h"
#include "core/env/task.h"
#include "sim/run/workloads/mixed/workspace.h"

namespace dogfs {
class Env;
}
namespace dogfs::nodes {
class Client;
}
namespace dogfs::sim::posix {
class Kernel;
}

namespace dogfs::sim::mixed {

class Interface {
 public:
  virtual ~Interface() = default;
  virtual Task<> perform(Workspace& workspace, JournalStep& step) = 0;
  // Closes the file that this step has opened.
  virtual Task<> close(const JournalStep*) { co_return; }
};

// Returns the interface that calls `client` directly. `client` must outlive it.
std::unique_ptr<Interface> native_interface(nodes::Client& client);
// Returns the interface that sends S3 and REST requests to a gateway.
std::unique_ptr<Interface> gateway_interface(Env& env, Address gateway);
std::unique_ptr<Interface> mount_interface(posix::Kernel& kernel);

}  // namespace dogfs::sim::mixed
