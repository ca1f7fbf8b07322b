// Tests the oracle for pins (leases that keep removed files readable), on hand-made logs.
#include "sim/check/reads/pins.h"

#include <chrono>
#include <cstdint>
#include <utility>
#include <vector>

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

constexpr metadata::FileHandle kPinnedFile{InodeId(1), InodeId(7)};
constexpr metadata::FileHandle kPinLease{InodeId(1), InodeId(8)};
constexpr ClientId kPinHolder{3};

// The entry with index n is committed in second n. The file is pinned in second 1.
struct PinnedLog {
  PinnedLog() {
    add(1, metadata::HoldFile{kPinnedFile, {}}, metadata::UploadStarted{.file = kPinLease});
  }
  void add(uint64_t second, metadata::Operation operation,
           metadata::Response response = metadata::Done{}) {
    commands.push_back({LogIndex(second),
                        {.client = kPinHolder, .operation = std::move(operation)},
                        std::move(response)});
  }
  uint64_t count(Oracle oracle, std::vector<PinnedFailure> failures) const {
    Violations violations;
    const auto second = [](LogIndex index) { return Instant(std::chrono::seconds(index.value)); };
    check_pins({std::move(failures), second, Instant(30s)}, commands, violations);
    return violations.count(oracle);
  }
  bool excuses_failure_at(Duration when) const {
    return count(Oracle::kDurability, {{kPinnedFile.file, "/f", Instant(when), "gone"}}) == 0;
  }

  std::vector<CommittedCommand> commands;
};

TEST_CASE("a pinned file may be gone only after its pin has expired") {
  const std::vector<metadata::Operation> ends = {metadata::ExpireLease{kPinLease, Epoch(1)},
                                                 metadata::ExpireSession{kPinHolder, Epoch(1)}};
  for (const metadata::Operation& end : ends) {
    PinnedLog log;
    log.add(5, metadata::ExpireSession{ClientId(4), Epoch(1)});
    CHECK_FALSE(log.excuses_failure_at(20s));
    log.add(10, end);
    CHECK_FALSE(log.excuses_failure_at(9s));
    CHECK(log.excuses_failure_at(20s));
  }
}

TEST_CASE("a pin that is kept for long must be renewed") {
  for (const bool renewed : {false, true}) {
    PinnedLog log;
    if (renewed) log.add(11, metadata::RenewLease{kPinLease, Epoch(1)});
    log.add(50, metadata::AbandonUpload{kPinLease, Epoch(1)});
    CHECK_EQ(log.count(Oracle::kExpiry, {}), renewed ? 0 : 1);
  }
}

}  // namespace
}  // namespace dogfs::sim
