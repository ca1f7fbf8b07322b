#pragma once
// WriteHolds: the paths whose writers a group's leader delays, so that a read of several groups can
// find its rows unchanged. A hold is only in memory and ends by itself. No answer depends on it:
// the read checks its rows either way. Owned by the MetadataGroup; one thread.

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "core/env/env.h"
#include "core/env/event.h"
#include "core/namespace/api/commands.h"
#include "core/namespace/store/groups/group_rows.h"

namespace dogfs::nodes {

// Paths that begin with `prefix`, from `from` to `to`. The path of an object is /BUCKET/KEY.
struct HeldPaths {
  std::string prefix = {};  // empty: every command is held, also those of the leader
  std::string from = {};
  std::optional<std::string> to = {};
  auto fields(this auto& self) { return std::tie(self.prefix, self.from, self.to); }
};

class WriteHolds {
 public:
  // A reader's hold on writers expires this long after it was last placed. No command waits longer.
  static constexpr Duration kLease = std::chrono::milliseconds(750);

  // `lease` gives kLease, or more on slow links.
  WriteHolds(Env& env, std::function<Duration()> lease)
      : env_(env), lease_(std::move(lease)), released_(env) {}

  void place(const metadata::TransactionId& reader, HeldPaths paths);
  void release(const metadata::TransactionId& reader);
  // The readers whose holds delay the operation now. It waits for these, and for no later reader.
  using Readers = std::vector<metadata::TransactionId>;
  Readers readers_blocking(const metadata::Operation& operation);
  Task<> wait_for(Readers readers);

 private:
  struct Hold {
    HeldPaths paths;
    Instant until;
  };

  Env& env_;
  const std::function<Duration()> lease_;
  Event released_;
  std::map<metadata::TransactionId, Hold> holds_;
};

}  // namespace dogfs::nodes
