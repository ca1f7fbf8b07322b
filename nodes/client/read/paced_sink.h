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
  // Whether this round may hold so many more bytes, which a long link needs in flight.
  virtual bool lend_memory(uint64_t /*bytes*/) { return false; }
  // Takes bytes from the front. Bytes that it leaves end the round: the get drops all that it has
  // fetched, and fetches them again later.
  virtual Task<Result<void>> offer(PieceQueue& bytes) = 0;
  // Takes all bytes, however long that lasts, and the round goes on: they cannot be fetched again.
  virtual Task<Result<void>> take_all(Buffer bytes) = 0;
};

}  // namespace dogfs::nodes
