#include "core/namespace/recovery/reconciled_groups.h"

#include <span>

#include "core/base/check.h"
#include "core/namespace/recovery/reconcile_blocks.h"
#include "core/namespace/recovery/reconcile_names.h"
#include "core/namespace/recovery/reconcile_snapshots.h"
#include "core/namespace/rules/cluster/import.h"
#include "core/namespace/rules/events/event_queues.h"
#include "core/namespace/rules/invariants.h"

namespace dogfs::metadata {
namespace {

// The root group's settings, with an incarnation above those of all metadata groups.
Result<SettingsRow> next_settings(const std::vector<const Tables*>& groups) {
  SettingsRow row = groups.front()->settings();
  for (const Tables* group : groups) {
    const SettingsRow& other = group->settings();
    row.settings.incarnation = std::max(row.settings.incarnation, other.settings.incarnation);
    row.serves_mounts = row.serves_mounts || other.serves_mounts;
    // Another group may have taken larger inline files, by a setting that the root group has lost.
    if (other.inline_bytes_accepted() > row.inline_bytes_accepted())
      row.former_inline_bytes = other.inline_bytes_accepted();
  }
  Tables raised;
  raised.put(row);
  TRY_VOID(apply(raised, EntryContext{}, RaiseIncarnation{}));
  return raised.settings();
}

void add_rows(Tables& tables, const BTreeView& rows, std::optional<Tag> only = std::nullopt) {
  for (Cursor at = rows.seek(""); at.valid(); at.next()) {
    if (only && key::tag_of(at.key()) != *only) continue;
    const auto restored = tables.store().restore(at.key(), at.value());
    CHECK(restored.has_value(), "a row of a group is refused: {}", restored.error());
  }
}

void restore_own_part(Tables& tables, const Tables& before) {
  add_rows(tables, before.local().tree(), Tag::kSession);
  SettingsRow settings = tables.settings();
  settings.trash_clock = before.settings().trash_clock;
  tables.put(settings);
  GroupRow row = before.local().group();
  row.slots = tables.local().slots();
  row.unconfirmed = {};
  tables.put(row);
}

}  // namespace

// Splits by halves, so that each row is copied few times.
void split_among(Tables tables, std::span<const SlotRange> slots, uint64_t stripe_names,
                 const Stripes& stripes, std::map<GroupId, Tables>& out) {
  if (slots.size() == 1) {
    out[slots.front().group()] = std::move(tables);
    return;
  }
  const size_t half = slots.size() / 2;
  split_tables(tables, Slot(slots[half].first), stripe_names, stripes);
  Tables upper;
  add_rows(upper, *std::exchange(tables.store().split_off(), std::nullopt));
  upper.store().finish_restore();
  tables.put(GroupRow{.slots = tables.local().slots(), .unconfirmed = {}, .expired_at = {}});
  split_among(std::move(tables), slots.first(half), stripe_names, {}, out);
  split_among(std::move(upper), slots.subspan(half), stripe_names, {}, out);
}

Result<ReconciledGroups> reconcile_groups(const std::map<GroupId, StateMachine>& groups) {
  std::vector<const Tables*> before;
  before.reserve(groups.size());
  for (const auto& [id, machine] : groups) before.push_back(&machine.tables());
  TRY(slots, slots_in_force(before));
  TRY(settings, next_settings(before));

  ReconciledGroups out;
  UnreconciledRows rows = gather_rows(before, slots);
  out.changes = reconcile_names(rows, settings);
  for (std::string& lost : gather_snapshots(before, rows)) out.changes.push_back(std::move(lost));
  if (const uint64_t forgotten = reconcile_blocks(rows); forgotten > 0)
    out.changes.push_back(fmt::format(
        "{} blocks belong to no file; their shards stay for dogfs admin rescue", forgotten));
  Tables whole = tables_of(rows, settings);
  add_old_rows(before, slots, whole);
  whole.store().finish_restore();
  std::erase_if(rows.stripes, [&](const auto& one) { return !whole.directory(one.first); });
  const Stripes stripes = std::exchange(rows, {}).stripes;
  TRY_VOID(check_invariants(whole));

  split_among(std::move(whole), slots, 0, stripes, out.groups);
  for (auto& [id, tables] : out.groups) restore_own_part(tables, groups.at(id).tables());
  report_gap_to_webhooks(out.groups.at(kRootGroup));
  return out;
}

}  // namespace dogfs::metadata
