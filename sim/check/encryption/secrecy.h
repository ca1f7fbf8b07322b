#pragma once
// The oracle of encryption at rest. The files of encrypted directories repeat a mark, and no disk
// may hold that mark, or a key. Pure; judges the bytes of one file of a disk at a time.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/base/buffer.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

// As make_bytes(), with the mark in every 32 bytes.
Buffer make_marked_bytes(uint64_t length, uint64_t number);

// `place`: "meta-1:wal-3", for the report.
void check_secrecy(std::string_view place, std::string_view bytes,
                   std::span<const std::string> keys, Violations& violations);

}  // namespace dogfs::sim
