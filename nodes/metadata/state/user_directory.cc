#include "nodes/metadata/state/user_directory.h"

#include <utility>

#include "core/namespace/api/visit_kind.h"
#include "core/namespace/rules/cluster/preconditions.h"
#include "nodes/access/user_texts.h"

namespace dogfs::nodes::rights {
namespace {

// With more changed keys than this, the index is rebuilt.
constexpr size_t kChangedKeysMax = 1024;

std::optional<std::string> record_at(const metadata::Tables& tables, std::string_view path) {
  const auto entry = entry_at(tables, path);
  if (!entry || entry->kind != metadata::EntryKind::kFile) return std::nullopt;
  return find_label(tables.file(entry->file())->attributes.labels, metadata::LabelKind::kXattr,
                    kRecordLabel)
      .value_or("");
}

}  // namespace

bool is_listed_as_disabled(const metadata::Tables& tables, const Caller& caller) {
  const auto list = record_at(tables, kDisabledListPath);
  return list && (lists_as_disabled(*list, kUserKind, caller.id) ||
                  lists_as_disabled(*list, kKeyKind, caller.access_key));
}

const KnownUser* UserDirectory::find(const crypto::Key& key) {
  auto known = users_.find(key);
  if (known == users_.end()) {
    update_index();
    const auto access_key = access_keys_.find(key);
    if (access_key == access_keys_.end()) return nullptr;
    known = users_.emplace(key, read_holder(key, access_key->second)).first;
  }
  return known->second ? &*known->second : nullptr;
}

void UserDirectory::applied(const metadata::Operation& operation) {
  if (!indexed_) return;
  metadata::visit_kind(
      [this]<class Kind>(const Kind& op) {
        if constexpr (requires { op.path; }) changed(op.path);
        if constexpr (requires { op.from.size(); }) {
          changed(op.from);
          changed(op.to);
        }
        if constexpr (std::is_same_v<Kind, metadata::Concatenate>)
          for (const std::string& source : op.sources) changed(source);
        if constexpr (std::is_same_v<Kind, metadata::BeginImport>) forget();
      },
      operation);
}

void UserDirectory::changed(std::string_view path) {
  if (!path.starts_with(kUsersHome)) return;
  ++version_;
  users_.clear();
  const std::string keys = fmt::format("{}/{}/", kUsersHome, kKeyKind);
  if (path.starts_with(keys)) changed_keys_.emplace(path.substr(keys.size()));
  if (keys.starts_with(path) || changed_keys_.size() > kChangedKeysMax) forget();
}

void UserDirectory::forget() {
  ++version_;
  indexed_ = false;
  access_keys_.clear();
  public_keys_.clear();
  changed_keys_.clear();
  users_.clear();
}

// A locked row can abort this with an exception, so each key is marked done only after its update.
void UserDirectory::update_index() {
  for (; !changed_keys_.empty(); changed_keys_.erase(changed_keys_.begin()))
    index_key(*changed_keys_.begin());
  const metadata::Tables& tables = machine_.tables();
  // The rows of an unfinished import have not been checked.
  if (indexed_ || tables.settings().importing) return;
  forget();
  indexed_ = false;
  const auto home = entry_at(tables, fmt::format("{}/{}", kUsersHome, kKeyKind));
  if (home && home->kind == metadata::EntryKind::kDirectory)
    for (auto at = tables.next_entry(home->id, ""); at; at = tables.next_entry(home->id, at->name))
      index_key(at->name);
  indexed_ = true;
}

void UserDirectory::index_key(const std::string& access_key) {
  if (const auto old = public_keys_.extract(access_key)) access_keys_.erase(old.mapped());
  const auto text = record(kKeyKind, access_key);
  if (!text) return;
  const auto key =
      crypto::key_from(crypto::from_hex(read_stored_key(*text).public_key).value_or(""));
  if (key && access_keys_.emplace(*key, access_key).second) public_keys_.emplace(access_key, *key);
}

std::optional<KnownUser> UserDirectory::read_holder(const crypto::Key& key,
                                                    const std::string& access_key) const {
  const StoredKey stored = read_stored_key(record(kKeyKind, access_key).value_or(""));
  const auto text = record(kUserKind, stored.user_name());
  if (!text) return std::nullopt;
  User user = read_user(stored.user_name(), *text);
  if (user.id != stored.user_id || user.disabled) return std::nullopt;

  std::set<std::string> policies(user.policies.begin(), user.policies.end());
  for (const std::string& name : user.groups) {
    const UserGroup group = read_group(name, record(kGroupKind, name).value_or(""));
    policies.insert(group.policies.begin(), group.policies.end());
  }
  const bool admin = policies.contains(std::string(kAdminPolicy));
  user.groups.resize(std::min(user.groups.size(), limits::kGroupsPerAskerMax));
  KnownUser out{.key = {.key = key,
                        .role = admin ? trust::Role::kAdmin : trust::Role::kUser,
                        .name = user.name,
                        .endorsement = crypto::from_hex(stored.endorsement).value_or("")},
                .caller = {.access_key = access_key, .id = user.id, .name = user.name},
                .asker = {.user = user.name, .groups = std::move(user.groups)}};
  const metadata::Tables& tables = machine_.tables();
  if (tables.local().slots().group() == kRootGroup && is_listed_as_disabled(tables, out.caller))
    return std::nullopt;
  out.expires = stored.expires;
  for (const std::string& name : out.asker.groups) out.rights.add(name);
  for (const std::string& name : policies) {
    const BuiltInPolicy* built_in = find_built_in(name);
    const auto policy = built_in != nullptr ? std::optional<std::string>(built_in->text)
                                            : record(kPolicyKind, name);
    if (!policy) continue;
    out.caller.policies.push_back(s3::Policy::load_user_policy(*policy, name));
    out.rights.add(*policy);
  }
  return out;
}

std::optional<std::string> UserDirectory::record(std::string_view kind,
                                                 std::string_view name) const {
  return record_at(machine_.tables(), fmt::format("{}/{}/{}", kUsersHome, kind, name));
}

}  // namespace dogfs::nodes::rights
