#pragma once
// The only deadline for tests that wait in real time. It detects hangs and must never test speed,
// so it is far longer than any step takes on a slow, busy machine. patience.py has the same value.

#include <chrono>

namespace dogfs::test {

inline constexpr std::chrono::seconds kPatience{600};

}  // namespace dogfs::test
