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
  // The user whose permissions are checked (refusals give kDenied). If absent, none are checked.
  std::optional<metadata::Asker> asker;
  Duration operation_limit =
      waits::kOperation;  // for one metadata operation, all attempts together
  Duration refused_limit =
      waits::kOperation;  // the limit while all metadata servers refuse connections
  // A put's memory for uncommitted blocks, which are kept so they can be rewritten elsewhere.
  size_t write_memory = 72 * limits::kMiB;
  // A put stops writing a block to a server that lags this far behind the block's other servers.
  Duration shard_lag = waits::kShardLag;
  // The bytes that a get prefetches; at least two pieces of 2 MiB, or of a stripe. With 4 MiB or
  // more, a get that runs at 100 MiB/s has two pieces of up to 4 MiB. A long, fast link gets up to
  // eight times as much.
  size_t read_ahead = 4 * limits::kMiB;
  // A shard read is hedged at another server after this time, or once it takes longer than usual.
  Duration read_hedge = waits::kHedge;
  // The idle timeout for reading any part of a block. It restarts if the part has moved meanwhile.
  Duration read_limit = waits::kShardRead;
  Duration append_limit = waits::kShardWork;  // for one record, all attempts together
  bool pack = true;  // false: never pack small files, whatever PutOptions::pack says
  // Allows stale reads: any metadata server answers from the state that it has applied, so reads
  // work without a leader but may miss the latest changes. Changes still need a leader.
  bool stale = false;
  // Memory for prefetching ahead of sequential short reads; 0 disables it.
  size_t cache_bytes = 16 * limits::kMiB;
  // The read cache also keeps ranges of up to 1 MiB that are read more than once.
  bool cache_repeats = false;
  // If not 0, each copy is split into log entries of at most this many blocks, which needs cluster
  // version 14. If 0, only a copy that is too large for one log entry is split.
  uint32_t copy_step_blocks = 0;
  // If not 0, the client reads this tree snapshot, as with Client::at_snapshot().
  uint64_t snapshot = 0;
  SavedMembers saved = {};  // servers known from earlier runs, in case `metadata` is outdated
  // A session or an append block that was unused for longer may have ended, and is checked first.
  Duration idle_max = waits::kSessionSilence / 2;
  // The lease of an upload or a pin is renewed this often. It must be well below the silence after
  // which the leader ends a lease.
  Duration renew_every = waits::kLeaseSilence / 6;
};

// `position` in results: the log index at which the answer holds. Of two operations the one with
// the lower position came first; a read sees all changes up to its own. In a partitioned cluster
// that holds within a group (core/namespace/api/slots.h); a read of several groups has 0.

// How a put is encrypted. An encrypted directory accepts any kind of key, and never stores plain
// bytes.
struct PutEncryption {
  // The name of a key in the cluster's key ring. If empty and there is no customer key, the
  // directory's setting applies. The key metadata::kDefaultKeyName is created at its first use.
  std::string key_name = {};
  std::string customer_key = {};  // 32 bytes, which the cluster never sees; readers need them
};

struct PutOptions {
  std::optional<placement::Policy> policy;  // overrides the directory's storage policy
  uint64_t block_bytes = 0;                 // 0: use the directory's block size
  uint32_t cell_bytes = 0;
  bool overwrite = true;  // false: kExists when there is a file
  // If set, the put fails with kPrecondition unless the existing file has this version (see
  // stat()).
  std::optional<metadata::FileVersion> version;
  metadata::InodeAttributes attributes;  // the new file's attributes
  // The new file's mtime. If absent, or below cluster version 6, the time of the put is used.
  std::optional<WallTime> modified;
  // Lets a small file share an append block with others, unless the put sets its own layout.
  bool pack = true;
  std::optional<metadata::Keep> keep = {};  // what becomes of the file that is replaced
  bool in_blocks = false;  // use blocks even for a small file, as concatenation requires
  // Called when all bytes were read from the source and before the file appears, once or more, with
  // the attributes that it is to have: for values known only then, such as a digest.
  std::function<void(metadata::InodeAttributes&)> complete;
  std::optional<uint64_t> size;  // if known beforehand; avoids allocating unused blocks
  std::function<void(uint64_t bytes)> progress;  // bytes durable and committed so far
  uint64_t trace = 0;  // the id of a request, which chunk servers log; 0: none
  // Overrides ClientOptions::write_memory and shortens queues, for many concurrent puts.
  std::optional<size_t> write_memory = {};
  // Describes the S3 object or part to write. Called for each attempt; replaces `overwrite` and
  // `version`. The path then only selects the layout.
  std::function<metadata::ObjectWrite()> object = {};
  // Called when the object is refused. If it returns no error, the put retries without sending any
  // byte twice.
  std::function<Task<Result<void>>(metadata::ObjectOutcome)> refused = {};
  PutEncryption encryption = {};
};
struct PutResult {
  uint64_t bytes = 0;
  uint32_t blocks_below_full_width = 0;  // committed with fewer shards than the policy has
  uint64_t deduplicated_bytes = 0;       // bytes not sent because their blocks already existed
  LogIndex position;
  metadata::ObjectChanged object = {};  // set if PutOptions::object was given
  std::optional<metadata::FileEncryption> encryption = {};
};

struct GetOptions {
  uint64_t offset = 0;  // at or past the end: no bytes
  uint64_t length = UINT64_MAX;
  // Reads this file, from stat(), whatever the path names by now. kNotFound if the file is gone.
  std::optional<metadata::FileHandle> file = {};
  std::function<void(uint64_t bytes)> progress;  // bytes that the sink has taken
  uint64_t trace = 0;  // the id of a request, which chunk servers log; 0: none
  // A long get takes a lease on the file, and so reaches its end even if the file is replaced.
  bool hold = false;
  // The location of `file` from a recent ObjectQuery, which saves a metadata lookup.
  std::optional<metadata::FileLocation> location = {};
  // The key that the file was put with. kInvalid if missing or not needed; kDenied if wrong.
  std::string customer_key = {};
};
struct OpenOptions {
  std::optional<metadata::FileHandle> file = {};  // opens this file, whatever the path names by now
  // Takes a lease that keeps the file's bytes while it is open, even if it is replaced or removed.
  // That costs a log entry every ten seconds.
  bool hold = false;
  std::string customer_key = {};  // the customer-provided key that the file was put with
  // Also opens a file whose open append block is out of reach. Its length is then one byte more
  // than can be read, so that reading to the end fails instead of giving a short copy.
  bool accepts_unknown_end = false;
};
struct GetResult {
  uint64_t bytes = 0;
  uint64_t rebuilt_bytes = 0;  // the part of `bytes` that was decoded from other shards
  LogIndex position;
};

struct Changed {
  LogIndex position;
  std::string warning = {};  // set if a rename moved plain files into an encrypted directory
};

}  // namespace dogfs::nodes
