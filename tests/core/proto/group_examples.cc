// The examples of golden_examples.h that only a partitioned cluster has.
#include "tests/core/proto/golden_examples.h"

namespace dogfs::proto {

using namespace metadata;  // all that follows is of it

namespace {

Elsewhere referral_example() {
  Distinct next;
  return {next, next, next, next, next};
}

}  // namespace

Examples<Operation> group_operation_examples() {
  Distinct next;
  return {{"step_group", StepGroup{next.text("step")}}};
}

Examples<Reply> group_reply_examples() {
  return {{"elsewhere", referral_example()}, {"unfinished", Unfinished{.locked = true}}};
}

Examples<Answer> group_answer_examples() { return {{"referral", Referral{referral_example()}}}; }

}  // namespace dogfs::proto
