#include "core/namespace/rules/encryption/key_ring.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/api/encryption/key_names.h"
#include "core/namespace/api/path.h"

namespace dogfs::metadata {
namespace {

bool is_same_key(const RingKey& a, const RingKey& b) {
  return a.name == b.name && a.fingerprint == b.fingerprint && a.created == b.created;
}

bool speaks_of_encryption(const key::Parsed& parsed, std::string_view value) {
  if (parsed.tag == Tag::kFile) {
    const auto file = decode<FileRow>(value);
    return file && !file->segments.empty();
  }
  if (parsed.tag != Tag::kDirectory) return parsed.tag == Tag::kRingKey;
  const auto directory = decode<DirectoryRow>(value);
  return directory && directory->encryption_key;
}

}  // namespace

std::vector<RingKey> key_ring(const Tables& tables) {
  std::vector<RingKey> ring;
  while (auto key = tables.ring_key(static_cast<uint32_t>(ring.size() + 1)))
    ring.push_back(*std::move(key));
  return ring;
}

Result<RingKey> current_key(const Tables& tables, std::string_view name) {
  const auto ring = key_ring(tables);
  for (const RingKey& key : ring | std::views::reverse)
    if (key.name == name) return key;
  return no_such_key(name);
}

std::string bucket_key_name(const Tables& tables, InodeId bucket) {
  const auto& own = tables.layout(bucket).encryption_key;
  return own ? *own : tables.layout(kRootDirectory).encryption_key.value_or("");
}

Result<> check_imported_encryption(const Tables& tables, const key::Parsed& parsed,
                                   const ImportedRow& row) {
  if (parsed.tag == Tag::kRingKey) {
    TRY(imported, decode<RingKey>(row.value));
    if (row.key != key::ring_key(imported.id))
      return fail(Code::kInvalid, "the row of key {} lies under another number", imported.id);
  }
  const bool known = tables.settings().settings.cluster_version >= kSecurityVersion;
  if (known || !speaks_of_encryption(parsed, row.value)) return {};
  return fail(Code::kUnsupported,
              "the export has encrypted files and needs cluster version {}; first: dogfs admin "
              "upgrade",
              kSecurityVersion);
}

Response apply(Tables& tables, const EntryContext& entry, const ChangeKeyRing& operation) {
  if (entry.asker != nullptr)
    return fail(Code::kDenied, "user {} is not allowed to change keys", shown(entry.asker->user));
  const std::vector<RingKey>& keys = operation.keys;
  for (size_t i = 0; i < keys.size(); ++i) {
    TRY_VOID(check_key_name(keys[i].name));
    if (keys[i].id != i + 1 || keys[i].wrapped.empty() || keys[i].master != keys[0].master)
      return fail(Code::kInvalid, "key {} does not fit into the key ring", i + 1);
  }
  const auto old = key_ring(tables);
  const bool keeps_all =
      keys.size() >= old.size() && std::equal(old.begin(), old.end(), keys.begin(), is_same_key);
  const uint64_t master = old.empty() ? 0 : old.front().master;
  if (!keeps_all || operation.from_master != master)
    return fail(Code::kPrecondition, "the key ring was changed meanwhile; try again");
  for (const RingKey& key : keys) tables.store().write(key::ring_key(key.id), encode(key));
  return Done{};
}

}  // namespace dogfs::metadata
