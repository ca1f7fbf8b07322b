#include "nodes/metadata/leader/rewriting/conversion_rates.h"

#include <ranges>
#include <utility>
#include <vector>

#include "core/namespace/rules/rewriting/conversions.h"
#include "core/namespace/store/tables.h"

namespace dogfs::nodes {

std::optional<uint64_t> ConversionRates::rate_of(InodeId conversion) const {
  const metadata::Tables& tables = group_.state().tables();
  if (!conversion) return metadata::conversion_rate(tables);
  if (tables.local().rewrites().conversions().contains(conversion))
    return metadata::share_of_rate(tables, conversion, *tables.directory(conversion)->conversion);
  const auto record = elsewhere_.find(conversion);
  if (record == elsewhere_.end() || read_in_ != group_.term()) return 0;
  return metadata::share_of_rate(tables, conversion, record->second);
}

Task<bool> ConversionRates::refresh(ReadAcrossGroups read) {
  const Term term = group_.term();
  std::vector<InodeId> owners;
  const metadata::RewriteIndex& index = group_.state().tables().local().rewrites();
  for (const InodeId owner : index.marked() | std::views::keys)
    if (owner && !index.conversions().contains(owner)) owners.push_back(owner);
  std::map<InodeId, metadata::TreeConversion> running;
  bool withdrew = false;
  for (const InodeId owner : owners) {
    std::optional<metadata::DirectoryRow> row;
    const auto read_row = [&](const metadata::StateMachine& view) {
      row = view.tables().directory(owner);
    };
    if (!group_.state().tables().local().owns(owner) && !co_await read(read_row)) continue;
    if (row && row->conversion)
      running[owner] = *row->conversion;
    else if (co_await withdraw_marks(owner))
      withdrew = true;
  }
  elsewhere_ = std::move(running);
  read_in_ = term;
  co_return withdrew;
}

Task<bool> ConversionRates::withdraw_marks(InodeId conversion) {
  elsewhere_.erase(conversion);
  const metadata::Tables& tables = group_.state().tables();
  const auto& marked = tables.local().rewrites().marked();
  if (!marked.contains(conversion)) co_return false;
  metadata::WithdrawMarks operation{conversion};
  for (const auto& [key, candidate] :
       marked.at(conversion) | std::views::take(limits::kConversionStepMax))
    operation.blocks.emplace_back(key.id);
  co_return (co_await group_.propose(std::move(operation))).has_value();
}

}  // namespace dogfs::nodes
