#include "nodes/metadata/partition/group_sums.h"

#include <array>
#include <bit>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/store/groups/packing.h"
#include "core/namespace/store/tables.h"
#include "core/proto/group_status.h"

namespace dogfs::nodes {
namespace {

// `Sums` must be a struct whose members are all uint64_t.
template <class Sums>
auto sums_as_list(const Sums& sums) {
  return std::bit_cast<std::array<uint64_t, sizeof(Sums) / sizeof(uint64_t)>>(sums);
}

template <class Sums>
void add_list_to(Sums& sums, const auto& parts) {
  auto list = sums_as_list(sums);
  for (size_t i = 0; const uint64_t part : parts)
    if (i < list.size()) list[i++] += part;
  sums = std::bit_cast<Sums>(list);
}

}  // namespace

void describe_sums(const metadata::Tables& tables, proto::GroupStatus& status) {
  if (tables.settings().settings.cluster_version < metadata::kAgingVersion)
    status.counters = metadata::pack(tables.local().counters());
  for (const uint64_t sum : sums_as_list(tables.local().counters()))
    status.all_counters.push_back(sum);
  for (const uint64_t sum : sums_as_list(tables.local().space())) status.space.push_back(sum);
  status.file_bytes = tables.local().usage().below(metadata::kRootDirectory).bytes;
}

void add_sums(const proto::GroupStatus& told, metadata::ClusterStatus& status) {
  // Do not sum the sessions: a client has one in each group that it uses.
  const uint64_t sessions = status.counters.sessions;
  if (!told.all_counters.empty())
    add_list_to(status.counters, told.all_counters);
  else if (const auto older = metadata::unpack<metadata::Counters>(told.counters))
    add_list_to(status.counters, sums_as_list(*older));
  status.counters.sessions = sessions;
  add_list_to(status.space, told.space);
  status.file_bytes += told.file_bytes;
}

}  // namespace dogfs::nodes
