// Tests uploads that outlive their session.
#include <optional>
#include <string>

#include "core/proto/namespace_codec.h"
#include "nodes/client/memory_stream.h"
#include "nodes/client/put/put_parts.h"
#include "nodes/transport/session.h"
#include "sim/run/runner/drills/drill_fixture.h"
#include "sim/world/host.h"

#include "tests/doctest.h"

namespace dogfs::sim {
namespace {

// Pauses before it reports its end, for less time than lies between two renewals of a lease.
class SlowEndingSource final : public nodes::ByteSource {
 public:
  explicit SlowEndingSource(Env& env) : env_(env) {}

  Task<Result<Buffer>> read(size_t max) override {
    auto piece = co_await bytes_.read(max);
    if (piece && piece->empty()) co_await env_.sleep(8s);
    co_return piece;
  }

 private:
  Env& env_;
  nodes::MemorySource bytes_{std::string(3 << 20, 'x')};
};

Task<> put_with_slow_end(OperatorClients clients, std::optional<Error>& error) {
  SlowEndingSource source(clients.env);
  if (const auto put = co_await clients.client.put("/file", source, {}); !put) error = put.error();
}

TEST_CASE("a put that outlives its session fails with a code that invites another try") {
  const RunOptions options;
  DrillFixture fixture(
      1, {.chunk = 1, .policy = "rep-1", .session_silence = 3s, .security = Security::kRequired},
      options);
  Cluster& cluster = fixture.cluster();
  cluster.start();
  fixture.world().run_for(5s);

  std::optional<Error> error;
  Host& writer = cluster.add_user();
  writer.set_main([&](Env& env) {
    return run_as_operator(env, cluster.client_options(), [&](OperatorClients clients) {
      return put_with_slow_end(clients, error);
    });
  });
  writer.boot();
  fixture.world().run_for(60s);
  REQUIRE(error);
  CAPTURE(error->message);
  CHECK(error->is(Code::kUnavailable));
  CHECK(error->message.contains("put the file again"));
}

// Sends the last step of an upload in another session, as a client does whose session has expired.
Task<Result<void>> publish_in_later_session(OperatorClients desk) {
  nodes::Session& session = desk.client.put_parts().session;
  CO_TRY(upload, co_await session.execute_for<metadata::UploadStarted>(
                     metadata::StartUpload{.path = "/file"}));
  metadata::Command command{.client = ClientId(1000), .request = RequestId(1)};
  command.operation =
      metadata::Publish{.file = upload.value.file, .epoch = upload.value.epoch, .path = "/file"};
  CO_TRY(answer, co_await session.calls().ask(rpc::Method::kMetadataExecute,
                                              Buffer::take(proto::encode_command(command)), 5s));
  CO_TRY(response, proto::decode_response(answer.body.text()));
  if (response || !response.error().is(ErrorReason::kEarlierSession))
    co_return fail(Code::kInvalid, "the answer does not name the earlier session");
  co_return Result<void>();
}

TEST_CASE("an upload of an earlier session is refused in an answer, which no client repeats") {
  const RunOptions options;
  DrillFixture stage(1, {.chunk = 1, .policy = "rep-1", .security = Security::kRequired}, options);
  REQUIRE(stage.start(5s));
  CHECK(stage.require_success(Oracle::kLiveness, "publishes late", publish_in_later_session));
}

}  // namespace
}  // namespace dogfs::sim
