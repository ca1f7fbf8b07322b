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
struct TreeConversion;

// The name of the directory's top-level ancestor, if this metadata group knows it.
std::optional<std::string_view> top_name_above(const Tables& tables, InodeId directory);

// Whether this metadata group still has to convert files below the directory to a new policy.
bool has_local_conversion(const Tables& tables, InodeId directory);
// Whether the directory is in the trash or being deleted, which ends its conversion.
bool is_removed_tree(const Tables& tables, InodeId directory);
// This metadata group's share of a conversion's rate limit, if the conversion has a limit.
std::optional<uint64_t> share_of_rate(const Tables& tables, InodeId directory,
                                      const TreeConversion& conversion);
// The lowest share among this group's conversions. It limits the marks that have no owner.
std::optional<uint64_t> conversion_rate(const Tables& tables);

// Checks that an administrator asks, and refers the request to the metadata group of the slot.
Result<> enter_conversion_slot(const Tables& tables, const Asker* asker, uint32_t number);
Result<ConversionListing> list_conversions(const Tables& tables, const Asker* asker,
                                           const ConversionsQuery& query);

Response apply(Tables& tables, const EntryContext& entry, const ConvertTree& operation);
Response apply(Tables& tables, const EntryContext& entry, const CancelConversion& operation);
Response apply(Tables& tables, const EntryContext& entry, const FinishConversion& operation);

}  // namespace dogfs::metadata
