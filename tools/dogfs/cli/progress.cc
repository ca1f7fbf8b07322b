#include "tools/dogfs/cli/progress.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include "core/env/env.h"
#include "tools/dogfs/cli/output.h"

namespace dogfs::tool {
namespace {

size_t stderr_columns() {
  constexpr size_t kUsualColumns = 80;
  winsize size{};
  const bool known = ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
  return known ? size.ws_col : kUsualColumns;
}

}  // namespace

Progress::Progress(Env& env, Output& output, std::optional<uint64_t> total_bytes, uint64_t files)
    : env_(env),
      output_(output),
      visible_(!output.json() && ::isatty(STDERR_FILENO)),
      begin_(env.now()),
      shown_(begin_) {
  state_.total_bytes = total_bytes;
  state_.total_files = files;
}

Progress::~Progress() { output_.wipe_progress(); }

std::function<void(uint64_t bytes)> Progress::callback() {
  if (!visible_) return {};
  return [this, before = uint64_t{0}](uint64_t bytes) mutable {
    state_.bytes += bytes - before;
    before = bytes;
    show();
  };
}

void Progress::file_done() {
  ++state_.files;
  if (visible_) show();
}

void Progress::show() {
  const Instant now = env_.now();
  if (now - shown_ < 100ms) return;
  shown_ = now;
  state_.elapsed = now - begin_;
  output_.show_progress(transfer_text(state_, stderr_columns()));
}

}  // namespace dogfs::tool
