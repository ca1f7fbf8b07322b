// The part of Disks that runs each store's background grouping of shard files into batches.
#include "core/chunk/disks.h"
#include "core/chunk/disks_directory.h"
#include "core/env/repeated_warning.h"

namespace dogfs::chunk {
namespace {

// The delay before batch maintenance is retried after an error; a failed disk may be back by then.
constexpr Duration kTendBatchesAgainAfter = 10s;

}  // namespace

Task<> Disks::tend_batches(Directory& directory) {
  co_await batches_allowed_.wait();
  RepeatedWarning complaint(env_);
  for (;;) {
    Store* const current = store(directory.number);
    if (current != nullptr) {
      if (!co_await current->batches_due().wait_for(kTendBatchesAgainAfter)) continue;
      const auto tended = co_await current->tend_batches(options_.batch_shards_min);
      if (tended) continue;
      complaint.say("{}: shards are moved into subdirectories later: {}", directory.name,
                    tended.error());
      current->batches_due().set();
    }
    co_await env_.sleep(kTendBatchesAgainAfter);
  }
}

}  // namespace dogfs::chunk
