#pragma once
// The conversion of a tree to the storage policies of its directories is a mark in the row of its
// top directory. Every group that holds this row converts the files that it names, and says when it
// has finished. The last group takes the mark away.

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/namespace/api/commands.h"
#include "core/namespace/rules/entry_context.h"

namespace dogfs::metadata {

class Tables;

// The name in the root that leads to the directory, as far as this group knows it.
std::optional<std::string_view> top_name_above(const Tables& tables, InodeId directory);

// Whether this group still has to convert its files below the directory.
bool has_local_conversion(const Tables& tables, InodeId directory);
// This group's share of the lowest rate of its conversions; absent: no limit.
std::optional<uint64_t> conversion_rate(const Tables& tables);

Result<ConversionListing> list_conversions(const Tables& tables, const Asker* asker,
                                           const ConversionsQuery& query);

Response apply(Tables& tables, const EntryContext& entry, const ConvertTree& operation);
Response apply(Tables& tables, const EntryContext& entry, const FinishConversion& operation);

}  // namespace dogfs::metadata
