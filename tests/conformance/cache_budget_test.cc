// When new files bypass the page cache, and that they then keep their bytes.
#include "net/disk/cache_budget.h"

#include <string>

#include <fcntl.h>
#include <sys/stat.h>

#include "core/base/limits.h"
#include "core/base/random.h"
#include "net/disk/open_file.h"

#include "tests/temporary_directory.h"

#include "tests/doctest.h"

namespace dogfs::net {
namespace {

constexpr CacheBudget::Clock::time_point kBudgetStart{std::chrono::hours(1)};

void write_mebibytes(CacheBudget& budget, int count, std::chrono::microseconds each) {
  for (int i = 0; i < count; ++i) budget.charge_write(limits::kMiB, each, kBudgetStart);
}

TEST_CASE("a cheap page cache is never bypassed, also if a few writes are slow") {
  CacheBudget budget;
  for (int round = 0; round < 1000; ++round) {
    write_mebibytes(budget, 99, std::chrono::microseconds(500));
    write_mebibytes(budget, 1, std::chrono::milliseconds(10));
    REQUIRE_FALSE(budget.is_spent(false, kBudgetStart));
  }
}

TEST_CASE("a costly page cache takes a burst of data, and little parity") {
  CacheBudget budget;
  write_mebibytes(budget, 100, std::chrono::milliseconds(3));
  CHECK(budget.is_spent(false, kBudgetStart));
  CHECK_FALSE(budget.is_spent(true, kBudgetStart));
  write_mebibytes(budget, 100'000, std::chrono::milliseconds(3));
  CHECK(budget.is_spent(true, kBudgetStart));
  SUBCASE("a pause renews the budget") {
    CHECK(budget.is_spent(true, kBudgetStart + std::chrono::seconds(1)));
    CHECK_FALSE(budget.is_spent(false, kBudgetStart + std::chrono::minutes(1)));
  }
  SUBCASE("reads renew the budget, and save nothing up") {
    budget.credit_read(100'000 * limits::kMiB);
    CHECK_FALSE(budget.is_spent(false, kBudgetStart));
    write_mebibytes(budget, 200, std::chrono::milliseconds(3));
    CHECK(budget.is_spent(true, kBudgetStart));
  }
}

TEST_CASE("a costly page cache stays in use while the written bytes are read") {
  CacheBudget budget;
  for (int round = 0; round < 100; ++round) {
    write_mebibytes(budget, 64, std::chrono::milliseconds(3));
    REQUIRE_FALSE(budget.is_spent(true, kBudgetStart));
    budget.credit_read(64 * limits::kMiB);
  }
}

// Random bytes that begin `shift` bytes behind an aligned address.
Buffer shifted_bytes(Random& random, size_t size, size_t shift) {
  MutableBuffer memory(size + OpenFile::kDeviceBlockBytes + shift);
  const size_t lead = -reinterpret_cast<uintptr_t>(memory.data()) % OpenFile::kDeviceBlockBytes;
  const std::string text = std::to_string(random.next());
  for (size_t i = 0; i < memory.size(); ++i)
    memory.data()[i] = static_cast<uint8_t>(text[i % text.size()] + i / 512);
  return std::move(memory).freeze().slice(lead + shift, size);
}

// A file system without direct output gets the same calls through the page cache.
TEST_CASE("a file that is written directly takes any sequence of writes and reads") {
  const TemporaryDirectory directory;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    const std::string path = directory / std::to_string(seed);
    const int descriptor = ::open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    REQUIRE(descriptor >= 0);
    const bool direct = fcntl(descriptor, F_SETFL, O_DIRECT) == 0;
    const OpenFile file(descriptor, path, {.writes_directly = direct});
    const auto rarely = [&] { return random.below(12) == 0 ? 1 + random.below(5000) : 0; };
    std::string model;
    bool regular = true;
    for (int step = 0; step < 6; ++step) {
      const size_t gap = rarely();
      const size_t excess = rarely();
      const size_t shift = rarely();
      const Buffer bytes = shifted_bytes(random, 128 * limits::kKiB + excess, shift);
      REQUIRE(file.write(model.size() + gap, bytes));
      model.append(gap, '\0').append(bytes.text());
      regular = regular && gap + excess + shift == 0;
      if (regular) CHECK_EQ((fcntl(descriptor, F_GETFL) & O_DIRECT) != 0, direct);
    }
    REQUIRE(file.sync());
    struct stat status{};
    REQUIRE_EQ(fstat(descriptor, &status), 0);
    // Space that was allocated ahead is free again. XFS keeps some of its own after buffered
    // writes.
    if (direct && regular) CHECK_LT(status.st_blocks * 512, model.size() + 128 * limits::kKiB);
    const auto read = file.read(1, model.size());
    REQUIRE(read);
    CHECK((read->text() == std::string_view(model).substr(1)));
  }
}

}  // namespace
}  // namespace dogfs::net
