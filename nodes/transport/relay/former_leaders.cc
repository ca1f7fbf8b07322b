#include "nodes/transport/relay/former_leaders.h"

#include <utility>

#include "core/proto/metadata.pb.h"
#include "core/rpc/client.h"

namespace dogfs::nodes {
namespace {

// kNotFound: the server points to the leader, or says so itself.
Task<Result<Buffer>> ask_this_server(MetadataCalls& calls, HeldStateRequest request,
                                     Address server) {
  CO_TRY(reply, co_await calls.ways().read({.to = std::move(server),
                                            .method = request.method,
                                            .message = request.message,
                                            .limit = request.limit}));
  proto::MetadataReply answer;
  CO_TRY_VOID(rpc::parse(reply.message, answer));
  if (answer.has_redirect()) co_return fail(Code::kNotFound, "the server keeps no such state");
  co_return Buffer::take(std::move(*answer.mutable_body()));
}

}  // namespace

Task<Result<Buffer>> ask_leader_or_former(MetadataCalls& calls, HeldStateRequest request,
                                          std::optional<Address>& holder) {
  if (holder) {
    if (auto body = co_await ask_this_server(calls, request, *holder)) co_return body;
    holder.reset();
  }
  auto answer = co_await calls.ask(request.method, request.message, request.limit, request.group);
  if (answer) co_return std::move(answer->body);
  Error error = std::move(answer).error();
  if (!error.is(Code::kNotFound) && !error.is(ErrorReason::kRefusedAfterDoubt))
    co_return fail(std::move(error));
  for (const Address& server : request.servers) {
    auto body = co_await ask_this_server(calls, request, server);
    if (body) {
      holder = server;
      co_return body;
    }
    // The holder may only have paused, so the caller may ask again.
    if (body.error().is(Code::kUnknown)) error = Error(Code::kUnavailable, error.message);
  }
  co_return fail(std::move(error));
}

}  // namespace dogfs::nodes
