#include "core/namespace/rules/cluster/trust_rows.h"

#include <algorithm>

#include "core/base/coding.h"
#include "core/namespace/store/tables.h"

namespace dogfs::metadata {

Response apply(Tables& tables, const EntryContext& /*entry*/, const ChangeTrust& operation) {
  const auto is_valid = [](const TrustRow& row) {
    return !row.name.empty() && row.name.size() <= TrustRow::kNameBytesMax &&
           row.value.size() <= TrustRow::kValueBytesMax;
  };
  if (!std::ranges::all_of(operation.rows, is_valid))
    return fail(Code::kInvalid, "a row of the state of trust has no name, or is too long");
  if (operation.version != trust_version(tables))
    return fail(Code::kPrecondition, "the state of trust changed meanwhile");
  for (const TrustRow& row : operation.rows) {
    if (row.value.empty())
      tables.store().put_row(key::trust(row.name), std::nullopt);
    else
      tables.store().write(key::trust(row.name), row.value);
  }
  tables.store().write(key::trust(""), Encoder().u64(operation.version + 1).bytes());
  return Done{};
}

uint64_t trust_version(const Tables& tables) {
  return Decoder(tables.unguarded().tree().find(key::trust("")).value_or("")).u64();
}

std::map<std::string, std::string> trust_rows(const Tables& tables) {
  const std::string prefix = key::trust("");
  std::map<std::string, std::string> rows;
  for (Cursor at = tables.unguarded().tree().seek(prefix);
       at.valid() && at.key().starts_with(prefix); at.next())
    if (at.key() != prefix) rows.emplace(at.key().substr(prefix.size()), at.value());
  return rows;
}

}  // namespace dogfs::metadata
