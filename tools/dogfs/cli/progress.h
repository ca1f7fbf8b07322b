#pragma once
// Progress: a bar on stderr that tells how far a transfer is and how long it still takes, when
// stderr is a terminal and nobody asked for JSON. It is wiped when the object goes. One thread.

#include <cstdint>
#include <functional>
#include <optional>

#include "tools/dogfs/cli/text/progress_text.h"

namespace dogfs {
class Env;
}

namespace dogfs::tool {

class Output;

class Progress {
 public:
  // `files`: of how many; 0 when it is about one.
  Progress(Env& env, Output& output, std::optional<uint64_t> total_bytes, uint64_t files = 0);
  ~Progress();
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  // For one file: to be called with its bytes so far. Empty when there is nobody to see it.
  std::function<void(uint64_t bytes)> callback();
  void file_done();

 private:
  void show();

  Env& env_;
  Output& output_;
  const bool visible_;
  const Instant begin_;
  Instant shown_;
  TransferState state_;
};

}  // namespace dogfs::tool
