#include "nodes/client/procedures/conversions.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "core/namespace/api/slots.h"
#include "nodes/client/encryption/stored_files.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/transport/session.h"

namespace dogfs::procedures {
namespace {

struct ConversionPlanner {
  nodes::Client& client;
  placement::Policy policy;
  uint32_t level = 0;  // the depth of the tree's top, as in LayoutLevels
  ConversionPlan plan = {};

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
      placement::Policy stored = file.layout.policy.value_or(directory.policy);
      if (file.object) {
        const auto location = co_await client.locate(file.handle, 0);
        if (!location && !location.error().is(Code::kNotFound)) co_return fail(location.error());
        if (!location || location->blocks.empty()) continue;
        if (!location->blocks.front().log) stored = location->blocks.front().policy;
      }
      add(file.length, stored, directory.layout_from.policy > level ? directory.policy : policy);
    }
    co_return Result<void>();
  }

  void add(uint64_t bytes, const placement::Policy& from, const placement::Policy& to) {
    if (from == to) return;
    ++plan.files;
    plan.bytes += bytes;
    plan.weakened_files += to.is_weaker_than(from) ? 1 : 0;
    plan.raw_bytes_before += bytes * from.width() / from.data_shards();
    plan.raw_bytes_after += bytes * to.width() / to.data_shards();
  }
};

}  // namespace

Task<Result<ConversionPlan>> plan_conversion(nodes::Client& client, std::string path,
                                             placement::Policy policy) {
  const auto depth = path == "/" ? 0 : std::ranges::count(path, '/');
  ConversionPlanner planner{client, policy, static_cast<uint32_t>(depth + 1)};
  CO_TRY_VOID(co_await nodes::walk_stored_files(
      client, std::move(path), {std::bind_front(&ConversionPlanner::add_page, &planner), {}}));
  co_return planner.plan;
}

Task<Result<void>> convert_tree(nodes::Client& client, std::string path,
                                std::optional<uint64_t> bytes_per_second) {
  CO_TRY_VOID(co_await client.put_parts().session.execute(
      metadata::ConvertTree{std::move(path), bytes_per_second}));
  co_return Result<void>();
}

Task<Result<metadata::ConversionListing>> list_conversions(nodes::Client& client) {
  metadata::ConversionListing all;
  for (uint32_t slot = 0; slot < metadata::kSlots;) {
    CO_TRY(answer, co_await client.put_parts().session.query_for<metadata::ConversionListing>(
                       metadata::ConversionsQuery{slot}));
    metadata::ConversionListing& group = answer.value;
    for (metadata::ListedConversion& listed : group.conversions)
      if (std::ranges::count(all.conversions, listed.path, &metadata::ListedConversion::path) == 0)
        all.conversions.push_back(std::move(listed));
    all.blocks += group.blocks;
    all.bytes += group.bytes;
    if (all.obstacle.empty()) all.obstacle = std::move(group.obstacle);
    slot = std::max(slot, std::min(group.last_slot, metadata::kSlots)) + 1;
  }
  co_return all;
}

}  // namespace dogfs::procedures
