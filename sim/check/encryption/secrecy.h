#pragma once
// The oracle of encryption at rest. The files of encrypted directories repeat a plaintext marker,
// and no disk may hold that marker, or a key. Pure; checks the bytes of one file of a disk at a
// time.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/base/buffer.h"
#include "sim/check/violation.h"

namespace dogfs::sim {

// Like make_bytes(), but every 32 bytes contain the plaintext marker.
Buffer make_marked_bytes(uint64_t length, uint64_t number);

// Reports a plaintext marker or a key in `bytes`. `place` names the file, as in "meta-1:wal-3".
void check_secrecy(std::string_view place, std::string_view bytes,
                   std::span<const std::string> keys, Violations& violations);

}  // namespace dogfs::sim
