#include "core/namespace/rules/tree/quota.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/namespace/api/path.h"
#include "core/namespace/rules/blocks/packs.h"
#include "core/namespace/rules/tree/resolve.h"
#include "core/namespace/store/access/features.h"
#include "core/namespace/store/groups/group_credits.h"

namespace dogfs::metadata {
namespace {

// The log waits while a name is looked for.
constexpr size_t kNamesTriedMax = 1000;

struct Need {
  uint64_t most = 0;
  uint64_t used = 0;
  uint64_t more = 0;
};

// What does not fit, if anything.
std::optional<Need> excess(const std::optional<uint64_t>& most, uint64_t used, uint64_t more,
                           uint64_t less) {
  if (!most || more <= less) return std::nullopt;
  const uint64_t grown = more - less;
  if (used <= *most && grown <= *most - used) return std::nullopt;
  return Need{.most = *most, .used = used, .more = grown};
}

std::optional<std::string> name_of(const Tables& tables, InodeId directory) {
  const InodeId above = tables.parent(directory);
  std::string after;
  for (size_t i = 0; i < kNamesTriedMax; ++i) {
    // A group holds the names of the directories above its own, and asks no other group for them.
    auto entry = shares_work(tables) && !in_transaction(tables)
                     ? tables.local().first_held_entry(above, after + '\0')
                     : tables.next_entry(above, after);
    if (!entry) break;
    after = std::move(entry->name);
    if (entry->dentry.kind == EntryKind::kDirectory && entry->dentry.id == directory) return after;
  }
  return std::nullopt;
}

// In quotes; nothing when it lies among too many others.
std::optional<std::string> path_of(const Tables& tables, InodeId directory) {
  std::string path;
  for (; directory != kRootDirectory; directory = tables.parent(directory)) {
    const auto name = name_of(tables, directory);
    if (!name) return std::nullopt;
    path = "/" + *name + path;
  }
  return shown(path.empty() ? "/" : path);
}

// "45 MiB", "1.5 KiB", "100 bytes".
std::string bytes_text(uint64_t bytes) {
  constexpr std::string_view kUnits = "KMGTPE";
  if (bytes < 1024) return fmt::format("{} bytes", bytes);
  size_t unit = 0;
  for (; bytes >= 1024 * 1024; ++unit) bytes /= 1024;
  const uint64_t tenths = bytes % 1024 * 10 / 1024;
  const std::string fraction = tenths == 0 ? "" : fmt::format(".{}", tenths);
  return fmt::format("{}{} {}iB", bytes / 1024, fraction, kUnits[unit]);
}

Error refusal(const Tables& tables, InodeId directory, const std::string& most,
              const std::string& used, const std::string& more) {
  const auto path = path_of(tables, directory);
  return {Code::kNoSpace,
          fmt::format("{} may hold {}, has {}, and this needs {} more; see: dogfs quota {}",
                      path.value_or("a directory above"), most, used, more, path.value_or("PATH")),
          ErrorReason::kQuota};
}

Result<> check_one(const Tables& tables, InodeId directory, const Growth& growth) {
  const auto row = tables.directory(directory);
  CHECK(row.has_value(), "directory {} has no row", directory);
  if (row->quota == Quota()) return {};
  const auto& [more, less] = growth;
  const QuotaCredit net{more.bytes - std::min(more.bytes, less.bytes),
                        more.entries - std::min(more.entries, less.entries)};
  if (has_credit(tables, directory, net)) return {};
  const Use used = tables.use(directory);
  if (const auto need = excess(row->quota.bytes, used.charged_bytes(), more.bytes, less.bytes))
    return fail(refusal(tables, directory, bytes_text(need->most), bytes_text(need->used),
                        bytes_text(need->more)));
  if (const auto need = excess(row->quota.entries, used.entries, more.entries, less.entries))
    return fail(refusal(tables, directory,
                        fmt::format("{} {}", need->most, need->most == 1 ? "entry" : "entries"),
                        fmt::to_string(need->used), fmt::to_string(need->more)));
  return {};
}

std::vector<InodeId> upwards(const Tables& tables, InodeId directory) {
  std::vector<InodeId> out;
  // The counter leaves out a group's copies of shared directories.
  for (; directory && out.size() <= tables.unguarded().counters().directories +
                                        tables.unguarded().groups().shared_directories();
       directory = tables.parent(directory)) {
    out.push_back(directory);
  }
  return out;
}

}  // namespace

Result<> check_quota(const Tables& tables, InodeId directory, const Growth& growth) {
  if (!any_quota(tables)) return {};
  for (const InodeId here : upwards(tables, directory)) {
    TRY_VOID(check_one(tables, here, growth));
  }
  return {};
}

Result<> check_own_quota(const Tables& tables, InodeId directory, const Growth& growth) {
  return check_one(tables, directory, growth);
}

Result<> check_quota_of_moves(const Tables& tables, const std::vector<Move>& moves, InodeId to,
                              const Use& less) {
  if (!any_quota(tables)) return {};
  std::vector<std::vector<InodeId>> sources;
  for (const Move& move : moves) sources.push_back(upwards(tables, move.from));
  for (const InodeId here : upwards(tables, to)) {
    Growth growth{.more = {}, .less = less};
    for (size_t i = 0; i < moves.size(); ++i) {
      if (std::ranges::find(sources[i], here) != sources[i].end()) continue;
      growth.more.bytes += moves[i].what.bytes;
      growth.more.entries += moves[i].what.entries;
    }
    TRY_VOID(check_one(tables, here, growth));
  }
  return {};
}

Response apply(Tables& tables, const EntryContext& entry, const SetQuota& operation) {
  if (entry.asker != nullptr) {
    return fail(Code::kDenied, "user {} is not allowed to set quotas", shown(entry.asker->user));
  }
  TRY_VOID(check_not_in_packs(tables, operation.path));
  TRY(target, resolve(tables, operation.path));
  if (!target.entry) {
    return fail(Code::kNotFound, "there is no directory {}", shown(operation.path));
  }
  if (target.entry->kind != EntryKind::kDirectory) {
    return fail(Code::kPrecondition, ErrorReason::kNotDirectory, "{} is a file, not a directory",
                shown(operation.path));
  }
  DirectoryRow row = *tables.directory(target.entry->id);
  row.quota = operation.quota;
  tables.put(target.entry->id, row);
  return Done{};
}

}  // namespace dogfs::metadata
