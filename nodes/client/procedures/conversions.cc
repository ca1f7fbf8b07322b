#include "nodes/client/procedures/conversions.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "core/base/words.h"
#include "core/env/nursery.h"
#include "core/namespace/api/path.h"
#include "core/namespace/api/slots.h"
#include "core/placement/class_choice.h"
#include "core/placement/growth_room.h"
#include "nodes/client/encryption/stored_files.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/client/snapshots/tree_snapshots.h"
#include "nodes/transport/session.h"

namespace dogfs::procedures {
namespace {

constexpr int kPlannedFilesAtOnce = 16;

struct ConversionPlanner {
  struct File {
    nodes::StoredFile stored;
    placement::Policy from;  // the storage policy in the file's row
    placement::Policy to;
    bool changes = false;
    bool weakens = false;

    void note(const placement::Policy& present) {
      changes = changes || present != to;
      weakens = weakens || to.is_weaker_than(present);
    }
  };

  nodes::Client& client;
  const placement::ClusterMap& map;
  placement::Policy policy;
  uint32_t level = 0;  // the depth of the tree's top, as in LayoutLevels
  ConversionPlan plan = {};
  // NOLINTBEGIN(readability-redundant-member-init): the caller leaves these members out
  std::set<BlockId> counted = {};
  std::vector<File> queued = {};
  Result<void> outcome = {};
  // NOLINTEND(readability-redundant-member-init)

  Task<Result<void>> add_page(std::vector<nodes::StoredFile> files) {
    std::optional<std::string> folder;
    metadata::Attributes directory;
    for (const nodes::StoredFile& file : files) {
      if (file.special || file.length == 0) continue;
      if (const auto above = file.path.substr(0, file.path.rfind('/')); above != folder) {
        CO_TRY(found, co_await nodes::directory_above(client, file.path));
        directory = std::move(found);
        folder = above;
      }
      const placement::Policy from = file.layout.policy.value_or(directory.policy);
      placement::Policy to = directory.layout_from.policy > level ? directory.policy : policy;
      if (file.cold_class) to = in_class_of(map, to, from.with_class(*file.cold_class));
      queued.push_back({file, from, to});
    }
    co_await nursery(client.put_parts().env, [this](Nursery& lanes) {
      for (int i = 0; i < kPlannedFilesAtOnce; ++i) lanes.spawn(add_queued());
      return lanes.join();
    });
    co_return outcome;
  }

  Task<> add_queued() {
    while (outcome && !queued.empty()) {
      File file = std::move(queued.back());
      queued.pop_back();
      if (!file.stored.object) file.note(file.from);  // a listing of versions names no policy
      const auto added = co_await add_blocks(file);
      if (!added && !added.error().is(Code::kNotFound)) outcome = added;
      if (!added || !file.changes) continue;
      ++plan.files;
      plan.bytes += file.stored.length;
      plan.weakened_files += file.weakens ? 1 : 0;
    }
  }

  Task<Result<void>> add_blocks(File& file) {
    metadata::LocateQuery query{.reading = metadata::Reading::kStored, .knows_pieces = true};
    if (file.stored.object)
      query.file = file.stored.handle;
    else
      query.path = file.stored.path;
    for (;;) {
      CO_TRY(page, co_await client.ask_objects<metadata::FileLocation>(query));
      const uint64_t begin = query.offset;
      for (const metadata::LocatedBlock& block : page.blocks) {
        add_block(file, block);
        query.offset = block.file_offset + block.length;
      }
      if (!page.pieces.empty())
        query.offset = page.pieces.back().offset + page.pieces.back().length;
      if (!page.more || query.offset <= begin) co_return Result<void>();
    }
  }

  // A block is recoded whole. An append log will get its file's storage policy, and may still grow.
  void add_block(File& file, const metadata::LocatedBlock& block) {
    const placement::Policy from = block.log ? file.from : block.policy;
    file.note(from);
    if (from == file.to || (!block.log && !counted.insert(block.block).second)) return;
    const uint64_t bytes = block.log ? block.length : block.block_length;
    plan.raw_bytes_before += placement::bytes_on_disks(bytes, from);
    plan.raw_bytes_after += placement::bytes_on_disks(bytes, file.to);
    plan.classes[from.device_class()].raw_bytes_before += placement::bytes_on_disks(bytes, from);
    plan.classes[file.to.device_class()].raw_bytes_after +=
        placement::bytes_on_disks(bytes, file.to);
  }
};

// Garbage counts as room, except for the part that only brings servers back to SPACE_LOW.
// With several classes it does not count, since the status does not tell where it is.
uint64_t room_for_conversion(const nodes::ClusterStatus& status,
                             placement::DeviceClass device_class) {
  uint64_t garbage = status.map.classes().size() > 1 ? 0 : status.counters.garbage_bytes;
  for (const auto& [id, node] : status.map.nodes())
    if (const uint64_t limit = placement::space_low_bytes(node); node.used_bytes > limit)
      garbage -= std::min(garbage, node.used_bytes - limit);
  return placement::growth_room(status.map, device_class) + garbage;
}

bool delays_weakening(const metadata::TreeSnapshot& snapshot, const std::string& path) {
  const auto holds = [](const std::string& top, const std::string& inner) {
    return top == "/" || (inner + '/').starts_with(top + '/');
  };
  return snapshot.origin != metadata::SnapshotOrigin::kExport &&
         snapshot.origin != metadata::SnapshotOrigin::kBackup &&
         (holds(snapshot.path, path) || holds(path, snapshot.path));
}

// Only the directory's own group surely knows its path.
Task<Result<std::string>> path_of_conversion(nodes::Client& client, InodeId top) {
  if (!top) co_return "/";
  CO_TRY(answer, co_await client.put_parts().session.query_for<metadata::ConversionListing>(
                     metadata::ConversionsQuery{slot_of(top).value, top}));
  co_return answer.value.path.empty() ? "/" : answer.value.path;
}

// Each group's listing by the group's first slot, with the paths of postponed conversions.
Task<Result<std::map<uint32_t, metadata::ConversionListing>>> conversions_by_group(
    nodes::Client& client) {
  std::map<uint32_t, metadata::ConversionListing> groups;
  std::map<InodeId, std::string> paths;
  for (uint32_t slot = 0; slot < metadata::kSlots;) {
    CO_TRY(answer, co_await client.put_parts().session.query_for<metadata::ConversionListing>(
                       metadata::ConversionsQuery{slot}));
    metadata::ConversionListing& group = groups[slot] = std::move(answer.value);
    for (metadata::PostponedConversion& part : group.postponed) {
      if (!paths.contains(part.conversion)) {
        CO_TRY(path, co_await path_of_conversion(client, part.conversion));
        paths[part.conversion] = std::move(path);
      }
      part.path = paths[part.conversion];
    }
    slot = std::max(slot, std::min(group.last_slot, metadata::kSlots)) + 1;
  }
  co_return groups;
}

// Returns whether there were postponed marks under this path.
Task<Result<bool>> cancel_postponed(nodes::Client& client, std::string path) {
  CO_TRY(groups, co_await conversions_by_group(client));
  bool any = false;
  for (const auto& [slot, group] : groups) {
    for (const metadata::PostponedConversion& part : group.postponed) {
      for (bool more = part.path == path; more; any = true) {
        CO_TRY(step, co_await client.put_parts().session.execute_for<metadata::StepTaken>(
                         metadata::CancelPostponed{slot, part.conversion}));
        more = step.value.more;
      }
    }
  }
  co_return any;
}

}  // namespace

std::optional<placement::DeviceClass> ConversionPlan::overfull_class() const {
  for (const auto& [device_class, space] : classes)
    if (!space.fits()) return device_class;
  return std::nullopt;
}

Task<Result<ConversionPlan>> plan_conversion(nodes::Client& client, std::string path,
                                             placement::Policy policy) {
  const auto depth = path == "/" ? 0 : std::ranges::count(path, '/');
  CO_TRY(before, co_await client.cluster_status());
  ConversionPlanner planner{client, before.map, policy, static_cast<uint32_t>(depth + 1)};
  CO_TRY_VOID(co_await nodes::walk_stored_files(
      client, path, {std::bind_front(&ConversionPlanner::add_page, &planner), {}}));
  CO_TRY(status, co_await client.cluster_status());
  planner.plan.classes.try_emplace(policy.device_class());
  for (auto& [device_class, space] : planner.plan.classes)
    space.room_bytes = room_for_conversion(status, device_class);
  if (planner.plan.weakened_files == 0) co_return planner.plan;
  CO_TRY(snapshots, co_await nodes::list_tree_snapshots(client));
  for (const metadata::TreeSnapshot& snapshot : snapshots)
    planner.plan.delaying_snapshots += delays_weakening(snapshot, path) ? 1 : 0;
  co_return planner.plan;
}

Task<Result<void>> check_conversion_fits(nodes::Client& client, std::string path,
                                         placement::Policy policy) {
  CO_TRY(status, co_await client.cluster_status());
  // Subdirectories and cold objects may have any class.
  uint64_t room = room_for_conversion(status, policy.device_class());
  for (const placement::DeviceClass device_class : status.map.classes())
    room = std::min(room, room_for_conversion(status, device_class));
  CO_TRY(tree, co_await client.use(path));
  if (tree.use.use.bytes <= room / policy.width() * policy.data_shards()) co_return Result<void>();
  CO_TRY(running, co_await list_conversions(client));
  for (const metadata::ListedConversion& listed : running.conversions)
    if (listed.path == path && listed.policy == policy) co_return Result<void>();
  CO_TRY(plan, co_await plan_conversion(client, path, policy));
  const auto overfull = plan.overfull_class();
  if (!overfull) co_return Result<void>();
  const ConversionPlan::ClassSpace& space = plan.classes.at(*overfull);
  co_return fail(
      Code::kNoSpace,
      "converting {} to {} needs {} more, and the disks{} have room for {} until they are "
      "{} % full; add disks, remove files, or convert a smaller directory",
      metadata::shown(path), policy.text(),
      size_in_words(space.raw_bytes_after - space.raw_bytes_before),
      placement::of_class_text(*overfull), size_in_words(space.room_bytes),
      placement::kSpaceLowPercent);
}

Task<Result<void>> cancel_conversion(nodes::Client& client, std::string path) {
  const auto running =
      co_await client.put_parts().session.execute(metadata::CancelConversion{path});
  if (!running && !running.error().is(Code::kNotFound)) co_return fail(running.error());
  auto postponed = co_await cancel_postponed(client, std::move(path));
  if (postponed) co_return running || *postponed ? Result<void>() : fail(running.error());
  // The running conversion may be cancelled, so this is no definite failure.
  co_return fail(running ? postponed.error().as(Code::kUnknown) : postponed.error());
}

Task<Result<void>> convert_tree(nodes::Client& client, std::string path,
                                std::optional<uint64_t> bytes_per_second) {
  CO_TRY_VOID(co_await client.put_parts().session.execute(
      metadata::ConvertTree{std::move(path), bytes_per_second}));
  co_return Result<void>();
}

Task<Result<metadata::ConversionListing>> list_conversions(nodes::Client& client) {
  CO_TRY(groups, co_await conversions_by_group(client));
  metadata::ConversionListing all;
  for (auto& [slot, group] : groups) {
    for (metadata::ListedConversion& listed : group.conversions)
      if (std::ranges::count(all.conversions, listed.path, &metadata::ListedConversion::path) == 0)
        all.conversions.push_back(std::move(listed));
    all.blocks += group.blocks;
    all.bytes += group.bytes;
    if (all.obstacle.empty()) all.obstacle = std::move(group.obstacle);
    for (const metadata::PostponedConversion& part : group.postponed) {
      auto sum = std::ranges::find(all.postponed, part.path, &metadata::PostponedConversion::path);
      if (sum == all.postponed.end()) sum = all.postponed.insert(sum, {.path = part.path});
      sum->blocks += part.blocks;
      sum->bytes += part.bytes;
    }
  }
  co_return all;
}

}  // namespace dogfs::procedures
