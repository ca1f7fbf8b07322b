#pragma once
// MisuseFixture: two users who misuse their own capabilities, and the steps that these misuse tests
// share. It needs only an Env for each identity, so the tests run in the simulator and against real
// servers. Lives for one test; one thread.

#include <functional>
#include <string>
#include <vector>

#include "core/ec/stripe.h"
#include "core/rpc/client.h"
#include "nodes/client/client.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/session.h"

namespace dogfs::proto {
class ShardReadRequest;
}

namespace dogfs::sim {

inline constexpr Duration kTrickCallLimit = 2s;

// One user's client library and raw RPC access. The owner must run `client` and `rpc`.
struct MisusingUser {
  MisusingUser(Env& own, const nodes::ClientOptions& options);

  Env& env;
  nodes::Client client;
  rpc::Client rpc;
  nodes::MetadataCalls calls;
  nodes::Session session;
};

// A forbidden request.
struct Misuse {
  std::string kind;
  std::string server;  // the name of the chunk server that decides; empty: the leader
};

struct MisuseFixture {
  // Returns the first block of the user eve's file `name`, creating the file if it is missing.
  Task<Result<metadata::LocatedBlock>> file(std::string name, nodes::PutOptions options);
  // Return the block of a test file (whole), or of a copy truncated to its first bytes (part).
  Task<Result<metadata::LocatedBlock>> whole(std::string name = "whole");
  Task<Result<metadata::LocatedBlock>> part();
  Task<Result<metadata::LocatedBlock>> locate(std::string name);
  std::string path(std::string_view name) const { return prefix + std::string(name); }

  MisusingUser& eve;
  MisusingUser& bob;
  MisusingUser& root;
  std::string prefix;  // the prefix of all paths; both users may write there
  // Sends a forbidden request, or skips it. A request that succeeds is a violation.
  std::function<Task<>(Misuse, Task<Result<void>>)> judge;
};

// One misuse test. It returns an error only if its setup failed.
using MisuseCase = Task<Result<void>> (*)(MisuseFixture& fixture);
std::vector<MisuseCase> read_tricks();
std::vector<MisuseCase> upload_tricks();
std::vector<MisuseCase> append_tricks();
std::vector<MisuseCase> forgery_cases();
std::vector<MisuseCase> all_misuse_cases();

// Builds a read request that carries the shard's own capability.
proto::ShardReadRequest read_request(const metadata::LocatedBlock& block,
                                     const metadata::LocatedShard& shard, ec::ByteRange range);
Task<Result<rpc::Reply>> call_at(MisusingUser& actor, std::string address, rpc::Method method,
                                 Buffer message, Buffer bulk = {});
// Drops the request's value, so that the request can be passed to MisuseFixture::judge.
template <class T>
Task<Result<void>> succeeds(Task<Result<T>> request) {
  CO_TRY_VOID(co_await std::move(request));
  co_return Result<void>();
}

}  // namespace dogfs::sim
