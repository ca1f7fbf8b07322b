#include "core/namespace/partition/read_set.h"

#include <algorithm>
#include <string>
#include <vector>

#include "core/namespace/store/row_budget.h"
#include "core/namespace/store/tables.h"

#include "tests/core/namespace/groups/groups_fixture.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

constexpr size_t kLevelsOfChain = 250;

// One group with chains of directories that have one name each.
class DirectoryChains {
 public:
  // Returns a lock request for each level, from the top down.
  std::vector<WantedLock> add(std::string path, WantedLock::Kind kind) {
    const std::string top = path;
    for (size_t i = 1; i < kLevelsOfChain; ++i) path += "/d";
    REQUIRE(fs_.ask(MakeDirectory{.path = path, .parents = true}));
    std::vector<WantedLock> wants;
    for (InodeId id = std::get<Attributes>(fs_.read(StatQuery{top}).value()).id;;) {
      wants.push_back({{}, kind, key::all_of(id.value, Tag::kDentry), id});
      const auto name = tables().local().tree().find(key::dentry(id, "d"));
      if (!name) return wants;
      id = decode_dentry(*name, id)->id;
    }
  }

  uint64_t rows_to_serve(const std::vector<WantedLock>& wants) {
    rows_ = 0;
    tables().store().count_reads(&rows_);
    const LockSet claim =
        read_without_locks(tables(), {}, wants, {.rows = 64, .chains = true}).claim;
    CHECK(std::ranges::all_of(wants, [&](const WantedLock& want) {
      return want.kind == WantedLock::Kind::kSum
                 ? std::ranges::count(claim.sums, want.directory) == 1
                 : claim.shared.around(want.keys.begin) != nullptr;
    }));
    return rows_;
  }

 private:
  Tables& tables() { return fs_.groups.at(kRootGroup).tables(); }

  uint64_t rows_ = 0;
  GroupsFixture fs_;
};

TEST_CASE("wants for all levels of a deep path do not each follow its chain") {
  for (const auto kind :
       {WantedLock::Kind::kSum, WantedLock::Kind::kRows, WantedLock::Kind::kScan}) {
    DirectoryChains chains;
    std::vector<WantedLock> wants = chains.add("/top", kind);
    CHECK_LT(chains.rows_to_serve(wants), 16 * kLevelsOfChain);
    std::ranges::reverse(wants);
    CHECK_LT(chains.rows_to_serve(wants), 16 * kLevelsOfChain);
  }
}

TEST_CASE("the rows that are read ahead do not grow with the number of deep paths") {
  for (const auto kind : {WantedLock::Kind::kSum, WantedLock::Kind::kScan}) {
    DirectoryChains chains;
    std::vector<WantedLock> tops;
    for (char name = 'a'; name <= 'z'; ++name)
      tops.push_back(chains.add({'/', name}, kind).front());
    CHECK_LT(chains.rows_to_serve(tops), 3 * kRowsPerTurn);
  }
}

}  // namespace
}  // namespace dogfs::metadata
