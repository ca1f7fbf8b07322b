// Tests that every read through Tables is seen by the guard that locks rows for transactions, and
// that an unguarded read compiles only through the explicit view LocalRows.

#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>

#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"

#include "tests/doctest.h"

namespace dogfs::metadata {
namespace {

// Each read must compile on LocalRows, so that a misspelt read cannot pass.
template <class Read>
constexpr bool needs_local_rows(Read /*read*/) {
  return std::is_invocable_v<Read, LocalRows&> && !std::is_invocable_v<Read, Tables&>;
}

static_assert(needs_local_rows([](auto& rows) -> decltype(void(rows.tree())) {}));
static_assert(needs_local_rows([](auto& rows) -> decltype(void(rows.usage())) {}));
static_assert(needs_local_rows([](auto& rows) -> decltype(void(rows.leases())) {}));
static_assert(needs_local_rows([](auto& rows) -> decltype(void(rows.objects())) {}));
static_assert(needs_local_rows([](auto& rows) -> decltype(void(rows.posix())) {}));
static_assert(needs_local_rows([](auto& rows) -> decltype(void(rows.groups())) {}));
static_assert(needs_local_rows([](auto& rows) -> decltype(void(rows.work())) {}));
static_assert(needs_local_rows([](auto& rows) -> decltype(void(rows.garbage())) {}));
static_assert(needs_local_rows([](auto& rows) -> decltype(void(rows.rewrites())) {}));
static_assert(needs_local_rows([](auto& rows) -> decltype(void(rows.snapshots())) {}));
static_assert(needs_local_rows([](auto& rows) -> decltype(void(rows.counters())) {}));
static_assert(needs_local_rows([](auto& rows) -> decltype(void(rows.first_own_entry({}, ""))) {}));
static_assert(needs_local_rows([](auto& rows) -> decltype(void(directory_of_file(rows, {}))) {}));
static_assert(!std::is_constructible_v<LocalRows, Tables&>);
static_assert(!std::is_convertible_v<Tables&, const RowStore&>);

struct ReadCountingGuard final : RowGuard {
  int reads = 0;

  void read(const std::string&) override { ++reads; }
  void read_first(const KeyInterval&, SlotRange) override { ++reads; }
  void read_sum(InodeId) override { ++reads; }
  void read_facts(FileHandle) override { ++reads; }
  void read_backlog() override { ++reads; }
  void write(const std::string&, InodeId) override {}
  void link(const DentryRow&) override {}
  void count(InodeId) override {}
  void note_allocated_id(uint64_t, Tag) override {}
};

TEST_CASE("groups: the reads of Tables reach the guard, and those of LocalRows do not") {
  ReadCountingGuard guard;
  Tables tables;
  tables.put(kRootDirectory, DirectoryRow());
  tables.store().set_guard(&guard);
  const auto guarded = [&guard](const auto&) { return std::exchange(guard.reads, 0) > 0; };

  CHECK(guarded(tables.directory(kRootDirectory)));
  CHECK(guarded(tables.times(kRootDirectory)));
  CHECK(guarded(tables.dentry(kRootDirectory, "a")));
  CHECK(guarded(tables.file({})));
  CHECK(guarded(tables.block({})));
  CHECK(guarded(tables.referrer({}, {})));
  CHECK(guarded(tables.known(kRootDirectory, {})));
  CHECK(guarded(tables.slot({})));
  CHECK(guarded(tables.outbox({}, OutboxKind::kGarbage, 1)));
  CHECK(guarded(tables.ring_key(1)));
  CHECK(guarded(tables.next_entry(kRootDirectory, "")));
  CHECK(guarded(tables.first_referrer({}, {})));
  CHECK(guarded(tables.traits(kRootDirectory)));
  CHECK(guarded(tables.layout(kRootDirectory)));
  CHECK(guarded(tables.bucket(kRootDirectory)));
  CHECK(guarded(tables.use(kRootDirectory)));
  CHECK(guarded(tables.is_pinned({})));
  CHECK(guarded(tables.backlog()));

  CHECK_FALSE(guarded(tables.local().first_own_entry(kRootDirectory, "")));
  CHECK_FALSE(guarded(tables.local().space()));
}

TEST_CASE("groups: a transaction's writes show in its overlay, and not in the group's own rows") {
  const Tables own;
  Tables joint = Tables::view_over(own, 0);
  joint.put(kRootDirectory, DirectoryRow());
  CHECK(joint.unguarded().counters().directories == 1);
  CHECK(joint.local().counters().directories == 0);
}

}  // namespace
}  // namespace dogfs::metadata
