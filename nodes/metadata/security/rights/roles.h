#pragma once
// The roles that may send each operation and query to a secure cluster. They stand in the last
// column of core/namespace/api/operations/table.def; a row without that column does not compile.
// Pure.

#include "core/namespace/api/commands.h"
#include "core/namespace/api/queries.h"
#include "core/trust/principal.h"

namespace dogfs::nodes::rights {

// The sets of roles that the table of operations names.
inline constexpr trust::Roles kNone{};  // for operations that only the leader itself proposes
inline constexpr trust::Roles kChunk = trust::Role::kChunk;
inline constexpr trust::Roles kAdmins = trust::Role::kAdmin;
inline constexpr trust::Roles kOperators = kAdmins | trust::Role::kGateway;
inline constexpr trust::Roles kUpkeep = kOperators | kChunk;
inline constexpr trust::Roles kUsers = kOperators | trust::Role::kUser;
inline constexpr trust::Roles kAll = kUsers | kChunk;

trust::Roles roles_of(const metadata::Operation& operation);
trust::Roles roles_of(const metadata::Query& query);

}  // namespace dogfs::nodes::rights
