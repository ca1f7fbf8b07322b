#pragma once
// Sends a record again while its first try is still in flight. An Appender does that only when its
// connection breaks within these few milliseconds.

#include <cstdint>
#include <functional>
#include <string>

#include "core/env/task.h"
#include "nodes/client/client.h"

namespace dogfs::sim {

// Sends `record` two or three times to the file's primary, and calls `stored` with the offset at
// each acknowledgement. Without an acknowledgement the outcome is unknown. Seals no block.
Task<> send_repeatedly(nodes::Client& client, std::string path, Buffer record,
                       std::function<void(metadata::FileHandle, uint64_t offset)> stored);

}  // namespace dogfs::sim
