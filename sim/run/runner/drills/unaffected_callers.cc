#include "sim/run/runner/drills/unaffected_callers.h"

#include <array>
#include <utility>

#include "core/env/nursery.h"
#include "nodes/client/memory_stream.h"

namespace dogfs::sim {
namespace {

// Enough callers that, within one timeout, a group gets more changes than it remembers replies.
constexpr uint32_t kUnaffectedCallers = 24;
constexpr Duration kErrandEvery = 150ms;
constexpr int kWarmUpsMax = 5;
// The array's length is coprime to 3, since the callers are divided into thirds.
constexpr std::array kErrands = {
    CallerTask::kInlinePut, CallerTask::kObjectPut, CallerTask::kInlinePut, CallerTask::kPackedPut,
    CallerTask::kInlinePut, CallerTask::kObjectPut, CallerTask::kInlinePut, CallerTask::kListing};

}  // namespace

std::string folder_path(const std::string& folder) {
  return fmt::format("/{}/{}", kFolderBucket, folder);
}

Task<Result<void>> run_errand(OperatorClients clients, nodes::ObjectStore& objects,
                              CallerTask errand, std::string folder, std::string name) {
  if (errand == CallerTask::kListing) {
    CO_TRY_VOID(co_await clients.client.list(folder_path(folder), "", 4));
    co_return Result<void>();
  }
  nodes::MemorySource source(
      std::string(errand == CallerTask::kPackedPut ? 2 * kFolderInlineBytes : 8, 'x'));
  if (errand == CallerTask::kObjectPut) {
    nodes::ObjectRequest request{kFolderBucket, fmt::format("{}/{}", folder, name)};
    nodes::ObjectBody body(clients.env, source, {});
    const auto put = co_await objects.put(request, body, {});
    if (!put) co_return fail(nodes::from_s3(put.error()));
    co_return Result<void>();
  }
  nodes::PutOptions options;
  options.overwrite = true;
  options.pack = true;
  CO_TRY_VOID(co_await clients.client.put(fmt::format("{}/{}", folder_path(folder), name), source,
                                          std::move(options)));
  co_return Result<void>();
}

Task<Result<void>> UnaffectedCallers::warm_up() {
  for (const std::string& folder : folders_) {
    for (int tries = 1;; ++tries) {
      const auto done =
          co_await run_errand(clients_, objects_, CallerTask::kPackedPut, folder, "first");
      if (done) break;
      if (tries == kWarmUpsMax) co_return done;
    }
  }
  co_return Result<void>();
}

Task<Result<uint64_t>> UnaffectedCallers::measure(Duration length) {
  done_ = 0;
  const Instant end = clients_.env.now() + length;
  co_await nursery(clients_.env, [&](Nursery& children) {
    for (uint32_t i = 0; i < kUnaffectedCallers; ++i) children.spawn(call(i, end));
    return children.join();
  });
  CO_TRY_VOID(failure_);
  co_return done_ * 1000 / static_cast<uint64_t>(to_ms(length));
}

Task<> UnaffectedCallers::call(uint32_t caller, Instant end) {
  const std::string& folder =
      folders_[caller % 3 > 0 ? 0 : 1 + (caller / 3) % (folders_.size() - 1)];
  Instant due = clients_.env.now() + kErrandEvery * caller / kUnaffectedCallers;
  for (; due < end && clients_.env.now() < end; due += kErrandEvery) {
    co_await clients_.env.sleep_until(due);
    auto done = co_await run_errand(clients_, objects_, kErrands.at(caller % kErrands.size()),
                                    folder, fmt::format("file-{}", caller));
    if (done && clients_.env.now() <= end) ++done_;
    if (!done && failure_) failure_ = fail(done.error().in(folder_path(folder)));
  }
}

}  // namespace dogfs::sim
