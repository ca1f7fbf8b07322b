#pragma once
// AppendSealer: ends the life of an open append block, on whatever doubt: nobody appends to it any
// more, and its length is fixed so that every acknowledged record is within. Clients and chunk
// servers do it alike, several at once if need be: log entries decide. A plain object; one thread.
//
// The epoch is raised in the log; each replica makes it durable and says how much it holds; the
// longest of a quorum wins, since one of any quorum has every acknowledged record; what others of
// them lack is copied; one entry fixes the length. (BookKeeper's recovery of a ledger is of this
// kind.) A replica without a log has lost it, since records came only when all had begun one. One
// that is damaged counts when there are too few others; one that was judged damaged, and opened
// again since, only when no replica is left that has not spoken.
//
// A block whose row owns its length needs none of this: the first entry seals it.
//
// Users are not trusted with these steps. They ask one of the block's servers to take them.

#include <map>
#include <memory>
#include <vector>

#include "core/base/error.h"
#include "core/base/time.h"
#include "core/env/event.h"
#include "core/env/task.h"
#include "core/namespace/api/commands.h"
#include "core/namespace/api/locations.h"

namespace dogfs {
class Nursery;
}
namespace dogfs::rpc {
class Client;
}

namespace dogfs::nodes {

class MetadataCalls;

// An append block that is not sealed, as the leader named it to a client.
struct UnsealedBlock {
  static UnsealedBlock of(const metadata::AppendOpened& opened);
  static UnsealedBlock of(metadata::FileHandle file, const metadata::LocatedBlock& tail);

  metadata::FileHandle file;
  BlockId block;
  Generation generation;
  Epoch epoch;
  std::vector<metadata::PlacedShard> replicas;
};

class AppendSealer {
 public:
  struct Parts {
    Env& env;
    rpc::Client& rpc;
    MetadataCalls& calls;
  };
  explicit AppendSealer(const Parts& parts) : parts_(parts) {}

  // Done: the block is sealed, or it is gone with its file. kUnavailable: not within `limit`,
  // naming what its replicas said. kCorrupt, at once: too many of them are lost.
  Task<Result<void>> seal(metadata::FileHandle file, BlockId block, Duration limit);
  // The same for a client, which may be a user. False: none of the block's servers sealed it for
  // the user, and there is time left: ask the leader for the block again.
  Task<Result<bool>> close(UnsealedBlock block, Duration limit);

 private:
  Task<Result<void>> ask_to_close(UnsealedBlock block, metadata::PlacedShard replica,
                                  Duration limit);
  // One round of questions.
  struct Round;
  Task<Result<void>> try_once(metadata::FileHandle file, BlockId block, Duration limit);
  Task<> ask_all(Nursery& children, std::shared_ptr<Round> round);
  Task<> ask(std::shared_ptr<Round> round, metadata::PlacedShard replica);
  Task<> catch_up_all(Nursery& children, std::shared_ptr<Round> round);
  Task<> catch_up(std::shared_ptr<Round> round, metadata::PlacedShard replica);

  const Parts parts_;
};

}  // namespace dogfs::nodes
