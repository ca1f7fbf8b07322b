// The examples of golden_examples.h that only a partitioned cluster has.
#include "tests/core/proto/golden_examples.h"

namespace dogfs::proto {

using namespace metadata;

namespace {

Elsewhere referral_example() {
  DistinctValues next;
  return {next, next, next, next, next};
}

}  // namespace

Examples<Operation> group_operation_examples() {
  DistinctValues next;
  const ImportTarget target{16, 31, Incarnation(3)};
  return {{"step_group", StepGroup{next.text("step")}},
          {"begin_import_in_group", BeginImport{.target = target}},
          {"import_rows_in_group", ImportRows{{{"k", "v"}}, target}},
          {"finish_import_in_group", FinishImport{7, target}},
          {"follow_import", FollowImport{Incarnation(3), {"node"}, true}},
          {"place_late_shards", PlaceLateShards{next, next, next, {0, 5}}}};
}

Examples<Reply> group_reply_examples() {
  return {{"elsewhere", referral_example()}, {"unfinished", Unfinished{.locked = true}}};
}

Examples<Answer> group_answer_examples() { return {{"referral", Referral{referral_example()}}}; }

}  // namespace dogfs::proto
