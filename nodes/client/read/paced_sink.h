#pragma once
// PacedSink: the receiver of a get that may be slow, or pause. The get proceeds in rounds whose
// lengths the sink chooses, and holds no bytes of the file between them. The client uses it from
// one task at a time, and only while the get runs. An error of either call ends the get.

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/ec/stripe.h"
#include "core/env/task.h"
#include "nodes/client/api/piece_queue.h"

namespace dogfs::nodes {

class PacedSink {
 public:
  virtual ~PacedSink() = default;
  // Waits until the sink can take bytes. Returns how many of `rest` to fetch now; at least one.
  virtual Task<Result<uint64_t>> next_round(ec::ByteRange rest) = 0;
  // Asks for more buffer memory in this round, to fill a high-latency link. Returns true if
  // granted.
  virtual bool lend_memory(uint64_t /*bytes*/) { return false; }
  // The sink consumes what it can from the front of `bytes`. If it leaves any, the round ends: the
  // get drops its buffered bytes, and fetches them again later.
  virtual Task<Result<void>> offer(PieceQueue& bytes) = 0;
  // The sink must consume all of `bytes`, however long it takes: they cannot be fetched again.
  virtual Task<Result<void>> take_all(Buffer bytes) = 0;
};

}  // namespace dogfs::nodes
