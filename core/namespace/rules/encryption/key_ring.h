#pragma once
// Stores the key ring, the cluster's named encryption keys. No key is ever deleted or replaced:
// only its wrapping changes. The operation checks everything before it writes.

#include <optional>
#include <string_view>
#include <vector>

#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

std::vector<RingKey> key_ring(const Tables& tables);

// The newest version of the named key; kNotFound if the ring has no such key.
Result<RingKey> current_key(const Tables& tables, std::string_view name);

// The name of the key that encrypts new objects of the bucket; empty: no encryption.
std::string bucket_key_name(const Tables& tables, InodeId bucket);

// kUnsupported: the imported row uses encryption, which the cluster version does not have yet.
Result<> check_imported_encryption(const Tables& tables, const key::Parsed& parsed,
                                   const ImportedRow& row);

Response apply(Tables& tables, const EntryContext& entry, const ChangeKeyRing& operation);

}  // namespace dogfs::metadata
