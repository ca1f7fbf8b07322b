#include "tools/dogfs/cli/progress.h"

#include <cstdio>

#include <unistd.h>

#include "core/env/env.h"
#include "tools/dogfs/cli/output.h"

namespace dogfs::tool {

Progress::Progress(Env& env, const Output& output, std::optional<uint64_t> total_bytes,
                   uint64_t files)
    : env_(env),
      visible_(!output.json() && ::isatty(STDERR_FILENO)),
      begin_(env.now()),
      shown_(begin_) {
  state_.total_bytes = total_bytes;
  state_.total_files = files;
}

Progress::~Progress() { wipe(); }

void Progress::wipe() {
  if (any_) fmt::print(stderr, "\r\033[K");
  any_ = false;
}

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
  any_ = true;
  state_.elapsed = now - begin_;
  fmt::print(stderr, "\r\033[K{}", transfer_text(state_));
  std::fflush(stderr);
}

}  // namespace dogfs::tool
