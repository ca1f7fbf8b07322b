#include "core/namespace/partition/group_import.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/namespace/api/visit_kind.h"
#include "core/namespace/rules/cluster/import.h"
#include "core/namespace/rules/events/event_queues.h"
#include "core/namespace/store/groups/holding_groups.h"
#include "core/namespace/store/row_check.h"

namespace dogfs::metadata {
namespace {

constexpr size_t kNodesFollowedAtOnce = 256;

bool is_root_group(const Tables& tables) { return tables.local().slots().group() == kRootGroup; }

std::unexpected<Error> overtaken_import() {
  return fail(Code::kPrecondition,
              "another import has begun meanwhile; let it end, or run this import again");
}

// Fails unless the cluster is empty. The root group can tell, as it stores the root's entries.
Result<> check_unused(const Tables& tables) {
  if (tables.first_entry(kRootDirectory, "") || tables.local().snapshots().any())
    return fail(Code::kPrecondition,
                "the cluster already holds files or directories; import into a new one");
  TRY_VOID(check_no_servers(tables));
  if (tables.local().groups().locks().empty() && !tables.local().group().unconfirmed) return {};
  return fail(Code::kUnavailable,
              "metadata group {} is busy with a split or a transaction; try again in a moment",
              tables.local().slots().group());
}

// The settings that the import gives this metadata group. Fails if another import took the
// incarnation. A non-root group may already have copied the incarnation from the root group.
Result<SettingsRow> settings_of_import(const Tables& tables, const EntryContext& entry,
                                       const BeginImport& operation) {
  SettingsRow row = tables.settings();
  const Incarnation wanted = operation.target->incarnation;
  if (!is_root_group(tables) && row.settings.incarnation <= wanted)
    row.settings.incarnation = Incarnation(static_cast<uint16_t>(wanted.value - 1));
  row.importing = true;
  Tables begun;
  begun.put(row);
  TRY_VOID(apply(begun, entry, operation));
  if (begun.settings().settings.incarnation != wanted) return overtaken_import();
  return begun.settings();
}

// The rows that an import keeps: status queries need the root, and map versions must not go back.
bool outlasts_import(const key::Parsed& key) {
  if (key.tag == Tag::kDirectory || key.tag == Tag::kShared)
    return InodeId(key.id) == kRootDirectory && key.tail.empty();
  return key.tag == Tag::kGroup || key.tag == Tag::kDecision || key.tag == Tag::kSession ||
         key.tag == Tag::kSlot || key.tag == Tag::kTrust || key.tag == Tag::kNode;
}

Response import_step(Tables& tables, const EntryContext& entry, const BeginImport& operation) {
  TRY(settings, settings_of_import(tables, entry, operation));
  if (!tables.settings().importing) TRY_VOID(check_unused(tables));
  Tables kept;
  for (Cursor at = tables.local().tree().seek(""); at.valid(); at.next()) {
    if (!outlasts_import(*key::parse(at.key()))) continue;
    const auto restored = kept.store().restore(at.key(), at.value());
    CHECK(restored.has_value(), "a row of the tables is refused: {}", restored.error());
  }
  kept.put(settings);
  kept.store().finish_restore();
  tables = std::move(kept);
  return Done{};
}

Response import_step(Tables& tables, const EntryContext& entry, const ImportRows& operation) {
  if (tables.settings().settings.incarnation != operation.target->incarnation)
    return overtaken_import();
  ImportRows exported;
  std::vector<const ImportedRow*> marks;
  for (const ImportedRow& row : operation.rows) {
    const auto key = key::parse(row.key);
    if (key && key->tag == Tag::kShared) {
      TRY_VOID(check_stored_row(*key, row.value));
      marks.push_back(&row);
    } else {
      exported.rows.push_back(row);
    }
  }
  TRY_VOID(apply(tables, entry, exported));
  for (const ImportedRow* mark : marks) tables.store().put_row(mark->key, mark->value);
  SettingsRow settings = tables.settings();
  settings.imported += marks.size();
  tables.put(settings);
  return Done{};
}

// Checks for dangling references, because operations abort if a name or a parent has no row.
bool leads_to_rows(const Tables& tables, const key::Parsed& key, std::string_view value) {
  const auto has = [&](InodeId directory) {
    return tables.local().tree().find(key::directory(directory));
  };
  const InodeId id(key.id);
  if (key.tag == Tag::kDirectory) {
    const InodeId parent = decode<DirectoryRow>(value)->parent;
    return !parent || has(parent);
  }
  if (key.tag != Tag::kDentry) return true;
  const DentryRow named = *decode_dentry(value, id);
  return has(id) &&
         (named.kind == EntryKind::kFile ? tables.local().tree().find(key::file(named.file()))
                                         : has(named.id));
}

Result<> check_imported_share(const Tables& tables) {
  const SlotRange slots = tables.local().slots();
  const SharingMarks marks = tables.local().marks();
  for (Cursor at = tables.local().tree().seek(""); at.valid(); at.next()) {
    const key::Parsed key = *key::parse(at.key());
    if (key.tag == Tag::kOldRow || (key.tag != Tag::kShared && !is_exported(key, at.value())))
      continue;
    if (holders_of(key, at.value(), marks).include(slots) && leads_to_rows(tables, key, at.value()))
      continue;
    return fail(Code::kCorrupt,
                "a row of kind {} with id {:x} does not fit the rows of metadata group {}; import "
                "again with the dogfs program of the servers",
                static_cast<char>(key.tag), key.id, slots.group());
  }
  return {};
}

void end_import(Tables& tables) {
  SettingsRow settings = tables.settings();
  settings.importing = false;
  settings.checked_steps = 0;
  tables.put(settings);
  report_gap_to_webhooks(tables);
}

Response import_step(Tables& tables, const EntryContext&, const FinishImport& operation) {
  SettingsRow settings = tables.settings();
  if (settings.settings.incarnation != operation.target->incarnation) return overtaken_import();
  if (!settings.importing) return Done{};
  if (settings.imported != operation.rows)
    return fail(Code::kCorrupt, "{} rows arrived, but {} were sent; import again",
                settings.imported, operation.rows);
  if (settings.checked_steps == 0) {
    TRY_VOID(check_imported_share(tables));
    tables.store().finish_restore();
    settings.checked_steps = 1;
    tables.put(settings);
  }
  if (!is_root_group(tables)) return StepTaken{.entries = 0, .more = true};
  end_import(tables);
  return Done{};
}

template <class Step>
Response import_at_target(Tables& tables, const EntryContext& entry, const Step& step) {
  TRY_VOID(check_importer(entry));
  const SlotRange slots = tables.local().slots();
  if (step.target->first_slot == slots.first && step.target->last_slot == slots.last)
    return import_step(tables, entry, step);
  return fail(Code::kPrecondition,
              "metadata group {} was split after the import was planned; run the import again",
              slots.group());
}

bool changes_node_row(const Tables& tables, const placement::Node& node) {
  const placement::Node* known = tables.map().find(node.id);
  return known == nullptr || known->changed < node.changed;
}

}  // namespace

std::optional<Response> import_into_group(Tables& tables, const EntryContext& entry,
                                          const Operation& operation) {
  return visit_kind(
      [&](const auto& step) -> std::optional<Response> {
        if constexpr (requires { step.target->first_slot; })
          if (step.target) return import_at_target(tables, entry, step);
        return std::nullopt;
      },
      operation);
}

// A replica of the root group that has not yet begun this import has a lower incarnation.
std::optional<FollowImport> next_import_step(const Tables& group, const Tables& root) {
  const Incarnation incarnation = root.settings().settings.incarnation;
  if (root.settings().importing || incarnation < group.settings().settings.incarnation)
    return std::nullopt;
  std::vector<const placement::Node*> news;
  for (const auto& [id, node] : root.map().nodes())
    if (changes_node_row(group, node)) news.push_back(&node);
  std::ranges::sort(news, {}, &placement::Node::changed);
  FollowImport step{incarnation, {}, news.size() <= kNodesFollowedAtOnce};
  news.resize(std::min(news.size(), kNodesFollowedAtOnce));
  for (const placement::Node* node : news) step.nodes.push_back(placement::encode_node(*node));
  return step;
}

Response apply(Tables& tables, const EntryContext&, const FollowImport& operation) {
  const SettingsRow& settings = tables.settings();
  if (!settings.importing || settings.checked_steps == 0 || !tables.local().partitioned() ||
      operation.incarnation < settings.settings.incarnation)
    return fail(Code::kPrecondition, "the group has no complete import that waits");
  for (const std::string& bytes : operation.nodes) TRY_VOID(placement::decode_node(bytes));
  for (const std::string& bytes : operation.nodes)
    if (const placement::Node node = *placement::decode_node(bytes); changes_node_row(tables, node))
      TRY_VOID(tables.store().restore(key::node(node.id), bytes));
  if (operation.last) end_import(tables);
  return Done{};
}

}  // namespace dogfs::metadata
