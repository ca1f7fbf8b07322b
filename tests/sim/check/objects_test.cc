// The oracle of objects, with histories that are right and others that cannot be.
#include "sim/check/objects.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

struct ForgedObjects {
  // From one second to another; `until` 0: no answer came.
  void add(ObjectAct act, uint64_t content, int from, int until, bool refused = false) {
    history.requests.push_back(
        {.act = act,
         .key = "a/b",
         .content = content,
         .refused = refused,
         .open = until == 0,
         .began = Instant(std::chrono::seconds(from)),
         .ended = until == 0 ? kNever : Instant(std::chrono::seconds(until))});
  }
  // The oracle that fires, or "".
  std::string verdict() const {
    Violations violations;
    CHECK_EQ(check_objects(history, violations), 0);
    return violations.empty() ? "" : std::string(oracle_name(violations.kept().front().oracle));
  }
  ObjectHistory history;
};

TEST_CASE("an order that explains all is found") {
  ForgedObjects forged;
  forged.add(ObjectAct::kPut, 1, 1, 2);
  forged.add(ObjectAct::kPutIfAbsent, 2, 3, 4, true);
  forged.add(ObjectAct::kGet, 1, 3, 5);
  forged.add(ObjectAct::kRemove, 0, 5, 9);
  forged.add(ObjectAct::kGet, 1, 6, 7);
  forged.add(ObjectAct::kList, 0, 7, 8);
  forged.add(ObjectAct::kPut, 3, 10, 0);
  forged.add(ObjectAct::kGet, 0, 11, 12);
  forged.add(ObjectAct::kGet, 3, 13, 14);  // it was stored after all
  CHECK_EQ(forged.verdict(), "");
}

TEST_CASE("what no order explains is told") {
  ForgedObjects lost;
  lost.add(ObjectAct::kPut, 1, 1, 2);
  lost.add(ObjectAct::kGet, 0, 3, 4);
  CHECK_EQ(lost.verdict(), "linearization_search");
  ForgedObjects old;
  old.add(ObjectAct::kPut, 1, 1, 2);
  old.add(ObjectAct::kPut, 2, 3, 4);
  old.add(ObjectAct::kList, 1, 5, 6);
  CHECK_EQ(old.verdict(), "linearization_search");
  ForgedObjects twice;  // two writers are told that they were the first
  twice.add(ObjectAct::kPutIfAbsent, 1, 1, 4);
  twice.add(ObjectAct::kPutIfAbsent, 2, 2, 3);
  CHECK_EQ(twice.verdict(), "linearization_search");
  ForgedObjects refused;  // nothing is there
  refused.add(ObjectAct::kPutIfAbsent, 1, 1, 2, true);
  CHECK_EQ(refused.verdict(), "linearization_search");
  ForgedObjects torn;
  torn.history.wrong.emplace_back("half an object");
  CHECK_EQ(torn.verdict(), "wrong_bytes");
}

}  // namespace
}  // namespace dogfs::sim
