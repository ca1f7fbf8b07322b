#include "sim/run/workloads/appends/repeated_record.h"

#include "core/env/nursery.h"
#include "core/proto/append.pb.h"
#include "core/rpc/client.h"
#include "core/rpc/waits.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/transport/append_replica.h"
#include "nodes/transport/session.h"

namespace dogfs::sim {
namespace {

struct RepeatedRecord {
  Task<> send_after(Duration pause) {
    co_await parts.env.sleep(pause);
    const metadata::PlacedShard& primary = opened.block.shards.front();
    const auto address = Address::parse(primary.address);
    if (!address) co_return;
    parts.rpc.expect(*address, primary.node);
    proto::AppendRecordRequest request;
    *request.mutable_primary() = nodes::append_replica(opened.block.block, opened.block.generation,
                                                       primary.index, primary.node);
    request.set_home(opened.file.home.value);
    request.set_file(opened.file.file.value);
    request.set_epoch(opened.epoch.value);
    request.set_writer(writer);
    request.set_request(1);
    request.set_first_tried(opened.ordinal);
    request.set_capability(primary.capability);
    const auto reply = co_await parts.rpc.call(*address, rpc::Method::kAppendRecord,
                                               rpc::serialize(request), waits::kCommit, record);
    proto::AppendRecordReply told;
    if (reply && rpc::parse(reply->message, told) &&
        told.outcome() == proto::AppendRecordReply::kStored)
      stored(opened.file, told.file_offset());
  }

  const nodes::PutParts& parts;
  metadata::AppendOpened opened;
  uint64_t writer;
  Buffer record;
  std::function<void(metadata::FileHandle, uint64_t)> stored;
};

}  // namespace

Task<> send_repeatedly(nodes::Client& client, std::string path, Buffer record,
                       std::function<void(metadata::FileHandle, uint64_t offset)> stored) {
  const nodes::PutParts parts = client.put_parts();
  const auto opened = co_await parts.session.execute_for<metadata::AppendOpened>(
      metadata::OpenAppend{.path = std::move(path), .create = false});
  if (!opened) co_return;
  Random& random = parts.env.random();
  RepeatedRecord repeated{parts, opened->value, random.next(), std::move(record),
                          std::move(stored)};
  co_await nursery(parts.env, [&](Nursery& tries) {
    for (uint64_t count = random.between(2, 3); count > 0; --count)
      tries.spawn(repeated.send_after(std::chrono::microseconds(random.below(3000))));
    return tries.join();
  });
}

}  // namespace dogfs::sim
