#include "core/namespace/partition/steps.h"

#include <algorithm>

#include "core/namespace/partition/split.h"
#include "core/namespace/rules/leases/lease_conflicts.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/groups/packing.h"
#include "core/namespace/store/groups/shared_settings.h"
#include "core/namespace/store/row_check.h"
#include "core/namespace/store/tables.h"
#include "core/namespace/store/trash_names.h"

namespace dogfs::metadata {
namespace {

constexpr size_t kDroppedLocksKept = 64;

void note_dropped_lock(Tables& tables, const LockRow& lock) {
  if (!shares_work(tables) || lock.claim.exclusive.empty()) return;
  GroupRow row = tables.local().group();
  std::vector<LogIndex>& dropped = row.traces.value.dropped_locks;
  if (dropped.size() == kDroppedLocksKept) dropped.erase(dropped.begin());
  dropped.push_back(lock.since);
  tables.put(row);
}

// Committed writes that find no lock are usually a duplicate message. They are an error if the lock
// was released without them, or was taken by an entry that this metadata group's log has lost.
Result<> check_lock_kept(const Tables& tables, LogIndex index, const UnlockRows& step) {
  if (!step.outcome || !shares_work(tables)) return {};
  const LogIndex since = step.outcome->since;
  if (since < index &&
      std::ranges::count(tables.local().group().traces.value.dropped_locks, since) == 0)
    return {};
  return fail(Code::kCorrupt,
              "metadata group {} has lost its lock for a committed transaction of group {}, and "
              "refuses the outcome",
              tables.local().slots().group(), step.transaction.coordinator);
}

Response take_step(Tables& tables, const EntryContext& entry, const LockRows& step) {
  if (step.slots != tables.local().slots()) return Unfinished{.locked = true};
  LockRow row{.since = entry.index, .claim = {}};
  row.claim.add(step.claim);
  for (const auto& [id, other] : tables.local().groups().locks())
    if (id != step.transaction && other.claim.conflicts_with(row.claim))
      return Unfinished{.locked = true};
  if (auto leased = leases_broken_by(tables.local(), row.claim.exclusive); !leased.empty())
    return Unfinished{.leased = std::move(leased)};
  if (const auto before = tables.local().groups().locks().find(step.transaction);
      before != tables.local().groups().locks().end()) {
    row.since = before->second.since;
    row.claim.add(before->second.claim);
  }
  tables.store().put_row(key::lock(step.slots.group(), step.transaction), pack(row));
  return Done{};
}

Response take_step(Tables& tables, const EntryContext& entry, UnlockRows step) {
  TRY_VOID(check_lock_kept(tables, entry.index, step));
  const auto lock = tables.local().groups().locks().find(step.transaction);
  if (lock == tables.local().groups().locks().end()) return Done{};
  if (step.outcome && step.outcome->since == lock->second.since) {
    for (RowWrite& write : step.outcome->writes) {
      if (!key::parse(write.key)) return fail(Code::kInvalid, "an outcome has a malformed key");
      if (write.value) TRY_VOID(check_stored_row(write.key, *write.value));
      if (write.value && key::tag_of(write.key) == Tag::kSettings)
        write.value = encode(with_shared_of(tables.settings(), *decode<SettingsRow>(*write.value)));
    }
    tables.store().install(step.outcome->writes);
    raise_order(tables, entry.index, step.outcome->order);
    raise_stamp_clock(tables, step.stamp_clock.value);
  } else if (!step.outcome) {
    note_dropped_lock(tables, lock->second);
  }
  tables.store().put_row(key::lock(tables.local().slots().group(), step.transaction), std::nullopt);
  return Done{};
}

Response take_step(Tables& tables, const EntryContext&, const ForgetDecision& step) {
  tables.store().put_row(key::decision(step.transaction), std::nullopt);
  return Done{};
}

Response take_step(Tables& tables, const EntryContext&, const SplitGroup& step) {
  TRY_VOID(check_split(tables, step.at));
  if (!tables.local().groups().locks().empty()) return Unfinished{.locked = true};
  if (auto leased = all_directory_leases(tables.local()); !leased.empty())
    return Unfinished{.leased = std::move(leased)};
  split_tables(tables, step.at, step.stripe_names);
  return Done{};
}

Response take_step(Tables& tables, const EntryContext&, const ConfirmSplit& step) {
  GroupRow row = tables.local().group();
  if (row.unconfirmed != step.group || !step.group) return Done{};
  row.unconfirmed = {};
  tables.put(row);
  return Done{};
}

Response take_step(Tables& tables, const EntryContext&, const FollowRoot& step) {
  for (const std::string& bytes : step.nodes) TRY_VOID(placement::decode_node(bytes));
  for (const std::string& bytes : step.nodes) {
    const placement::Node node = *placement::decode_node(bytes);
    const placement::Node* known = tables.map().find(node.id);
    if (known == nullptr || known->changed < node.changed)
      TRY_VOID(tables.store().restore(key::node(node.id), bytes));
  }
  SettingsRow row = tables.settings();
  row.settings.incarnation = std::max(row.settings.incarnation, step.incarnation);
  tables.put(row);
  return Done{};
}

Response take_step(Tables& tables, const EntryContext&, const SetAutomatic& step) {
  GroupRow row = tables.local().group();
  row.automatic = step.on;
  tables.put(row);
  return Done{};
}

}  // namespace

UnlockRows step_to_install(const Tables& coordinator, const TransactionId& transaction,
                           CommittedWrites outcome) {
  return {
      transaction, std::move(outcome), {shares_work(coordinator) ? stamp_clock(coordinator) : 0}};
}

StepGroup as_operation(const GroupStep& step) { return {pack(step)}; }

Response apply(Tables& tables, const EntryContext& entry, const StepGroup& operation) {
  TRY(step, unpack<GroupStep>(operation.step));
  return std::visit([&](auto& kind) { return take_step(tables, entry, std::move(kind)); }, step);
}

void raise_order(Tables& tables, LogIndex index, uint64_t order) {
  GroupRow row = tables.local().group();
  if (index.value + row.order_offset >= order) return;
  row.order_offset = order - index.value;
  tables.put(row);
}

Error needs_route() {
  return {Code::kUnsupported,
          "the cluster's metadata are split into groups, which this client does not know; upgrade "
          "the client"};
}

}  // namespace dogfs::metadata
