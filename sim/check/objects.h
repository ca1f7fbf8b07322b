#pragma once
// Objects: what clients of the gateway were told of keys, and whether one order of their requests
// explains it. Each key is an object of its own for that, so a history falls into short ones, which
// are searched (linearization_search.h). No log is asked: an object may take several entries.
//
// Judged: each read gives what some write stored, whole (kWrongBytes); reads, writes, removals,
// conditions and listings of each key fit one order that respects real time
// (kLinearizationSearch); and what was acknowledged is there in the end (kDurability).

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

enum class ObjectAct : uint8_t { kPut, kPutIfAbsent, kRemove, kGet, kList };

struct ObjectRequest {
  ObjectAct act = ObjectAct::kGet;
  std::string key;
  // Of a write its number, which its bytes tell; of a read that of the write it saw, 0 for none.
  uint64_t content = 0;
  bool refused = false;  // by its condition
  bool open = true;      // no answer came, or one that says nothing
  Instant began{};
  Instant ended = kNever;
};

struct ObjectHistory {
  std::vector<ObjectRequest> requests;
  std::vector<std::string> wrong;  // what no write stored
  uint64_t done() const;
};

// Returns how many keys were not decided.
uint64_t check_objects(const ObjectHistory& history, Violations& violations);

}  // namespace dogfs::sim
