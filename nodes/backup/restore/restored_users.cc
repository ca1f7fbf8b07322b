#include "nodes/backup/restore/restored_users.h"

#include <string_view>

#include <fmt/format.h>

#include "core/base/digest.h"
#include "core/env/env.h"
#include "core/namespace/api/objects/labels.h"
#include "core/trust/trust.h"
#include "nodes/access/user_texts.h"
#include "nodes/gateway/auth/users.h"

namespace dogfs::backup {
namespace {

constexpr std::string_view kRecordDigestLabel = "s3.restore-record";

std::string users_record_path(std::string_view kind, std::string_view name) {
  return fmt::format("{}/{}/{}", nodes::kUsersHome, kind, name);
}

bool is_record_of_kind(const NamePair& record, std::string_view kind) {
  return record.path.starts_with(users_record_path(kind, ""));
}

std::string users_text_in(const metadata::EntryImage& image) {
  return find_label(image.attributes.labels, metadata::LabelKind::kXattr, nodes::kRecordLabel)
      .value_or("");
}

std::string digest_of_users_text(const metadata::EntryImage& image) {
  return fmt::format("{:016x}", Digest().add(users_text_in(image)).value());
}

}  // namespace

RestoredUsers::RestoredUsers(Env& env, nodes::Client& client,
                             const procedures::RestoreOptions& options, const RootKeys& keys)
    : env_(env),
      options_(options),
      records_(client),
      secrets_(env, client, keys.target),
      old_secrets_(env, client, keys.saved) {}

Task<Result<void>> RestoredUsers::find_caller() {
  if (env_.trust() == nullptr) co_return Result<void>();
  const std::string own_key = crypto::to_hex(crypto::view(env_.trust()->identity()->proof.key));
  CO_TRY(keys, co_await records_.list(std::string(nodes::kKeyKind)));
  for (const nodes::UsersRecord& key : keys) {
    const nodes::StoredKey stored = nodes::read_stored_key(key.text);
    if (stored.public_key != own_key) continue;
    CO_TRY(record, co_await records_.read(std::string(nodes::kUserKind), stored.user_name()));
    const nodes::User user = nodes::read_user(record.name, record.text);
    callers_paths_ = {users_record_path(nodes::kKeyKind, key.name),
                      users_record_path(nodes::kUserKind, user.name)};
    for (const std::string& group : user.groups)
      callers_paths_.insert(users_record_path(nodes::kGroupKind, group));
  }
  co_return Result<void>();
}

void RestoredUsers::adapt_key(NamePair& record) {
  if (!record.saved || !is_record_of_kind(record, nodes::kKeyKind)) return;
  const std::string& id = record.saved->name;
  const nodes::StoredKey saved = nodes::read_stored_key(users_text_in(record.saved->image));
  nodes::StoredKey wanted = saved;
  if (const auto secret =
          old_secrets_.open(id, saved).or_else([&] { return secrets_.open(id, saved); })) {
    const nodes::AccessKey key{id, *secret};
    wanted = with_public_half(env_, key, secrets_.adopted(key, saved));
  } else {
    if (record.present) wanted = nodes::read_stored_key(users_text_in(record.present->image));
    wanted.expires = saved.expires;
    if (wanted == saved) return void(unreadable_keys_.insert(id));
  }
  set_label(record.saved->image.attributes.labels, metadata::LabelKind::kXattr, nodes::kRecordLabel,
            text_of_key(wanted));
}

bool RestoredUsers::keeps(const NamePair& record) const {
  if (!record.present) return false;
  if (callers_paths_.contains(record.path)) return true;
  if (!options_.mirror || options_.force || !record.present->fingerprint.empty()) return false;
  // A standby's own record stays if the backup lacks it, or has another user of that name. A group
  // or policy with a saved name is replaced, or restored users would gain its rights.
  return !record.saved ||
         (is_record_of_kind(record, nodes::kUserKind) && !has_same_subject(record));
}

bool RestoredUsers::has_same_subject(const NamePair& record) {
  const std::string saved = users_text_in(record.saved->image);
  const std::string present = users_text_in(record.present->image);
  if (is_record_of_kind(record, nodes::kUserKind))
    return nodes::read_user("", saved).id == nodes::read_user("", present).id;
  return is_record_of_kind(record, nodes::kKeyKind) || saved == present;
}

// Access keys get no digest, because a new root key rewrites their records.
void RestoredUsers::add_digest(NamePair& record) {
  if (!record.saved || is_record_of_kind(record, nodes::kKeyKind)) return;
  set_label(record.saved->image.attributes.labels, metadata::LabelKind::kXattr, kRecordDigestLabel,
            digest_of_users_text(record.saved->image));
}

bool RestoredUsers::is_edited(const NamePair& record) {
  if (!record.saved || !record.present) return false;
  const std::string digest = digest_of_users_text(record.present->image);
  const auto restored = find_label(record.present->image.attributes.labels,
                                   metadata::LabelKind::kXattr, kRecordDigestLabel);
  return restored && restored != digest && digest != digest_of_users_text(record.saved->image);
}

}  // namespace dogfs::backup
