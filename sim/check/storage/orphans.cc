#include "sim/check/storage/orphans.h"

#include <string_view>

#include "core/namespace/store/tables.h"
#include "sim/check/storage/shard_place.h"

namespace dogfs::sim {

std::vector<Orphan> find_orphans(const metadata::StateMachine& state,
                                 const std::vector<const DurableDisk*>& disks) {
  std::vector<Orphan> orphans;
  for (const DurableDisk* disk : disks) {
    const NodeId node = node_on(*disk);
    if (!node) continue;
    for (const std::string& path : disk->files()) {
      if (!path.starts_with(kShardsFolder)) continue;
      const auto name = chunk::parse_file_name(std::string_view(path).substr(kShardsFolder.size()));
      if (!name) continue;
      const auto row = state.tables().block(name->block);
      const bool stays = row ? placed_on(*row, *name) == node
                             : incarnation_of(name->block) != state.settings().incarnation;
      if (!stays)
        orphans.push_back({.server = disk->name(), .name = *name, .has_row = row.has_value()});
    }
  }
  return orphans;
}

void check_orphans_deleted(const std::vector<Orphan>& orphans, Duration fault_free_for,
                           Violations& violations) {
  for (const Orphan& orphan : orphans)
    violations.add({.oracle = Oracle::kSpace, .limit = limit_text(fault_free_for)},
                   "{} is an orphan on {}, and was not deleted: {}", chunk::describe(orphan.name),
                   orphan.server,
                   orphan.has_row ? "its row names another place" : "its block has no row");
}

}  // namespace dogfs::sim
