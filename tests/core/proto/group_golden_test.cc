// Golden bytes of the messages and rows that only a partitioned cluster has.
#include <set>

#include "core/namespace/partition/read_set.h"
#include "core/namespace/partition/steps.h"
#include "core/namespace/store/groups/packing.h"
#include "core/proto/namespace_codec.h"

#include "tests/core/proto/golden.h"
#include "tests/core/proto/golden_examples.h"

#include "tests/doctest.h"

namespace dogfs::proto {
namespace {

using namespace metadata;  // steps, transactions and rows

template <class T>
void check_packed(Golden& golden, const std::string& name, const T& value) {
  const std::string bytes = pack(value);
  golden.check(name, bytes);
  const auto back = unpack<T>(bytes);
  REQUIRE_MESSAGE(back.has_value(), name);
  CHECK_EQ(pack(*back), bytes);
}

TransactionId transaction_example(DistinctValues& next) { return {next, next, next}; }

LockSet claim_example(DistinctValues& next) {
  LockSet claim;
  claim.shared.intervals = {{"a", "b"}, {"c", "d"}};
  claim.exclusive.intervals = {{"e", "f"}};
  claim.sums = {InodeId(5), InodeId(uint64_t(next))};
  return claim;
}

CommittedWrites outcome_example(DistinctValues& next) {
  return {
      .group = next,
      .since = next,
      .order = next,
      .writes = {{next.text("key"), next.text("value"), next}, {next.text("key"), std::nullopt}}};
}

TEST_CASE("routes have the bytes that they always had") {
  Golden golden("routes");
  DistinctValues next;
  const Route route{next, next, next};
  const Command command{.client = next,
                        .request = next,
                        .operation = Truncate{.path = "/a", .length = 7},
                        .route = route,
                        .transaction = next.text("transaction")};
  golden.check("command", encode_command(command));
  CHECK((decode_command(encode_command(command)) == command));
  // A route to the root group has only default values, but must not be decoded as absent.
  const Command to_root{.operation = Truncate{}, .route = Route{}};
  golden.check("command.root", encode_command(to_root));
  CHECK((decode_command(encode_command(to_root)) == to_root));
  const Question question{StatQuery{"/a"}, asker_example(), route};
  golden.check("question", encode_query(question));
  CHECK((decode_query(encode_query(question)) == question));
  golden.finish();
}

TEST_CASE("steps of groups and transactions have the bytes that they always had") {
  Golden golden("group_steps");
  DistinctValues next;
  const Examples<GroupStep> steps{
      {"lock_rows", LockRows{transaction_example(next), {next, next}, claim_example(next)}},
      {"unlock_rows", UnlockRows{transaction_example(next), outcome_example(next)}},
      {"unlock_rows.aborted", UnlockRows{transaction_example(next)}},
      {"forget_decision", ForgetDecision{transaction_example(next)}},
      {"split_group", SplitGroup{next, next}},
      {"confirm_split", ConfirmSplit{next}},
      {"follow_root", FollowRoot{next, {next.text("node"), next.text("node")}}},
      {"set_automatic", SetAutomatic{true}}};
  std::set<size_t> kinds;
  for (const auto& [name, step] : steps) {
    kinds.insert(step.index());
    check_packed(golden, name, step);
  }
  CHECK_EQ(kinds.size(), std::variant_size_v<GroupStep>);

  const ReadSet read_sets{.slots = {next, next},
                          .since = next,
                          .clock = next,
                          .order = next,
                          .claim = claim_example(next),
                          .rows = {{next.text("key"), next.text("value")}},
                          .sums = {Use{next, next, next, next, next}},
                          .facts = {ReadSet::Facts{next, next, next}}};
  check_packed(golden, "transaction", Transaction{transaction_example(next), next, {read_sets}});
  check_packed(
      golden, "transaction.referral",
      Transaction{transaction_example(next), next, {}, Elsewhere{next, next, next, next, next}});
  golden.finish();
}

TEST_CASE("rows of groups and their keys have the bytes that they always had") {
  Golden golden("group_rows");
  DistinctValues next;
  check_packed(golden, "group", GroupRow{{next, next}, next, next, next, true});
  check_packed(golden, "shared_directory",
               SharedDirectory{{next, next}, next, NameSlotMapping::kStriped, {next, next}});
  check_packed(golden, "shared_file", SharedFile{next, next, true});
  check_packed(golden, "lock", LockRow{next, claim_example(next)});
  check_packed(golden, "decision", DecisionRow{{outcome_example(next), outcome_example(next)}});

  const InodeId inode = compose_id<InodeId>(Slot(500), Incarnation(2), 1 << 20);
  const TransactionId transaction = transaction_example(next);
  golden.check("key.group", key::group(GroupId(500)));
  golden.check("key.shared_directory", key::shared(inode));
  golden.check("key.shared_file", key::shared(FileHandle{inode, inode.next()}));
  golden.check("key.lock", key::lock(GroupId(500), transaction));
  golden.check("key.decision", key::decision(transaction));
  golden.finish();
}

}  // namespace
}  // namespace dogfs::proto
