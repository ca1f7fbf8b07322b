#pragma once
// ShardService: what a chunk server answers to clients and other chunk servers about shards. It
// checks what came in, capabilities included, and turns calls into those of the store and the
// uploads. Owned by the chunk node, which registers it with its rpc server; one thread.

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/chunk/shard_file.h"
#include "core/env/env.h"
#include "core/env/task.h"
#include "core/rpc/message_codec.h"
#include "core/rpc/progress/inbound_meter.h"
#include "core/rpc/types.h"
#include "nodes/capability/capability_guard.h"

namespace dogfs::chunk {
class AppendDisks;
struct CheckedBytes;
class Disks;
}  // namespace dogfs::chunk
namespace dogfs::rpc {
class Server;
}
namespace dogfs::proto {
class ShardAbortReply;
class ShardAbortRequest;
class ShardBeginReply;
class ShardBeginRequest;
class ShardFinishReply;
class ShardFinishRequest;
class ShardReadReply;
class ShardReadRequest;
class ShardStatReply;
class ShardStatRequest;
class ShardWriteReply;
class ShardWriteRequest;
}  // namespace dogfs::proto

namespace dogfs::nodes {

class ClientActivity;
class HeartbeatTrigger;
class ShardUploads;

class ShardService {
 public:
  ShardService(Env& env, chunk::Disks& disks, chunk::AppendDisks& logs, ShardUploads& uploads,
               ClientActivity& clients, HeartbeatTrigger& trigger)
      : env_(env),
        disks_(disks),
        logs_(logs),
        uploads_(uploads),
        clients_(clients),
        trigger_(trigger) {}

  void register_with(rpc::Server& server);

 private:
  using Guard = capability::CapabilityGuard;
  template <class Message>
  using Answered = Task<Result<rpc::Answer<Message>>>;

  template <class Message>
  Answered<Message> timed(rpc::Peer peer, Answered<Message> work);
  template <class Message>
  Answered<Message> reporting_damage(Answered<Message> work);
  Guard guard_of(const rpc::Call& call) const;
  Answered<proto::ShardBeginReply> begin(Guard guard, proto::ShardBeginRequest request,
                                         std::shared_ptr<const rpc::InboundMeter> inflow,
                                         chunk::CheckedBytes bytes);
  Answered<proto::ShardWriteReply> write(Guard guard, proto::ShardWriteRequest request,
                                         std::shared_ptr<const rpc::InboundMeter> inflow,
                                         chunk::CheckedBytes bytes);
  Answered<proto::ShardFinishReply> finish(Guard guard, proto::ShardFinishRequest request);
  Answered<proto::ShardAbortReply> abort(Guard guard, proto::ShardAbortRequest request);
  Answered<proto::ShardReadReply> read(Guard guard, proto::ShardReadRequest request);
  std::optional<rpc::Reply> read_at_once(const rpc::Call& call);
  bool may_send_stored(const Guard& guard, const proto::ShardReadRequest& request) const;
  StoredRange find_stored(const proto::ShardReadRequest& request);
  std::optional<rpc::Reply> verify_at_once(const Guard& guard,
                                           const proto::ShardReadRequest& request);
  std::optional<chunk::CheckedBytes> read_one_at_once(const Guard& guard,
                                                      const proto::ShardReadRequest& request);
  Task<Result<chunk::CheckedBytes>> read_one(Guard guard, proto::ShardReadRequest& request);
  Answered<proto::ShardReadReply> read_several(Guard guard, proto::ShardReadRequest& request);
  Task<> read_into(Guard guard, proto::ShardReadRequest& request,
                   Result<chunk::CheckedBytes>& read);
  Answered<proto::ShardStatReply> stat(Guard guard, proto::ShardStatRequest request);

  Env& env_;
  chunk::Disks& disks_;
  chunk::AppendDisks& logs_;
  ShardUploads& uploads_;
  ClientActivity& clients_;
  HeartbeatTrigger& trigger_;
};

}  // namespace dogfs::nodes
