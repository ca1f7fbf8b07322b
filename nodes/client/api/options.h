#pragma once
// The options of a Client (../client.h), and the options and results of its puts and gets. Plain
// values, which all layers of the client share.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/error.h"
#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/base/time.h"
#include "core/env/network.h"
#include "core/env/saved_members.h"
#include "core/env/task.h"
#include "core/namespace/api/queries.h"
#include "core/placement/policy.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {

struct ClientOptions {
  std::vector<Address> metadata;  // some of the metadata servers; at least one
  ClusterId cluster;              // 0: the cluster of the first server that answers
  // Who asks; then permissions are checked, and refused calls get kDenied. Absent: nothing is.
  std::optional<metadata::Asker> asker;
  Duration operation_limit =
      waits::kOperation;  // for one metadata operation, all attempts together
  Duration refused_limit =
      waits::kOperation;  // the same, while all metadata servers refuse the connection
  // A put: bytes of blocks not yet committed, kept so that a block can be written again elsewhere.
  size_t write_memory = 72 * limits::kMiB;
  // A server this far behind the others is given up for the block.
  Duration shard_lag = waits::kShardLag;
  // A get: bytes asked for ahead of the sink; two pieces of 2 MiB, or of a stripe, in any case.
  // With 4 MiB or more, a get that runs at 100 MiB/s has two pieces of up to 4 MiB. A long, fast
  // link gets up to eight times as much.
  size_t read_ahead = 4 * limits::kMiB;
  // A shard that has not come after this, or as soon as reads usually do, is asked for elsewhere.
  Duration read_hedge = waits::kHedge;
  // Of silence, for any part of a block; once more when the part was moved meanwhile.
  Duration read_limit = waits::kShardRead;
  Duration append_limit = waits::kShardWork;  // for one record, all attempts together
  bool pack = true;                           // PutOptions::pack counts
  // Any metadata server answers what is asked, as far as it has come: reads go on without a leader,
  // and may not see the last changes. Changes need a leader as ever.
  bool stale = false;
  // Memory for bytes that are fetched ahead of a stream of short reads; 0: nothing is.
  size_t cache_bytes = 16 * limits::kMiB;
  // That memory also keeps ranges of up to 1 MiB that are read more than once.
  bool cache_repeats = false;
  // Every copy shares at most so many blocks by one log entry, which needs cluster version 14.
  // 0: only a copy that is too large for one entry takes steps.
  uint32_t copy_step_blocks = 0;
  // Not 0: as Client::at_snapshot().
  uint64_t snapshot = 0;
  SavedMembers saved = {};  // of earlier runs, for when `metadata` is out of date
};

// `position` in results: the log index at which the answer holds. Of two operations the one with
// the lower position came first; a read sees all changes up to its own. In a partitioned cluster
// that holds within a group (core/namespace/api/slots.h); a read of several groups has 0.

// How a put is encrypted. An encrypted directory takes every kind, and never stores plain bytes.
struct PutEncryption {
  // A key of the ring. Empty: as the directory says, unless there is a customer's key. The key
  // metadata::kDefaultKeyName is created at its first use.
  std::string key_name = {};
  std::string customer_key = {};  // 32 bytes, which the cluster never sees; readers need them
};

struct PutOptions {
  std::optional<placement::Policy> policy;  // instead of the directory's
  uint64_t block_bytes = 0;                 // likewise; 0: the directory's
  uint32_t cell_bytes = 0;
  bool overwrite = true;  // false: kExists when there is a file
  // kPrecondition unless the file that is there has this version, by stat().
  std::optional<metadata::FileVersion> version;
  metadata::InodeAttributes attributes;  // of the new file
  // Of the new file; else the time of the put, as also in a cluster below version 6.
  std::optional<WallTime> modified;
  // A small file shares an append block with others, unless it says itself how it is laid out.
  bool pack = true;
  std::optional<metadata::Keep> keep = {};  // what becomes of the file that is replaced
  bool in_blocks = false;  // also a small one: only files with blocks can be joined (concatenate)
  // Called when all bytes were read from the source and before the file appears, once or more, with
  // the attributes that it is to have: for what is known only then, such as a digest.
  std::function<void(metadata::InodeAttributes&)> complete;
  std::optional<uint64_t> size;                  // if known beforehand: saves allocating in vain
  std::function<void(uint64_t bytes)> progress;  // bytes durable and committed so far
  uint64_t trace = 0;  // the id of a request, which chunk servers log; 0: none
  // Instead of that of ClientOptions, and with short queues: for one put of very many.
  std::optional<size_t> write_memory = {};
  // For an object, or a part of it: called for each attempt, and counts instead of the conditions
  // above. The path only says where the layout is looked for.
  std::function<metadata::ObjectWrite()> object = {};
  // Hears why the object was refused. Without an error the put tries again, and sends no byte
  // twice.
  std::function<Task<Result<void>>(metadata::ObjectOutcome)> refused = {};
  PutEncryption encryption = {};
};
struct PutResult {
  uint64_t bytes = 0;
  uint32_t blocks_below_full_width = 0;  // committed with fewer shards than the policy has
  uint64_t deduplicated_bytes = 0;       // of blocks that were there already, and were not sent
  LogIndex position;
  metadata::ObjectChanged object = {};  // with PutOptions::object
  std::optional<metadata::FileEncryption> encryption = {};
};

struct GetOptions {
  uint64_t offset = 0;  // at or past the end: no bytes
  uint64_t length = UINT64_MAX;
  // This one, as stat() named it, whatever its path leads to by now. kNotFound: it is gone.
  std::optional<metadata::FileHandle> file = {};
  std::function<void(uint64_t bytes)> progress;  // bytes that the sink has taken
  uint64_t trace = 0;  // the id of a request, which chunk servers log; 0: none
  // A long get takes a lease on the file, and so reaches its end even if the file is replaced.
  bool hold = false;
  // Where `file` is, as an ObjectQuery has just said: this spares the question.
  std::optional<metadata::FileLocation> location = {};
  // For a file that was put with it. kInvalid: it is missing, or the file has none; kDenied: wrong.
  std::string customer_key = {};
};
struct OpenOptions {
  std::optional<metadata::FileHandle> file = {};  // as in GetOptions
  // Takes a lease that keeps the file's bytes while it is open, even if it is replaced or removed.
  // That costs a log entry every ten seconds.
  bool hold = false;
  std::string customer_key = {};  // as in GetOptions
};
struct GetResult {
  uint64_t bytes = 0;
  uint64_t rebuilt_bytes = 0;  // of them, decoded from other shards
  LogIndex position;
};

struct Changed {
  LogIndex position;
  std::string warning = {};  // of rename(from, to): plain files entered an encrypted directory
};

}  // namespace dogfs::nodes
