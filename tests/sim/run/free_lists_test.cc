// Tests the free lists that cache allocations. This test program links them as dogfs does.
#include "tools/free_lists/free_lists.h"

#include <algorithm>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "core/base/random.h"
#include "core/base/thread_work.h"
#include "core/env/task.h"

#include "tests/sanitizer.h"

#include "tests/doctest.h"

namespace dogfs::tool {
namespace {

Task<> never_started() { co_return; }

TEST_CASE("frames and other allocations are counted apart" * doctest::skip(kSanitized)) {
  std::vector<Task<>> tasks;
  const ThreadWork before = thread_work;
  tasks.reserve(1);
  tasks.push_back(never_started());
  const ThreadWork after = thread_work;
  CHECK_EQ(after.frames - before.frames, 1);
  CHECK_EQ(after.allocations - before.allocations, 1);
}

TEST_CASE("blocks of all sizes keep their bytes, also when another thread frees them" *
          doctest::skip(kSanitized)) {
  std::vector<std::string> blocks(2000);
  const auto churn = [&blocks](uint64_t seed) {
    const Task<> opens_the_lists = never_started();
    Random random(seed);
    size_t spoiled = 0;
    for (int i = 0; i < 20'000; ++i) {
      std::string& block = blocks[random.below(blocks.size())];
      const auto filler = static_cast<char>(block.size());
      spoiled += block.size() - static_cast<size_t>(std::ranges::count(block, filler));
      const size_t size = random.below(uint64_t{16} << random.below(11));
      std::string(size, static_cast<char>(size)).swap(block);
      if (i % 5000 == 0) empty_free_lists();
    }
    CHECK_EQ(spoiled, 0);
  };
  churn(1);
  std::thread(churn, 2).join();
  churn(3);
}

}  // namespace
}  // namespace dogfs::tool
