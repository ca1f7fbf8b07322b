#pragma once
// An append block from its activation to its seal. These operations have no session. They are
// fenced by epoch and activation, and do nothing twice.
//
// The acknowledged length has one owner. With an odd number of replicas it is their majority: the
// majority that seals shares a replica with every majority that has acknowledged, and is as large.
// An even number has no such majority once half of them are away, so there the block's row owns the
// length. The primary raises it before it answers, and a seal asks no replica. After a
// recovery or an import the row gives only a least length, and the replicas are asked again.

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

// Whether the row of a new block with so many replicas owns the acknowledged length.
bool needs_length_in_row(const Tables& tables, size_t replicas);

Response apply(Tables& tables, const EntryContext& entry, const ActivateAppend& operation);
Response apply(Tables& tables, const EntryContext& entry, const AcknowledgeAppend& operation);
Response apply(Tables& tables, const EntryContext& entry, const BeginSeal& operation);
Response apply(Tables& tables, const EntryContext& entry, const FixAppend& operation);

}  // namespace dogfs::metadata
