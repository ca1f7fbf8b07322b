#pragma once
// The fields in which operations, queries and their answers stand, as the table of operations has
// them. Internal to the codec and its tests.

#include "core/namespace/commands.h"
#include "core/namespace/queries.h"
#include "core/proto/wire_writer.h"

namespace dogfs::proto {

#define OPERATION(type, name, field, ...) \
  template <>                             \
  inline constexpr WireField kFieldOf<metadata::type>{field, #name};
#define REPLY(type, name, field, ...) OPERATION(type, name, field)
#define QUERY(type, name, field, ...) OPERATION(type, name, field)
#define ANSWER(type, name, field) OPERATION(type, name, field)
#include "core/namespace/operations/table.def"

}  // namespace dogfs::proto
