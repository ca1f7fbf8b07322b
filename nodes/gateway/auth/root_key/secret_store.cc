#include "nodes/gateway/auth/root_key/secret_store.h"

#include "core/crypto/sealing.h"
#include "core/env/env.h"
#include "core/namespace/api/events/watch_settings.h"
#include "core/s3/checksums/digest.h"

namespace dogfs::nodes {
namespace {

constexpr int kSecretWritesMax = 16;  // attempts to store a secret while others write concurrently

// The text that a stored secret is bound to.
std::string owner_of_secret(std::string_view key, const StoredKey& stored) {
  return fmt::format("{} {}", key, stored.user_id);
}

Error concurrent_change_error() {
  return {Code::kUnavailable, "others kept changing the keys meanwhile; try again"};
}

}  // namespace

crypto::Key root_identity(const AccessKey& root) {
  return trust::root_identity(root.id, root.secret);
}

std::optional<std::string> SecretStore::open(std::string_view id, const StoredKey& stored) const {
  if (!has_root_key()) return std::nullopt;
  const std::string owner = owner_of_secret(id, stored);
  if (auto secret = unwrap_secret(root_.secret, owner, stored.wrapped_secret)) return secret;
  const crypto::Key seed = trust::client_seed(root_.id, root_.secret, trust::KeyUse::kGateway);
  for (const std::string& sealed : stored.sealed_secrets)
    if (auto secret = crypto::unseal(seed, owner, s3::from_base64(sealed).value_or("")))
      return secret;
  return std::nullopt;
}

Result<StoredKey> SecretStore::stored_for(const trust::RootKeys& keys, const AccessKey& key,
                                          StoredKey stored) const {
  const std::string owner = owner_of_secret(key.id, stored);
  stored.wrapped_secret.clear();
  stored.sealed_secrets.clear();
  for (const crypto::Key& root : keys.valid()) {
    if (has_root_key() && root == root_identity(root_)) {
      stored.wrapped_secret = wrap_secret(root_.secret, owner, key.secret);
      continue;
    }
    const auto sealed = crypto::encrypt_for_recipient(root, env_.secret_key(), owner, key.secret);
    if (!sealed) return fail(Code::kCorrupt, "the list of root keys holds a damaged key");
    stored.sealed_secrets.push_back(s3::to_base64(*sealed));
  }
  return stored;
}

StoredKey SecretStore::adopted(const AccessKey& key, StoredKey stored) const {
  return *stored_for({.current = root_identity(root_)}, key, std::move(stored));
}

Task<Result<trust::RootKeys>> SecretStore::root_keys() {
  const auto record = co_await records_.read(std::string(kRootKind), std::string(kRootRecord));
  if (!record && !record.error().is(Code::kNotFound)) co_return fail(record.error());
  CO_TRY(keys, trust::RootKeys::parse(record ? record->text : ""));
  if (keys.current) co_return keys;
  if (has_root_key()) co_return trust::RootKeys{.current = root_identity(root_)};
  if (assumed_.current) co_return assumed_;
  co_return fail(Code::kInvalid, "creating an access key needs the secret of the root key");
}

Task<Result<void>> SecretStore::add(AccessKey key, StoredKey stored) {
  return put(std::string(kKeyKind), std::move(key), std::move(stored), std::nullopt);
}

Task<Result<void>> SecretStore::put(std::string kind, AccessKey key, StoredKey stored,
                                    std::optional<metadata::FileVersion> replaced) {
  CO_TRY(keys, co_await root_keys());
  const auto own = has_root_key() ? root_identity(root_) : assumed_.current;
  if (own && !keys.counts(*own))
    co_return fail(Code::kPrecondition,
                   "users' secrets are not stored for the root key {}; see: dogfs admin root-key",
                   trust::root_label(*own));
  CO_TRY(first, stored_for(keys, key, std::move(stored)));
  const UsersRecord written{key.id, text_of_key(first), replaced.value_or(metadata::FileVersion())};
  auto write = replaced ? records_.replace(kind, written) : records_.add(kind, written);
  CO_TRY_VOID(co_await std::move(write));
  CO_TRY(now, co_await root_keys());
  if (now == keys) co_return Result<void>();
  for (int attempt = 0; attempt < kSecretWritesMax; ++attempt) {
    CO_TRY(record, co_await records_.read(kind, key.id));
    if (read_stored_key(record.text).user_id != first.user_id) break;
    const auto done = co_await rewrap_secret(kind, key, std::move(record));
    if (done || !done.error().is(Code::kPrecondition)) co_return done;
  }
  co_return fail(concurrent_change_error());
}

// kPrecondition: the record or the root keys have changed meanwhile.
Task<Result<void>> SecretStore::rewrap_secret(std::string kind, AccessKey key, UsersRecord record) {
  CO_TRY(keys, co_await root_keys());
  CO_TRY(stored, stored_for(keys, key, read_stored_key(record.text)));
  if (std::string text = text_of_key(stored); text != record.text) {
    record.text = std::move(text);
    CO_TRY_VOID(co_await records_.replace(std::move(kind), std::move(record)));
  }
  CO_TRY(now, co_await root_keys());
  if (now != keys) co_return fail(Code::kPrecondition, "the root key was replaced meanwhile");
  co_return Result<void>();
}

Task<Result<void>> SecretStore::rewrap_all_secrets() {
  CO_TRY_VOID(co_await rewrap_secrets_of(std::string(kKeyKind)));
  co_return co_await rewrap_secrets_of(std::string(metadata::kWebhookKind));
}

Task<Result<void>> SecretStore::rewrap_secrets_of(std::string kind) {
  CO_TRY(listed, co_await records_.list(kind));
  for (const UsersRecord& first : listed) {
    Result<UsersRecord> record = first;
    for (int attempt = 0; record; ++attempt) {
      if (attempt == kSecretWritesMax) co_return fail(concurrent_change_error());
      const auto secret = open(first.name, read_stored_key(record->text));
      if (!secret) break;
      const auto done = co_await rewrap_secret(kind, {first.name, *secret}, *record);
      if (done || done.error().is(Code::kNotFound)) break;
      if (!done.error().is(Code::kPrecondition)) co_return done;
      record = co_await records_.read(kind, first.name);
    }
    if (!record && !record.error().is(Code::kNotFound)) co_return fail(record.error());
  }
  co_return Result<void>();
}

Task<Result<SecretStore::SecretScan>> SecretStore::scan_secrets(const SecretStore* other) {
  CO_TRY(listed, co_await records_.list(std::string(kKeyKind)));
  SecretScan found;
  for (const UsersRecord& record : listed) {
    const StoredKey stored = read_stored_key(record.text);
    if (open(record.name, stored) || (other != nullptr && other->open(record.name, stored)))
      ++found.readable;
    else
      found.unreadable.push_back(fmt::format("the key {} of {}", record.name, stored.user_name()));
  }
  co_return found;
}

Task<Result<void>> SecretStore::change_root_keys(
    std::function<Result<void>(trust::RootKeys&)> change) {
  const std::string kind(kRootKind);
  const std::string name(kRootRecord);
  for (int attempt = 0; attempt < kSecretWritesMax; ++attempt) {
    const auto found = co_await records_.read(kind, name);
    if (!found && !found.error().is(Code::kNotFound)) co_return fail(found.error());
    UsersRecord record = found.value_or(UsersRecord{name, "", {}});
    trust::RootKeys keys = trust::RootKeys::parse(record.text).value_or(trust::RootKeys{});
    CO_TRY_VOID(change(keys));
    if (keys.text() == record.text) co_return Result<void>();
    record.text = keys.text();
    auto write = found ? records_.replace(kind, record) : records_.add(kind, record);
    const auto done = co_await std::move(write);
    if (done || !done.error().is(found ? Code::kPrecondition : Code::kExists)) co_return done;
  }
  co_return fail(concurrent_change_error());
}

}  // namespace dogfs::nodes
