#include "sim/check/groups/merged_log.h"

#include <map>
#include <string>

#include "core/base/limits.h"
#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/slots.h"
#include "core/namespace/partition/steps.h"
#include "core/namespace/store/groups/packing.h"
#include "core/namespace/store/schema.h"
#include "core/namespace/store/tables.h"
#include "sim/check/groups/exported_names.h"
#include "sim/check/groups/leaderless_period.h"
#include "sim/check/groups/merged_history.h"
#include "sim/check/groups/outcome_watch.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

constexpr GroupId kUpperGroup{0x8000};

// The root group splits with its entry 2. Then the groups commit in turn, one entry a second.
//
//   merged   1    2    3    4    5
//   entry   0/1  0/2  up/3  0/3  up/4
struct SplitLogs {
  Violations violations;
  std::map<GroupId, RaftSafety> ledgers;
  std::vector<FirstCommit> order;
  std::map<std::string, metadata::Command, std::less<>> commands;  // by payload
  MergedLog log{order, [this](GroupId id) -> const RaftSafety& { return ledger(id); },
                [this](const raft::Entry& entry) -> Result<metadata::Command> {
                  return commands.find(entry.payload.text())->second;
                },
                violations};

  SplitLogs() {
    commands["create"].operation =
        metadata::CreateCluster{.cluster = ClusterId(7),
                                .policy = *placement::Policy::parse("rep-1"),
                                .block_bytes = limits::kBlockBytesMin,
                                .cell_bytes = 4096,
                                .version = metadata::kGroupsVersion};
    commands["split"].operation = metadata::as_operation(metadata::SplitGroup{.at = Slot(0x8000)});
    commit(kRootGroup, 1, "create");
    commit(kRootGroup, 2, "split");
    commit(kUpperGroup, 3);
    commit(kRootGroup, 3);
    commit(kUpperGroup, 4);
  }
  RaftSafety& ledger(GroupId id) { return ledgers.try_emplace(id, violations).first->second; }
  void commit(GroupId group, uint64_t index, std::string_view command = {}) {
    const auto kind = command.empty() ? raft::EntryKind::kNoop : raft::EntryKind::kNormal;
    ledger(group).committed({}, {.index = LogIndex(index),
                                 .term = Term(1),
                                 .kind = kind,
                                 .payload = Buffer::copy(command)});
    order.push_back({group, Instant(std::chrono::seconds(order.size() + 1))});
  }
  // Returns the merged index of a stat that began at `began` and read the upper group at `index`.
  LogIndex read_at(uint64_t index, Duration began) {
    log.finish();
    Operation stat;
    stat.act = Act::kStat;
    stat.outcome = Outcome::kDone;
    stat.began = Instant(began);
    stat.position = metadata::make_group_position(kUpperGroup, LogIndex(index));
    History history;
    history.begin(stat);
    return merge_history(history, log, violations).operations().front().position;
  }
};

TEST_CASE("the entries of two groups are numbered in the order of their commits") {
  SplitLogs logs;
  logs.log.finish();
  CHECK(logs.violations.empty());
  CHECK(logs.log.is_whole());
  CHECK(logs.log.check_groups().has_value());
  CHECK_EQ(logs.log.commands().size(), 1);
  CHECK(logs.log.merged(LogIndex(3)) == LogIndex(4));
  CHECK(logs.log.merged(metadata::make_group_position(kUpperGroup, LogIndex(2))) == LogIndex(2));
  CHECK(logs.log.merged(metadata::make_group_position(kUpperGroup, LogIndex(4))) == LogIndex(5));
  CHECK(logs.log.state().stat("/").has_value());
}

TEST_CASE("a new group whose first state is not what its parent gave is seen") {
  SplitLogs logs;
  logs.ledger(kUpperGroup).applied({}, LogIndex(2), 1);
  logs.log.finish();
  CHECK_EQ(logs.violations.count(Oracle::kStateDigest), 1);
}

TEST_CASE("a group that no split has made is seen") {
  SplitLogs logs;
  logs.commit(GroupId(5), 3);
  logs.log.finish();
  CHECK_EQ(logs.violations.count(Oracle::kCommittedLedger), 1);
}

TEST_CASE("a read stands behind all that other groups had committed when it began") {
  SplitLogs logs;
  CHECK_EQ(logs.read_at(3, 500ms), LogIndex(3));
  CHECK_EQ(logs.read_at(3, 4500ms), LogIndex(4));
  CHECK(logs.violations.empty());
}

TEST_CASE("a read that missed an entry of its own group is seen, and one from no entry") {
  SplitLogs logs;
  logs.read_at(3, 5500ms);
  CHECK_EQ(logs.violations.count(Oracle::kLinearizability), 1);
  logs.read_at(9, 5500ms);
  CHECK_EQ(logs.violations.count(Oracle::kLinearizability), 2);
}

TEST_CASE("an export with a published file that has no name is seen") {
  metadata::FileRow file;
  file.state = metadata::FileState::kPublished;
  file.policy = *placement::Policy::parse("rep-1");
  const metadata::FileHandle handle{metadata::kRootDirectory, InodeId(9)};
  Violations violations;
  check_exported_names({}, violations);
  CHECK(violations.empty());
  check_exported_names({{metadata::key::file(handle), metadata::encode(file)}}, violations);
  CHECK_EQ(violations.count(Oracle::kInvariants), 1);
}

// The root group decides a transaction that writes one row of the upper group.
struct WatchedOutcome {
  static constexpr LogIndex kSince{7};
  const metadata::TransactionId id{kRootGroup, Term(1), 1};
  const std::string row = metadata::key::directory(InodeId(9));
  const metadata::CommittedWrites outcome{
      .group = kUpperGroup, .since = kSince, .writes = {{row, {}}}};
  Violations violations;
  std::map<GroupId, metadata::Tables> groups;
  OutcomeWatch watch{[this](GroupId group) -> const metadata::Tables& { return groups[group]; },
                     violations};

  void lock(const std::string& key) {
    metadata::LockRow locked{.since = kSince, .claim = {}};
    locked.claim.exclusive.add({metadata::KeyInterval::of(key)});
    groups[kUpperGroup].store().put_row(metadata::key::lock(kUpperGroup, id),
                                        metadata::pack(locked));
  }
  void decide() {
    groups[kRootGroup].store().put_row(metadata::key::decision(id),
                                       metadata::pack(metadata::DecisionRow{{outcome}}));
    watch.follow(kRootGroup, {});
  }
  void unlock(std::optional<metadata::CommittedWrites> brought) {
    groups[kUpperGroup].store().put_row(metadata::key::lock(kUpperGroup, id), std::nullopt);
    const metadata::UnlockRows step{id, std::move(brought)};
    watch.follow(kUpperGroup, {.operation = metadata::as_operation(step)});
  }
  uint64_t breaches() const { return violations.count(Oracle::kInvariants); }
};

TEST_CASE("only its outcome releases the lock of a decided transaction") {
  for (const bool brings : {true, false}) {
    WatchedOutcome transaction;
    transaction.lock(transaction.row);
    transaction.decide();
    transaction.unlock(brings ? std::optional(transaction.outcome) : std::nullopt);
    transaction.unlock(std::nullopt);
    CHECK_EQ(transaction.breaches(), brings ? 0 : 1);
  }
}

TEST_CASE("a decision is seen whose lock was dropped, or does not cover its writes") {
  WatchedOutcome dropped;
  dropped.lock(dropped.row);
  dropped.unlock(std::nullopt);
  dropped.decide();
  CHECK_EQ(dropped.breaches(), 1);
  WatchedOutcome uncovered;
  uncovered.lock(metadata::key::directory(InodeId(8)));
  uncovered.decide();
  CHECK_EQ(uncovered.breaches(), 1);
}

TEST_CASE("a group may lack a leader only while a majority is unwell, or soon after") {
  const auto breaches = [](Duration from, Duration until) {
    Violations violations;
    check_leaderless({{.when = Instant(10s), .well = false},
                      {.when = Instant(30s), .well = true},
                      {.when = Instant(35s), .well = true, .by_hand = true}},
                     {{kUpperGroup, Instant(from), Instant(until)}}, 8s, violations);
    return violations.count(Oracle::kLiveness);
  };
  CHECK_EQ(breaches(3s, 37s), 0);
  CHECK_EQ(breaches(1s, 37s), 1);
  CHECK_EQ(breaches(3s, 39s), 1);
}

// Feeds the log entries of one request to a RequestWatch, after a group split at merged index 5.
struct WatchedRequest {
  Violations violations;
  RequestWatch watch{violations};

  WatchedRequest() { watch.split_off(kUpperGroup, LogIndex(5)); }
  void answer(GroupId group, uint64_t merged, metadata::Reply reply) {
    metadata::Command command{.client = ClientId(1), .request = RequestId(1)};
    command.operation = metadata::MakeDirectory{.path = "/d"};
    watch.follow(group, {LogIndex(merged), std::move(command), std::move(reply)});
  }
  void expire(GroupId group, uint64_t merged) {
    const metadata::Command command{.operation = metadata::ExpireSession{.client = ClientId(1)}};
    watch.follow(group, {LogIndex(merged), command, metadata::Done{}});
  }
  uint64_t breaches() const { return violations.count(Oracle::kExactlyOnce); }
};

TEST_CASE("a request that was referred must not be applied") {
  WatchedRequest request;
  request.answer(kRootGroup, 6, metadata::Elsewhere{});
  request.answer(kRootGroup, 7, metadata::Elsewhere{});
  CHECK_EQ(request.breaches(), 0);
  request.answer(kRootGroup, 8, metadata::Done{});
  CHECK_EQ(request.breaches(), 1);
}

TEST_CASE("a new group repeats only answers from before its split") {
  for (const auto& [first, breaches] : {std::pair{4, 0}, {6, 1}}) {
    WatchedRequest request;
    request.answer(kRootGroup, static_cast<uint64_t>(first), metadata::Done{});
    request.answer(kUpperGroup, 7, metadata::Done{});
    CHECK_EQ(request.breaches(), breaches);
  }
}

TEST_CASE("a request must not outlive the session that applied it") {
  WatchedRequest request;
  request.answer(kUpperGroup, 6, metadata::Done{});
  request.expire(kRootGroup, 7);
  request.answer(kUpperGroup, 8, metadata::Done{});
  CHECK_EQ(request.breaches(), 0);
  request.expire(kUpperGroup, 9);
  request.answer(kUpperGroup, 10, metadata::Done{});
  CHECK_EQ(request.breaches(), 1);
}

}  // namespace
}  // namespace dogfs::sim
