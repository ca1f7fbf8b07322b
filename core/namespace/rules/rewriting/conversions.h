#pragma once
// Converts a tree's files to the storage policies of their directories. A running conversion is
// recorded in the row of the top directory. Each metadata group that holds this row converts its
// own files, and reports when it is done. The last group removes the record.

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"

namespace dogfs::metadata {

class Tables;

// The name of the directory's top-level ancestor, if this metadata group knows it.
std::optional<std::string_view> top_name_above(const Tables& tables, InodeId directory);

// Whether this metadata group still has to convert files below the directory to a new policy.
bool has_local_conversion(const Tables& tables, InodeId directory);
// This metadata group's share of the lowest rate limit among its policy conversions, if any.
std::optional<uint64_t> conversion_rate(const Tables& tables);

Result<ConversionListing> list_conversions(const Tables& tables, const Asker* asker,
                                           const ConversionsQuery& query);

Response apply(Tables& tables, const EntryContext& entry, const ConvertTree& operation);
Response apply(Tables& tables, const EntryContext& entry, const FinishConversion& operation);

}  // namespace dogfs::metadata
