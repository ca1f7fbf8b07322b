// Tests the oracle of quota credits, on two groups with forged credits.
#include "sim/check/groups/credit_watch.h"

#include <string>

#include "core/namespace/partition/steps.h"
#include "core/namespace/store/groups/group_credits.h"

#include "tests/sim/check/forged_packs.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

TEST_CASE("the credits of all groups fit the room under their quota") {
  constexpr GroupId kUpper{0x8000};
  ForgedPacks root;
  root.put("/f", 1000);
  const metadata::Use used = root.state.tables().use(metadata::kRootDirectory);
  metadata::DirectoryRow top = *root.state.tables().directory(metadata::kRootDirectory);
  top.quota = {.bytes = used.bytes + 100, .entries = used.entries + 10};
  root.state.tables().put(metadata::kRootDirectory, top);
  root.done(root.lead(metadata::as_operation(metadata::SplitGroup{Slot(kUpper.value)})));
  const auto rows = root.state.take_split();
  metadata::StateMachine upper;
  auto restore = upper.begin_restore();
  for (std::string position; const auto piece = rows->next_piece(position, limits::kMiB);)
    REQUIRE(restore.add(*piece));
  REQUIRE(restore.finish());

  put_credit(root.state.tables(), kRootGroup, metadata::kRootDirectory, {60, 6});
  const auto fits = [&](metadata::QuotaCredit credit) {
    put_credit(upper.tables(), kUpper, metadata::kRootDirectory, credit);
    return check_quota_credits({&root.state.tables(), &upper.tables()}).has_value();
  };
  CHECK(fits({40, 4}));
  CHECK_FALSE(fits({41, 4}));
  CHECK_FALSE(fits({40, 5}));
}

}  // namespace
}  // namespace dogfs::sim
