#include "nodes/chunk/appends/append_worker.h"

#include <algorithm>
#include <functional>

#include "core/base/limits.h"
#include "core/ec/stripe.h"
#include "core/env/env.h"
#include "core/proto/chunk.pb.h"
#include "core/rpc/client.h"
#include "core/rpc/waits.h"
#include "nodes/chunk/rewriting/block_copier.h"
#include "nodes/transport/lost_group.h"
#include "nodes/transport/metadata_calls.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kSealLimit = waits::kProcedure;
constexpr Duration kReadLimit = waits::kCommit;

}  // namespace

AppendWorker::AppendWorker(const Parts& parts)
    : parts_(parts), sealer_({parts.env, parts.rpc, parts.metadata}), changed_(parts.env) {}

void AppendWorker::add(metadata::AppendTask task) {
  const bool known = std::ranges::find(tasks_, task) != tasks_.end();
  if (known || tasks_.size() >= limits::kAppendTasksMax) return;
  tasks_.push_back(task);
  changed_.notify();
}

std::vector<BlockId> AppendWorker::unfinished() const {
  std::vector<BlockId> blocks;
  blocks.reserve(tasks_.size());
  for (const metadata::AppendTask& task : tasks_) blocks.push_back(task.block);
  return blocks;
}

// What fails is handed out again by the leader.
Task<> AppendWorker::run() {
  for (;;) {
    while (tasks_.empty()) co_await changed_.wait();
    const metadata::AppendTask task = tasks_.front();
    const auto done = co_await perform(task);
    if (!done) parts_.env.log().info("append block {}: {}", task.block, done.error());
    tasks_.pop_front();
    // The other tasks of a lost group would each wait as long.
    if (!done && lacks_group(done.error()))
      std::erase_if(tasks_, [&](const metadata::AppendTask& other) {
        return parts_.metadata.routes().in_one_group(other.block, task.block);
      });
  }
}

Task<Result<void>> AppendWorker::perform(metadata::AppendTask task) {
  if (task.kind == metadata::AppendTaskKind::kSeal)
    CO_TRY_VOID(co_await sealer_.seal(task.file, task.block, kSealLimit));
  co_return co_await convert(task);
}

Task<Result<void>> AppendWorker::convert(metadata::AppendTask task) {
  auto begun = co_await parts_.copier.place(
      metadata::BeginConversion{task.block, task.generation, parts_.env.random().next() | 1, {}});
  if (!begun && needs_no_rewrite(begun.error())) co_return Result<void>();
  if (!begun) co_return fail(std::move(begun).error());
  co_return co_await parts_.copier.convert(
      {.to = *begun,
       .read = std::bind_front(&AppendWorker::read, this, begun->log),
       .file = task.file,
       .room_use = placement::SpaceUse::kFreeing,
       .needs_all_shards = false});
}

// From the log that is here, or else from whichever holder answers.
Task<Result<Buffer>> AppendWorker::read(metadata::AppendLog log, uint64_t offset, size_t length) {
  Error last{Code::kUnavailable, "no holder of the log has an address"};
  for (const auto& holder : log.holders) {
    const chunk::ShardName name{log.block, holder.index, log.generation};
    if (!parts_.logs.contains(name)) continue;
    auto here = co_await parts_.logs.find(name);
    if (!here) continue;
    auto bytes = co_await (*here)->read(offset, length);
    if (bytes) co_return bytes;
  }
  for (const auto& holder : log.holders) {
    const auto address = Address::parse(holder.address);
    if (!address) continue;
    proto::ShardReadRequest request;
    request.mutable_name()->set_block(log.block.value);
    request.mutable_name()->set_shard(holder.index);
    request.mutable_name()->set_generation(log.generation.value);
    request.set_offset(offset);
    request.set_length(length);
    auto reply = co_await parts_.rpc.call(*address, rpc::Method::kShardRead,
                                          rpc::serialize(request), kReadLimit);
    if (reply && reply->bulk.size() == length) co_return std::move(reply->bulk);
    if (!reply) last = std::move(reply).error();
  }
  co_return fail(std::move(last));
}

}  // namespace dogfs::nodes
