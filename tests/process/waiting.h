#pragma once
// comes_true(): waits for what a cluster does by itself. A minute is long on any machine; whoever
// waits in vain has found a fault.

#include <chrono>
#include <thread>

namespace dogfs::test {

template <class Condition>
bool comes_true(Condition condition) {
  constexpr std::chrono::seconds kPatience{60};
  const auto end = std::chrono::steady_clock::now() + kPatience;
  while (!condition()) {
    if (std::chrono::steady_clock::now() >= end) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  return true;
}

}  // namespace dogfs::test
