#pragma once
// A reader's hold on a tree snapshot: a lease in the root group, which the reader renews. Schedules
// and other automatic deleters pass over a held snapshot. The hold of a reader that died lapses
// after some minutes. One thread; the client outlives each call.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "core/base/error.h"
#include "core/env/env.h"
#include "core/env/task.h"
#include "core/namespace/api/snapshots/tree_snapshots.h"
#include "nodes/client/client.h"
#include "nodes/transport/session.h"

namespace dogfs::nodes {

class SnapshotHold {
 public:
  // kYielding stops only the cluster's own deletions. It suits a reader whose end is unknown.
  enum class Strength : uint8_t { kFirm, kYielding };
  SnapshotHold(Client& client, metadata::SnapshotNumber number, std::string reader,
               Strength strength = Strength::kFirm);

  // Takes or renews the hold. Fails only if the snapshot is gone. After another error the reader
  // goes on without a hold, and the next call tries again.
  Task<Result<void>> renew();
  // Waits until renew() is due.
  Task<> pause();
  // Renews the hold until the snapshot is gone, or until cancelled.
  Task<> keep();
  // Waits only briefly, since a hold that stays lapses.
  Task<> release();

 private:
  Task<> fetch_ticket();

  Env& env_;
  Session session_;
  const bool reads_stale_;
  metadata::HoldTreeSnapshot request_;
  std::optional<Code> failure_;  // of the last renewal
  bool may_be_held_ = false;
  bool has_ticket_ = false;
};

// Takes a hold, runs `work` while renewing it, releases it, and returns the result of `work`.
// `reader` tells an administrator who reads, as in "restore of /data". If the snapshot is gone, the
// error has ErrorReason::kNoSnapshot, and `work` does not run. If no hold can be written, as below
// cluster version 20, `work` runs without it. A cancellation releases the hold, too.
Task<Result<void>> while_holding_snapshot(Env& env, Client& client, metadata::SnapshotNumber number,
                                          std::string reader,
                                          std::function<Task<Result<void>>()> work);

}  // namespace dogfs::nodes
