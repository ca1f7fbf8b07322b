#pragma once
// AppendService: what a chunk server answers about append blocks, as a block's primary
// (append_primary.h) and as a replica of blocks whose primary is another. Owned by the chunk node,
// which registers it with its rpc server and runs run(); one thread.

#include <map>
#include <memory>

#include "core/chunk/append_disks.h"
#include "core/env/event.h"
#include "core/rpc/message_codec.h"
#include "core/rpc/types.h"
#include "nodes/capability/capability_guard.h"
#include "nodes/chunk/appends/append_primary.h"

namespace dogfs::rpc {
class Server;
}
namespace dogfs::proto {
class AppendCatchUpReply;
class AppendCatchUpRequest;
class AppendCloseReply;
class AppendCloseRequest;
class AppendEntriesReply;
class AppendEntriesRequest;
class AppendLengthReply;
class AppendLengthRequest;
class AppendReplica;
class AppendRequestsReply;
class AppendRequestsRequest;
class AppendSealReply;
class AppendSealRequest;
class AppendStoreReply;
class AppendStoreRequest;
}  // namespace dogfs::proto

namespace dogfs::nodes {

class AppendWorker;

class AppendService {
 public:
  // The worker hears of blocks that are to be sealed.
  AppendService(const AppendPrimary::Parts& parts, AppendWorker& worker);

  void register_with(rpc::Server& server);
  // Keeps the tasks of primaries; ends only by cancellation.
  Task<> run();

 private:
  template <class Message>
  using Answered = Task<Result<rpc::Answer<Message>>>;

  void record(rpc::Call call, rpc::Responder respond);
  void expect_record(const rpc::Call& call);
  std::shared_ptr<AppendPrimary> primary(const AppendPrimary::Place& place);
  Task<> lead(std::shared_ptr<AppendPrimary> primary);
  void forget_closed();

  Answered<proto::AppendLengthReply> length(capability::CapabilityGuard guard,
                                            proto::AppendLengthRequest request);
  Answered<proto::AppendCloseReply> close(capability::CapabilityGuard guard,
                                          proto::AppendCloseRequest request, Instant deadline);
  Answered<proto::AppendStoreReply> store(proto::AppendStoreRequest request, Buffer entries);
  Answered<proto::AppendSealReply> seal(proto::AppendSealRequest request);
  Answered<proto::AppendCatchUpReply> catch_up(proto::AppendCatchUpRequest request);
  Answered<proto::AppendEntriesReply> entries(proto::AppendEntriesRequest request);
  Answered<proto::AppendRequestsReply> requests(proto::AppendRequestsRequest request);

  Result<chunk::ShardName> name_of(const proto::AppendReplica& replica) const;
  template <class Request>
  Result<AppendPrimary::Place> allowed_place(const capability::CapabilityGuard& guard,
                                             capability::Operation operation,
                                             const proto::AppendReplica& replica,
                                             const Request& request) const;
  Task<Result<std::vector<Buffer>>> fetch(proto::AppendCatchUpRequest request, uint64_t offset);
  Task<> keep(Nursery& children);

  const AppendPrimary::Parts parts_;
  AppendWorker& worker_;
  Nursery* children_ = nullptr;  // while run() runs
  std::map<BlockId, std::shared_ptr<AppendPrimary>> primaries_;
};

}  // namespace dogfs::nodes
