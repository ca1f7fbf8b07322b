#pragma once
// Descriptors: how many files and connections this program may have open at a time. It is one limit
// for the whole program, whatever runs in it; at the limit, disk calls fail with kUnavailable and
// listeners wait.

#include <cstddef>

namespace dogfs::net {

// Raises the limit on open descriptors to the system's maximum; systemd and shells default to 1024
// for the sake of old programs. Call it once, at the start of the program.
void raise_descriptor_limit();
// The current limit on open descriptors.
size_t descriptor_limit();

}  // namespace dogfs::net
