#include "nodes/transport/former_leaders.h"

#include <utility>

#include "core/proto/metadata.pb.h"
#include "core/rpc/client.h"

namespace dogfs::nodes {
namespace {

// Absent: the server is silent, refuses, or points to the leader.
Task<std::optional<Buffer>> ask_this_server(MetadataCalls& calls, const HeldStateRequest& request,
                                            Address server) {
  const auto reply = co_await calls.ways().read({.to = std::move(server),
                                                 .method = request.method,
                                                 .message = request.message,
                                                 .limit = request.limit});
  proto::MetadataReply answer;
  if (!reply || !rpc::parse(reply->message, answer) || answer.has_redirect())
    co_return std::nullopt;
  co_return Buffer::take(std::move(*answer.mutable_body()));
}

}  // namespace

Task<Result<Buffer>> ask_leader_or_former(MetadataCalls& calls, HeldStateRequest request,
                                          std::optional<Address>& holder) {
  if (holder) {
    if (auto body = co_await ask_this_server(calls, request, *holder)) co_return *std::move(body);
    holder.reset();
  }
  auto answer = co_await calls.ask(request.method, request.message, request.limit, request.group);
  if (answer) co_return std::move(answer->body);
  if (!answer.error().is(Code::kNotFound)) co_return fail(std::move(answer).error());
  for (const Address& server : request.servers)
    if (auto body = co_await ask_this_server(calls, request, server)) {
      holder = server;
      co_return *std::move(body);
    }
  co_return fail(std::move(answer).error());
}

}  // namespace dogfs::nodes
