#pragma once
// eventually(): blocks the calling thread and polls a condition. False means a hang: the condition
// did not hold within kPatience.

#include <chrono>
#include <thread>

#include "tests/patience.h"

namespace dogfs::test {

template <class Condition>
bool eventually(Condition condition) {
  const auto end = std::chrono::steady_clock::now() + kPatience;
  while (!condition()) {
    if (std::chrono::steady_clock::now() >= end) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  return true;
}

}  // namespace dogfs::test
