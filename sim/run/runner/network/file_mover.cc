#include "sim/run/runner/network/file_mover.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "core/env/nursery.h"
#include "nodes/client/memory_stream.h"
#include "nodes/gateway/gateway.h"
#include "sim/run/workloads/mounts/kernel.h"
#include "sim/run/workloads/objects/gateway_connection.h"
#include "sim/run/workloads/objects/object_client.h"

namespace dogfs::sim {
namespace {

constexpr Duration kUntilGatewayServes = 10s;
constexpr size_t kSystemCallBytes = limits::kMiB;

std::string moved_path(std::string_view name) {
  return fmt::format("{}/{}", kMovedDirectory, name);
}

// Compares incoming bytes with the expected bytes, without storing them.
class ExpectingSink final : public nodes::ByteSink {
 public:
  explicit ExpectingSink(Buffer expected) : left_(std::move(expected)) {}

  Task<Result<void>> write(Buffer piece) override {
    take(piece.text());
    co_return Result<void>();
  }
  void take(std::string_view piece) {
    agrees_ = agrees_ && left_.text().starts_with(piece);
    if (agrees_) left_ = left_.suffix(piece.size());
  }
  bool check_all_received() const { return agrees_ && left_.empty(); }

 private:
  Buffer left_;
  bool agrees_ = true;
};

class ClientMover final : public FileMover {
 public:
  explicit ClientMover(nodes::Client& client) : client_(client) {}

  Task<Result<void>> put(std::string name, Buffer bytes) override {
    nodes::MemorySource source(bytes);
    CO_TRY_VOID(co_await client_.put(moved_path(name), source, {.size = bytes.size()}));
    co_return Result<void>();
  }
  Task<Result<bool>> get(std::string name, Buffer expected) override {
    ExpectingSink sink(std::move(expected));
    CO_TRY_VOID(co_await client_.get(moved_path(name), sink, {}));
    co_return sink.check_all_received();
  }

 private:
  nodes::Client& client_;
};

class GatewayMover final : public FileMover {
 public:
  GatewayMover(Env& env, Address gateway) : env_(env), gateway_(std::move(gateway)) {}

  Task<Result<void>> put(std::string name, Buffer bytes) override {
    nodes::S3Request request{.method = "PUT", .path = moved_path(name), .body = std::move(bytes)};
    CO_TRY_VOID(co_await ask(std::move(request)));
    co_return Result<void>();
  }
  Task<Result<bool>> get(std::string name, Buffer expected) override {
    nodes::S3Request request{.path = moved_path(name)};
    CO_TRY(body, co_await ask(std::move(request)));
    co_return body == expected.text();
  }

 private:
  Task<Result<std::string>> ask(nodes::S3Request request) {
    GatewayConnection connection(env_, gateway_, 24h);
    CO_TRY(answer,
           co_await connection.ask(std::move(request), access_key_of(model::Requester::kRoot), 0s));
    if (answer.status == 200) co_return std::move(answer.body);
    co_return fail(Code::kUnavailable, "status {}: {}", answer.status, answer.body);
  }

  Env& env_;
  const Address gateway_;
};

class MountMover final : public FileMover {
 public:
  explicit MountMover(posix::Kernel& kernel) : kernel_(kernel) {}

  Task<Result<void>> put(std::string name, Buffer bytes) override {
    co_return with_error_text(co_await write(std::move(name), std::move(bytes)));
  }
  Task<Result<bool>> get(std::string name, Buffer expected) override {
    co_return with_error_text(co_await read(std::move(name), std::move(expected)));
  }

 private:
  template <class T>
  static Result<T> with_error_text(mount::ErrnoResult<T> outcome) {
    if (!outcome) return fail(Code::kIo, "a system call failed with errno {}", outcome.error());
    if constexpr (std::is_void_v<T>)
      return {};
    else
      return *outcome;
  }

  posix::SystemCall<> write(std::string name, Buffer bytes) {
    CO_TRY(file, co_await kernel_.open(kernel_.root(), name, {1, {.writes = true}, true}));
    for (size_t at = 0; at < bytes.size(); at += kSystemCallBytes) {
      const size_t count = std::min(kSystemCallBytes, bytes.size() - at);
      CO_TRY_VOID(co_await kernel_.write(file, at, bytes.slice(at, count)));
    }
    CO_TRY_VOID(co_await kernel_.sync(file));
    co_return co_await kernel_.close(file);
  }

  posix::SystemCall<bool> read(std::string name, Buffer expected) {
    CO_TRY(file, co_await kernel_.open(kernel_.root(), name, {1, {.reads = true}}));
    ExpectingSink sink(std::move(expected));
    for (size_t at = 0;;) {
      CO_TRY(piece, co_await kernel_.read(file, at, kSystemCallBytes));
      if (piece.empty()) break;
      sink.take(piece);
      at += piece.size();
    }
    CO_TRY_VOID(co_await kernel_.close(file));
    co_return sink.check_all_received();
  }

  posix::Kernel& kernel_;
};

Task<> keep_moving_outcome(Task<Result<void>> work, Result<void>& outcome) {
  outcome = co_await std::move(work);
}

Task<Result<void>> move_beside(Env& env, Task<> service, Task<Result<void>> work) {
  Result<void> outcome;
  co_await nursery(env, [&](Nursery& children) {
    children.spawn(std::move(service));
    return keep_moving_outcome(std::move(work), outcome);
  });
  co_return outcome;
}

Task<> serve_moving_gateway(Env& env, nodes::ClientOptions client, Address address) {
  nodes::GatewayOptions options;
  options.listen = std::move(address);
  options.client = std::move(client);
  options.s3.keys = {access_key_of(model::Requester::kRoot)};
  nodes::Gateway gateway(env, std::move(options));
  if (const auto ended = co_await gateway.run(); !ended)
    env.log().warning("the gateway ends: {}", ended.error());
}

Task<Result<void>> move_by_gateway(Env& env, Address gateway, MoverWork work) {
  co_await env.sleep(kUntilGatewayServes);
  GatewayMover mover(env, std::move(gateway));
  co_return co_await work(mover);
}

Task<Result<void>> move_by_mount(Env& env, nodes::Client& client, mount::MountOptions options,
                                 MoverWork work) {
  posix::Kernel kernel(env, client, std::move(options));
  MountMover mover(kernel);
  Result<void> outcome;
  CO_TRY_VOID(co_await kernel.serve([&] { return keep_moving_outcome(work(mover), outcome); }));
  co_return outcome;
}

}  // namespace

Task<Result<void>> with_mover(Env& env, TransferInterface by, nodes::ClientOptions options,
                              Address gateway, MoverWork work) {
  if (by == TransferInterface::kGateway)
    co_return co_await move_beside(env, serve_moving_gateway(env, options, gateway),
                                   move_by_gateway(env, gateway, work));
  const mount::MountOptions mounted{.path = std::string(kMovedDirectory)};
  if (by == TransferInterface::kMount) mount::tune_client(mounted, options);
  nodes::Client client(env, std::move(options));
  ClientMover mover(client);
  auto moving =
      by == TransferInterface::kMount ? move_by_mount(env, client, mounted, work) : work(mover);
  co_return co_await move_beside(env, client.run(), std::move(moving));
}

}  // namespace dogfs::sim
