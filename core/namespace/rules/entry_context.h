#pragma once
// The properties of its log entry that an operation may use. A plain value. Anything else that
// differs between replicas (clocks, addresses, load) must come in the command or in the state.

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/namespace/api/commands.h"

namespace dogfs::metadata {

struct EntryContext {
  LogIndex index;
  WallTime wall;                 // the leader's time, used only for display and object-lock dates
  ClientId client;               // whose session the command came in; 0 for a leader operation
  const Asker* asker = nullptr;  // null: permissions are not checked
  uint64_t holder = 0;           // identifies the key with which the sender authenticated
  uint64_t order = 0;  // logical (Lamport) time, which orders entries across metadata groups
};

inline EntryContext context_of(LogIndex index, const Command& command) {
  return {.index = index,
          .wall = command.wall,
          .client = command.client,
          .asker = command.asker ? &*command.asker : nullptr,
          .holder = command.clearance ? command.clearance->holder : 0};
}

}  // namespace dogfs::metadata
