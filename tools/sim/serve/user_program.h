#pragma once
// UserProgram: a shell command that runs beside a served cluster, with the variables by which the
// SDKs of AWS find its endpoint.

#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

#include "core/base/error.h"
#include "tools/harness/dogfs/sim.h"

namespace dogfs::tool {

// The environment variables that point AWS SDKs at the endpoint, each as "NAME=value".
std::vector<std::string> variables_for(const SimulatedCluster::Endpoint& endpoint,
                                       const std::string& bucket);

class UserProgram {
 public:
  // Starts the command without the user's AWS endpoints and credentials, so that no request leaves
  // the machine. Fails with kIo.
  static Result<UserProgram> start(const std::string& command, std::vector<std::string> variables);

  // The exit code as a shell gives it, once the command has ended.
  std::optional<int> exit_code();
  // Sends the signal to the shell and to every process below it.
  void send(int signal) const;

 private:
  explicit UserProgram(pid_t pid) : pid_(pid) {}

  pid_t pid_;
  std::optional<int> exit_code_;
};

}  // namespace dogfs::tool
