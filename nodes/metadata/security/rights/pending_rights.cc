#include "nodes/metadata/security/rights/pending_rights.h"

#include <algorithm>
#include <string>

#include "core/namespace/rules/cluster/preconditions.h"
#include "core/namespace/store/schema.h"
#include "nodes/access/user_texts.h"

namespace dogfs::nodes::rights {
namespace {

bool is_written(const metadata::Tables& tables, const std::string& begin, const std::string& end) {
  return std::ranges::any_of(tables.unguarded().groups().locks(), [&](const auto& lock) {
    return lock.second.claim.exclusive.meets(begin, end);
  });
}

// Whether a transaction is writing the named record or, without a name, any record of the kind.
bool is_record_written(const metadata::Tables& tables, std::string_view kind,
                       std::string_view name = {}) {
  const std::string path = fmt::format("{}/{}", kUsersHome, kind);
  const auto folder = entry_at(tables, path);
  if (!folder || folder->kind != metadata::EntryKind::kDirectory) return false;
  if (name.empty()) {
    // All rows of a directory have keys that begin with its id, so check that whole key range.
    std::string id = metadata::key::directory(folder->id);
    id.pop_back();
    return is_written(tables, id, id + '\x7f');
  }
  const auto is_row_written = [&](const std::string& key) {
    return is_written(tables, key, key + '\0');
  };
  const auto record = entry_at(tables, fmt::format("{}/{}", path, name));
  return is_row_written(metadata::key::dentry(folder->id, name)) ||
         (record && is_row_written(metadata::key::file(record->file())));
}

}  // namespace

// Groups and policies change rarely, so a change of any holds up every user for its few commits.
bool has_pending_rights(const metadata::Tables& tables, const KnownUser* user) {
  if (tables.unguarded().groups().locks().empty()) return false;
  if (user == nullptr)
    return is_record_written(tables, kKeyKind) || is_record_written(tables, kUserKind);
  return is_record_written(tables, kKeyKind, user->caller.access_key) ||
         is_record_written(tables, kUserKind, user->caller.name) ||
         is_record_written(tables, kGroupKind) || is_record_written(tables, kPolicyKind);
}

Error rights_are_pending() {
  return {Code::kUnavailable,
          "the rights of this access key are being changed, and a metadata group waits for the "
          "outcome; try again, or see: dogfs status",
          ErrorReason::kRightsPending};
}

}  // namespace dogfs::nodes::rights
