#include "tools/dogfs/session/broken_pipe_stop.h"

#include <atomic>
#include <csignal>

#include <fcntl.h>
#include <unistd.h>

namespace dogfs::tool {
namespace {

std::atomic<bool> pipe_is_broken = false;

// A second SIGTERM would end the process at once. A process that SIGPIPE kills prints no error.
void stop_for_broken_pipe(int /*signal*/) {
  if (pipe_is_broken.exchange(true)) return;
  ::dup2(::open("/dev/null", O_WRONLY | O_CLOEXEC), STDERR_FILENO);
  (void)std::raise(SIGTERM);
}

}  // namespace

BrokenPipeStop::BrokenPipeStop() : before_(std::signal(SIGPIPE, stop_for_broken_pipe)) {
  if (before_ == SIG_IGN) (void)std::signal(SIGPIPE, SIG_IGN);
}

BrokenPipeStop::~BrokenPipeStop() {
  (void)std::signal(SIGPIPE, before_);
  if (pipe_is_broken) (void)std::raise(SIGPIPE);
}

}  // namespace dogfs::tool
