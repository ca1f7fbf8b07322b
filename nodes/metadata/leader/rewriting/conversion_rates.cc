#include "nodes/metadata/leader/rewriting/conversion_rates.h"

#include <ranges>
#include <utility>
#include <vector>

#include "core/namespace/rules/rewriting/conversions.h"
#include "core/namespace/store/tables.h"

namespace dogfs::nodes {

std::optional<uint64_t> ConversionRates::rate_of(const CurrentState& current,
                                                 InodeId conversion) const {
  const metadata::Tables& tables = current.tables();
  if (!conversion) return metadata::conversion_rate(tables);
  if (tables.local().rewrites().conversions().contains(conversion))
    return metadata::share_of_rate(tables, conversion, *tables.directory(conversion)->conversion);
  const auto record = elsewhere_.find(conversion);
  if (record == elsewhere_.end() || read_in_ != current.term()) return 0;
  return metadata::share_of_rate(tables, conversion, record->second);
}

Task<bool> ConversionRates::refresh(CurrentState current, ReadAcrossGroups read) {
  std::vector<InodeId> owners;
  const metadata::RewriteIndex& index = current.tables().local().rewrites();
  for (const InodeId owner : index.marked() | std::views::keys)
    if (owner && !index.conversions().contains(owner)) owners.push_back(owner);
  std::map<InodeId, metadata::TreeConversion> running;
  bool withdrew = false;
  for (const InodeId owner : owners) {
    std::optional<metadata::DirectoryRow> row;
    const auto read_row = [&](const metadata::StateMachine& view) {
      row = view.tables().directory(owner);
    };
    if (!current.tables().local().owns(owner) && !co_await read(read_row)) continue;
    if (row && row->conversion)
      running[owner] = *row->conversion;
    else if (co_await withdraw_marks(current, owner))
      withdrew = true;
  }
  elsewhere_ = std::move(running);
  read_in_ = current.term();
  co_return withdrew;
}

Task<bool> ConversionRates::withdraw_marks(CurrentState current, InodeId conversion) {
  elsewhere_.erase(conversion);
  const metadata::Tables& tables = current.tables();
  const auto& marked = tables.local().rewrites().marked();
  if (!marked.contains(conversion)) co_return false;
  metadata::WithdrawMarks operation{conversion};
  for (const auto& [key, candidate] :
       marked.at(conversion) | std::views::take(limits::kConversionStepMax))
    operation.blocks.emplace_back(key.id);
  co_return (co_await current.propose(std::move(operation))).has_value();
}

}  // namespace dogfs::nodes
