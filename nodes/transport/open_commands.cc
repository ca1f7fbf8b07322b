#include "nodes/transport/open_commands.h"

#include "core/base/outcome.h"
#include "core/proto/namespace_codec.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/routed_request.h"

namespace dogfs::nodes {

Task<Result<metadata::Reply>> execute_openly(MetadataCalls& calls, metadata::Operation operation,
                                             Duration limit) {
  metadata::Command command;
  command.operation = std::move(operation);
  for (RoutedRequest way(calls, limit);;) {
    command.route = way.route(command.operation);
    auto answer = co_await way.ask(rpc::Method::kMetadataExecute, proto::encode_command(command));
    if (!answer) co_return fail(without_doubt(std::move(answer).error()));
    CO_TRY(response, proto::decode_response(answer->body.text()));
    if (!way.follow_redirect(response)) co_return std::move(response);
  }
}

}  // namespace dogfs::nodes
