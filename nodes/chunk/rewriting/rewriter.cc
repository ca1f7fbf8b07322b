#include "nodes/chunk/rewriting/rewriter.h"

#include <functional>
#include <utility>

#include "core/env/env.h"
#include "core/env/nursery.h"
#include "nodes/chunk/heartbeat_trigger.h"
#include "nodes/chunk/rebuilder.h"
#include "nodes/chunk/rewriting/byte_mover.h"
#include "nodes/transport/lost_group.h"
#include "nodes/transport/metadata_calls.h"

namespace dogfs::nodes {
namespace {

constexpr size_t kRecodingsAtOnce = 3;

Slot slot_of_rewrite(const metadata::RewriteTask& task) {
  return task.recode ? slot_of(task.recode) : Slot(static_cast<uint16_t>(task.target.slot));
}

}  // namespace

Rewriter::Rewriter(const Parts& parts)
    : parts_(parts),
      move_pace_(parts.env, parts.clients, parts.options.bytes_per_second),
      changed_(parts.env) {}

void Rewriter::add(metadata::RewriteTask task) {
  if (unfinished_.size() >= limits::kRewritesMax || !unfinished_.insert(task.id).second) return;
  Lane& lane = task.recode ? recodings_ : moves_;
  lane.push_back(std::move(task));
  changed_.notify();
}

Task<> Rewriter::run() {
  co_await nursery(parts_.env, [this](Nursery& children) {
    for (size_t i = 0; i < kRecodingsAtOnce; ++i) children.spawn(drain_queue(recodings_));
    return drain_queue(moves_);
  });
}

Task<> Rewriter::drain_queue(Lane& lane) {
  for (;;) {
    while (lane.empty()) co_await changed_.wait();
    metadata::RewriteTask task = std::move(lane.front());
    lane.pop_front();
    const uint64_t id = task.id;
    const Slot slot = slot_of_rewrite(task);
    const auto done = co_await perform(std::move(task));
    if (!done) parts_.env.log().info("a rewrite is put off: {}", done.error());
    unfinished_.erase(id);
    // Drop the other tasks of an unavailable metadata group: each would time out, too.
    const Routes& routes = parts_.copier.parts().metadata.routes();
    if (!done && lacks_group(done.error()))
      std::erase_if(lane, [&](const metadata::RewriteTask& other) {
        return routes.group_of(slot_of_rewrite(other)) == routes.group_of(slot) &&
               unfinished_.erase(other.id) > 0;
      });
    if (done && lane.size() < kRecodingsAtOnce) parts_.trigger.request();
  }
}

Task<Result<void>> Rewriter::perform(metadata::RewriteTask task) {
  if (task.recode) co_return co_await recode(task.recode);
  ByteMover mover(parts_.copier, move_pace_, moved_, std::move(task));
  co_return co_await mover.run();
}

Task<Result<void>> Rewriter::recode(BlockId id) {
  CO_TRY(block, co_await parts_.copier.locate(id));
  CO_TRY(read, parts_.copier.reader_of(block));
  const chunk::ShardOrigin origin = co_await parts_.rebuilder.origin_of(block);
  CO_TRY(next, co_await parts_.copier.place(metadata::BeginConversion{
                   id, block.generation, parts_.env.random().next() | 1, {}}));
  next.next.file_offset = origin.file_offset;
  const placement::SpaceUse use = placement::space_use_of_recoding(block.policy, next.policy);
  co_return co_await parts_.copier.convert(
      {.to = std::move(next),
       .read = std::bind_front(&Rewriter::read_paced, this, std::move(read)),
       .file = {origin.home, origin.file},
       .room_use = use});
}

Task<Result<Buffer>> Rewriter::read_paced(BlockCopier::Read read, uint64_t offset, size_t length) {
  RepairPace& pace = parts_.rebuilder.pace();
  co_await pace.wait(length);
  const Instant begun = parts_.env.now();
  auto bytes = co_await read(offset, length);
  co_await pace.yield_to_clients(parts_.env.now() - begun);
  co_return bytes;
}

}  // namespace dogfs::nodes
