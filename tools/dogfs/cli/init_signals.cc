#include "tools/dogfs/cli/init_signals.h"

#include <csignal>
#include <tuple>

#include <unistd.h>

namespace dogfs::tool {
namespace {

// Re-raises the signal, which kills a forked child. Process 1 survives that, and exits instead.
void end_as_after_signal(int number) {
  std::ignore = std::raise(number);
  ::_exit(128 + number);
}

}  // namespace

void end_on_signals_as_init() {
  if (::getpid() != 1) return;
  struct sigaction ending{};
  ending.sa_handler = end_as_after_signal;
  ending.sa_flags = static_cast<int>(SA_RESETHAND | SA_NODEFER);
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
    struct sigaction now{};
    if (::sigaction(number, nullptr, &now) == 0 && now.sa_handler == SIG_DFL)
      ::sigaction(number, &ending, nullptr);
  }
}

}  // namespace dogfs::tool
