// Tests the oracle of leases on directories, on hand-made logs.
#include "sim/check/posix/lease_model.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "tests/sim/check/sole_report.h"

#include "tests/doctest.h"

namespace dogfs::sim::posix {
namespace {

// One mount has relied on its lease from about second 10 until second 20.
struct ForgedLease {
  static constexpr uint64_t kHolder = 5;
  static constexpr InodeId kLeased{3}, kUnleased{4};
  static constexpr metadata::FileHandle kLeasedFile{kLeased, InodeId(9)};

  ForgedLease() {
    model.note_use(kHolder, kLeased, 1s, Instant(11s));
    model.note_use(kHolder, kLeased, 10s, Instant(20s));
  }
  static CommittedCommand change_at(Duration when, metadata::Operation operation) {
    return {LogIndex(1),
            {.client = ClientId(1), .request = RequestId(1), .operation = std::move(operation)},
            metadata::InodeChanged{.status = {.file = kLeasedFile, .links = 1}},
            Instant(when)};
  }
  Violations judge(const std::vector<CommittedCommand>& commands) {
    Violations violations;
    judged = model.find_violations(commands, violations);
    return violations;
  }

  const metadata::CreateEntry create{.directory = kLeased};
  LeaseModel model;
  uint64_t judged = 0;
};

TEST_CASE_FIXTURE(ForgedLease, "a directory may change before and after another's lease") {
  CHECK(judge({change_at(9s, create)}).empty());
  CHECK_EQ(judged, 0);
  model.note_use(kHolder, kLeased, 5s, Instant(30s));
  CHECK(judge({change_at(22s, create)}).empty());
  CHECK_EQ(judged, 1);
  check_sole_report(judge({change_at(27s, create)}), Oracle::kPosixModel, "relied on its lease");
}

TEST_CASE_FIXTURE(ForgedLease, "each kind of change under another mount's lease is seen") {
  const std::vector<metadata::Operation> changes{
      create,
      metadata::RemoveEntry{.directory = kLeased},
      metadata::LinkEntry{.directory = kLeased, .linked = {.file = {kUnleased, InodeId(8)}}},
      metadata::LinkEntry{.directory = kUnleased, .linked = {.file = kLeasedFile}},
      metadata::MoveEntry{.from_directory = kLeased, .to_directory = kUnleased},
      metadata::MoveEntry{.from_directory = kUnleased, .to_directory = kLeased},
      metadata::WriteInode{.inode = {.file = kLeasedFile},
                           .bytes = metadata::ContentChange{.ranges = {{0, 1}}}}};
  for (const metadata::Operation& change : changes) {
    INFO(metadata::operation_name(change));
    check_sole_report(judge({change_at(15s, change)}), Oracle::kPosixModel, "relied on its lease");
  }
}

TEST_CASE_FIXTURE(ForgedLease, "a lease allows its holder's changes, refusals and retries") {
  const metadata::CreateEntry own{.directory = kLeased, .lease_token = kHolder};
  CHECK(judge({change_at(15s, own)}).empty());
  CHECK(judge({change_at(15s, metadata::CreateEntry{.directory = kUnleased})}).empty());
  CHECK(judge({change_at(9s, create), change_at(15s, create)}).empty());
  CommittedCommand refused = change_at(15s, create);
  std::get<metadata::InodeChanged>(*refused.response).obstacle = metadata::Obstacle::kQuota;
  CHECK(judge({refused}).empty());
}

TEST_CASE_FIXTURE(ForgedLease, "a mount that relied on leases after their end is seen") {
  model.note_use(kHolder, InodeId(), {}, Instant(21s));
  check_sole_report(judge({}), Oracle::kPosixModel, "leases that the leader had ended");
}

}  // namespace
}  // namespace dogfs::sim::posix
