#include "core/namespace/partition/own_view.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/namespace/api/objects/key_path.h"
#include "core/namespace/rules/cluster/preconditions.h"
#include "core/namespace/rules/objects/request_checks.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {
namespace {

// The most entries to scan when looking for subdirectories that span metadata groups.
constexpr size_t kNamesSearchedMax = 1024;

class LocalReadGuard final : public RowGuard {
 public:
  LocalReadGuard(const Tables& tables, const ReadPoint& moment) : tables_(tables), moment_(moment) {
    const bool has_changes = moment.since && tables.store().journal().any_change(*moment.since);
    if (has_changes || !tables.unguarded().groups().locks().empty())
      tables_.store().set_guard(this);
  }
  ~LocalReadGuard() override { tables_.store().set_guard(nullptr); }
  LocalReadGuard(const LocalReadGuard&) = delete;
  LocalReadGuard& operator=(const LocalReadGuard&) = delete;

  void read(const std::string& key) override { require_steady(tables_, moment_, key); }
  void read_first(const KeyInterval& keys, SlotRange) override {
    const Cursor first = tables_.unguarded().tree().seek(keys.begin);
    const bool found = first.valid() && first.key() < keys.end;
    require_steady(tables_, moment_, keys.begin,
                   found ? std::string(first.key()) + '\0' : keys.end);
  }
  void read_sum(InodeId directory) override {
    read(key::directory(directory));
    require_steady_sum(tables_, moment_, directory);
  }
  void read_holding(InodeId directory) override {
    read(key::directory(directory));
    require_steady_holding(tables_, moment_, directory);
  }
  void read_facts(FileHandle file) override { read(key::file(file)); }
  void read_backlog() override {}
  // The tables are const, so nothing calls these.
  void write(const std::string&, InodeId) override {}
  void link(const DentryRow&) override {}
  void count(InodeId) override {}
  void note_allocated_id(uint64_t, Tag) override {}

 private:
  const Tables& tables_;
  const ReadPoint moment_;
};

std::optional<InodeId> directory_at(const Tables& tables, std::string_view path) {
  const auto entry = entry_at(tables, path);
  if (!entry || entry->kind != EntryKind::kDirectory) return std::nullopt;
  return entry->id;
}

// Ask the metadata group that owns the directory's names first: it may hold the whole subtree.
QueryFanOut fan_out_below(const Tables& tables, InodeId directory) {
  tables.directory(directory);
  const SharedDirectory* mark = tables.unguarded().shared(directory);
  if (mark == nullptr) return {tables.local().slots(), directory};
  if (mark->naming == NameSlotMapping::kAtHome) tables.dentry(directory, kReservedName);
  return {mark->scope, directory};
}

std::optional<QueryFanOut> spread_of_names(const Tables& tables, const ListQuery& query) {
  const auto directory = directory_at(tables, query.path);
  if (!directory || !tables.directory(*directory)) return std::nullopt;
  const SlotRange names = slots_of_names(*directory, tables.unguarded().shared(*directory));
  if (names.size() == 1 || !names.meets(tables.local().slots())) return std::nullopt;
  return QueryFanOut{names, *directory};
}

std::optional<QueryFanOut> spread_of_keys(const Tables& tables, const ObjectsQuery& query) {
  const InodeId bucket = find_bucket(tables, query.bucket).id;
  const SharedDirectory* mark = bucket ? tables.unguarded().shared(bucket) : nullptr;
  if (mark == nullptr) return std::nullopt;
  const bool has_versions =
      query.versions && tables.bucket(bucket).versioning != Versioning::kNever;
  if (has_versions && !mark->no_old_versions.value) return std::nullopt;
  std::vector<std::string> names = directories_of_prefix(query.range.prefix);
  names.emplace_back(kLastPiece);
  const InodeId directory = place_of(tables, bucket, std::move(names)).parent();
  return directory ? fan_out_below(tables, directory) : QueryFanOut{tables.local().slots(), {}};
}

}  // namespace

std::optional<Conflict> read_local_rows(const Tables& tables, const ReadPoint& moment,
                                        const std::function<void()>& work) {
  const LocalReadGuard guard(tables, moment);
  return catch_conflict([&] {
    require_covered(tables, moment);
    work();
  });
}

std::vector<std::string> directories_of_prefix(std::string_view prefix) {
  const auto names = names_of_key(std::string(prefix.substr(0, prefix.rfind('/') + 1)) + "x");
  if (!names) return {};
  const auto is_piece = [](const std::string& name) { return name.starts_with(kReservedName); };
  return {names->begin(), std::find_if(names->begin(), names->end() - 1, is_piece)};
}

bool may_spread(const Query& query) {
  return std::holds_alternative<ListQuery>(query) || std::holds_alternative<UseQuery>(query) ||
         std::holds_alternative<ObjectsQuery>(query) || std::holds_alternative<UploadsQuery>(query);
}

std::optional<QueryFanOut> fan_out_of(const Tables& tables, const Query& query) {
  if (!shares_work(tables) || tables.settings().importing) return std::nullopt;
  if (const auto* list = std::get_if<ListQuery>(&query)) return spread_of_names(tables, *list);
  if (const auto* keys = std::get_if<ObjectsQuery>(&query)) return spread_of_keys(tables, *keys);
  std::optional<InodeId> directory;
  if (const auto* use = std::get_if<UseQuery>(&query)) directory = directory_at(tables, use->path);
  if (const auto* uploads = std::get_if<UploadsQuery>(&query))
    directory = find_bucket(tables, uploads->bucket).id;
  if (!directory || tables.unguarded().shared(*directory) == nullptr) return std::nullopt;
  return fan_out_below(tables, *directory);
}

bool is_answer_local(const Tables& tables, const QueryFanOut& spread) {
  const SlotRange own = tables.local().slots();
  if (own.contains(spread.slots)) return true;
  if (!own.contains(slots_of_names(spread.directory, tables.unguarded().shared(spread.directory))))
    return false;
  const KeyInterval names = key::all_of(spread.directory.value, Tag::kDentry);
  size_t searched = 0;
  for (Cursor at = tables.unguarded().tree().seek(names.begin); at.valid() && at.key() < names.end;
       at.next())
    if (++searched > kNamesSearchedMax ||
        tables.local().is_shared_directory(*decode_dentry(at.value(), spread.directory)))
      return false;
  return true;
}

}  // namespace dogfs::metadata
