#pragma once
// Workspace: a few paths that all clients of the mixed workload share, and their journal.
// Workspaces: all those of a run, with the clock and the inventories. Owned by the workload; both
// outlive the processes.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/buffer.h"
#include "core/base/random.h"
#include "sim/check/mixed/journal.h"
#include "sim/check/mixed/oracles.h"
#include "sim/world/run_clock.h"

namespace dogfs::sim::mixed {

class Workspace {
 public:
  Workspace(size_t number, Random random);

  Records new_records(uint64_t count);
  Buffer encode(const Records& records) const;
  Records decode(std::string_view bytes) const;
  // The newest inventory. It guides the choice of steps, and may be out of date.
  const Inventory& latest() const;
  // A change that is in flight; null if there is none.
  const JournalStep* change_in_flight() const;
  // Whether the journal is too long, or a change of unknown outcome would obscure further steps.
  bool is_used_up(Instant now) const;

  std::vector<std::string> tops;  // two buckets, and a directory that is no bucket
  std::vector<std::string> directories;
  std::vector<std::string> paths;
  bool is_secret = false;  // always encrypted; records contain the marker of secrecy.h
  bool is_ready = false;
  Journal journal;

 private:
  const size_t number_;
  std::vector<Buffer> records_;                   // each record's bytes, by record number
  std::map<std::string_view, uint32_t> numbers_;  // the inverse of `records_`
};

class Workspaces {
 public:
  // Returns each group's committed metadata; empty while the newest entries are unknown.
  using Rows = std::function<GroupTables()>;
  Workspaces(const RunClock& clock, Rows rows);

  // Returns the run's time, adjusted to be later than the previous result.
  Instant now();
  std::optional<Inventory> inventory_of(const Workspace& workspace) const;
  std::vector<Workspace*> in_use();

  std::deque<Workspace> all;
  SharedRunFacts surroundings;
  Tally tally;

 private:
  const RunClock& clock_;
  const Rows rows_;
  Instant last_time_;
};

template <class Items>
const auto& pick(const Items& items, Random& random) {
  return items[random.below(std::size(items))];
}

}  // namespace dogfs::sim::mixed
