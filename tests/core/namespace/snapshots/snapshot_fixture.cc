#include "tests/core/namespace/snapshots/snapshot_fixture.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>
#include <variant>

#include "core/namespace/partition/partial_answer_merge.h"
#include "core/namespace/rules/snapshots/records.h"
#include "core/namespace/snapshots/block_census.h"
#include "core/namespace/snapshots/changes.h"
#include "core/namespace/snapshots/pruning.h"
#include "core/namespace/store/snapshots/row_history.h"
#include "core/namespace/store/tables.h"

#include "tests/doctest.h"

namespace dogfs::metadata {

SnapshotNumber SnapshotFixture::take(const std::string& path, SnapshotOrigin origin) {
  const SnapshotNumber number = next_snapshot_number(groups.at(kRootGroup).tables());
  CreateTreeSnapshot create{path, std::to_string(number), {}, origin};
  if (groups.size() > 1) {
    for (const auto& [group, machine] : groups)
      REQUIRE(lead(group, StepTreeSnapshots{.begin = TreeSnapshot{number, create.name, path}}));
    create.cut = {number, std::get<Attributes>(read_at(number, StatQuery{path}).value()).id};
  }
  REQUIRE_EQ(std::get<TreeSnapshotCreated>(ask(create).value()).number, number);
  return number;
}

void SnapshotFixture::drop(SnapshotNumber number) {
  REQUIRE(ask(DeleteTreeSnapshot{number}));
  for (const auto& [group, machine] : groups)
    REQUIRE(lead(group, StepTreeSnapshots{.forget = {number}}));
}

void SnapshotFixture::tidy_up() {
  const KeyInterval all = key::all_old_rows();
  for (const auto& [group, machine] : groups) {
    StepTreeSnapshots step;
    const auto judge_all = [&](SnapshotSource& source) {
      step.prune.clear();
      UnneededRowFinder judge(source, groups.at(kRootGroup).tables());
      for (Cursor at = source.own().local().tree().seek(all.begin);
           at.valid() && at.key() < all.end; at.next())
        judge.collect_unneeded(key::old_key_of(at.key()), step.prune);
      return Result<>();
    };
    REQUIRE(run_read(group, judge_all));
    REQUIRE(lead(group, step));
  }
  for (const auto& [group, machine] : groups) {
    FreeHeldBlocks unnamed;
    for (const BlockId block : machine.tables().local().snapshots().held_blocks) {
      const auto names = [&](const auto& other) {
        return is_in_old_rows(other.second.tables().store(), block);
      };
      if (std::ranges::none_of(groups, names) &&
          exports_keeping(machine.tables(), groups.at(kRootGroup).tables(),
                          *machine.tables().block(block))
              .empty())
        unnamed.blocks.push_back({block, machine.tables().block(block)->held_since});
    }
    REQUIRE(lead(group, unnamed));
  }
}

SnapshotUse SnapshotFixture::use_of_block(const Tables& own, BlockId block) {
  const Tables& root = groups.at(kRootGroup).tables();
  const BlockUsersQuestion question = ask_for_block_users(own, block, true);
  BlockUsersAnswer all;
  for (const auto& [group, machine] : groups) {
    BlockUsersAnswer part;
    const auto find = [&](SnapshotSource& source) {
      part = find_block_users(source, root, {question}, budget_of(group)).front();
      return Result<>();
    };
    REQUIRE(run_read(group, find));
    std::ranges::copy(part.ranges, std::back_inserter(all.ranges));
    all.is_demanded |= part.is_demanded;
  }
  const BlockRow row = *own.block(block);
  SnapshotUse use = sum_snapshot_use(block, row, all, exports_keeping(own, root, row));
  if (question.weakened_to) use.asked_until = own.local().snapshots().newest();
  return use;
}

void SnapshotFixture::count_blocks() {
  for (const auto& [group, machine] : groups) {
    RecordSnapshotUse record;
    for (const BlockId block : machine.tables().local().snapshots().counted_blocks)
      record.blocks.push_back(use_of_block(machine.tables(), block));
    REQUIRE(lead(group, record));
  }
}

RowBudget SnapshotFixture::budget_of(GroupId group) {
  groups.at(group).tables().store().count_reads(&rows_read);
  return {rows_read, budget};
}

Result<> SnapshotFixture::run_read(GroupId group,
                                   const std::function<Result<>(SnapshotSource&)>& read) {
  for (FetchedRows fetched;; ++fetched.rounds, ++fetches) {
    REQUIRE(fetched.rounds < 200);
    SnapshotSource source(groups.at(group).tables(), fetched);
    TRY_VOID(read(source));
    if (source.wants().empty() && source.wanted_spans().empty()) return {};
    for (const auto& [other, machine] : groups) {
      for (const auto& wanted : source.wanted_spans())
        std::ranges::copy(own_span_parents(machine.tables(), wanted.first),
                          std::back_inserter(fetched.span_parents[wanted]));
      for (auto wants = source.wants(); !wants.empty();) {
        TRY(sent, rows_for_snapshot_read(machine.tables(), wants, budget_of(other)));
        wants = sent.left;
        TRY_VOID(fetched.add(std::move(sent)));
      }
    }
  }
}

Result<> SnapshotFixture::run_view(GroupId group, SnapshotNumber number,
                                   const std::function<void(SnapshotView&)>& read) {
  return run_read(group,
                  [&](SnapshotSource& source) { return SnapshotView::run(source, number, read); });
}

QueryResponse SnapshotFixture::read_at(SnapshotNumber number, const Query& query) {
  QueryResponse response;
  std::optional<QueryFanOut> spread;
  TRY_VOID(run_view(first_asked, number, [&](SnapshotView& view) {
    spread = view.focus(query);
    if (!spread) response = view.machine().answer(query);
  }));
  if (!spread) return response;
  std::vector<GroupId> sources;
  for (const auto& [group, machine] : groups)
    if (machine.tables().local().slots().meets(spread->slots)) sources.push_back(group);
  PartialAnswerMerge merge(query, sources.size());
  for (auto asks = merge.next(); !asks.empty(); asks = merge.next()) {
    for (const PartialAnswerMerge::SourceRequest& ask : asks) {
      PartialAnswer share;
      TRY_VOID(run_view(sources[ask.source], number, [&](SnapshotView& view) {
        const bool is_same = view.focus(ask.query) == spread;
        REQUIRE(is_same);
        const auto* keys = std::get_if<ObjectsQuery>(&ask.query);
        share = keys != nullptr ? view.share_of_keys(*keys, ask.portion)
                                : PartialAnswer{view.machine().answer(ask.query)};
      }));
      merge.add(ask.source, std::move(share));
    }
  }
  return std::move(merge).finish();
}

std::vector<SnapshotChange> SnapshotFixture::changes(SnapshotNumber from,
                                                     SnapshotChangesQuery query) {
  for (std::vector<SnapshotChange> all;;) {
    const GroupId group = owner_of(Slot(static_cast<uint16_t>(query.position.first_slot)));
    SnapshotChanges page;
    const auto find = [&](SnapshotView& view) {
      page = std::get<SnapshotChanges>(page_of_changes(view, query, budget_of(group)).value());
    };
    REQUIRE(run_view(group, from, find));
    for (const SnapshotChange& change : page.changes) {
      const auto named = change.unnamed
                             ? changes(from, {change.path, query.until, {}, {change.unnamed.value}})
                             : std::vector{change};
      all.insert(all.end(), named.begin(), named.end());
    }
    if (!page.next) return all;
    query.position = *page.next;
  }
}

Response SnapshotFixture::copy_out(SnapshotNumber number, const std::string& from,
                                   const std::string& to) {
  for (CopyFromSnapshot step{to};; check()) {
    TRY(part, read_at(number, SnapshotFileQuery{.path = from, .from = step.part.next}));
    step.part = std::get<SnapshotFilePart>(part);
    TRY(reply, ask(step));
    if (step.part.next == 0) return reply;
    step.upload = std::get<UploadStarted>(reply).file;
  }
}

uint64_t SnapshotFixture::total(uint64_t Counters::* counter) const {
  uint64_t sum = 0;
  for (const auto& [group, machine] : groups) sum += machine.counters().*counter;
  return sum;
}

}  // namespace dogfs::metadata
