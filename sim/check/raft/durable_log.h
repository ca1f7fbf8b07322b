#pragma once
// Parses the durable contents of an append log from its file, by the documented format
// (core/chunk/README.md). Shares no code with the servers' reader. Pure.

#include <cstdint>
#include <string>

#include "core/base/error.h"
#include "core/chunk/append_file.h"

namespace dogfs::sim {

struct DurableLog {
  Epoch sealed;
  std::string bytes;  // the block's bytes that the valid batches hold
  uint64_t end = 0;   // the file offset at which the valid batches end
};

// Returns kCorrupt if the file lacks the header for `identity`.
Result<DurableLog> read_log(const chunk::ShardIdentity& identity, ByteView file);

}  // namespace dogfs::sim
