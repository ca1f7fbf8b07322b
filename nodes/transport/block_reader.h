#pragma once
// BlockReader: reads ranges of one block: the data shards side by side as long as they answer, and
// any k of the others when one does not, or not as soon as usual: then whoever answers first
// counts. An error of one server never ends a read while k shards can be read. Shared by the reads
// of one get; remembers which shards are of no use. One thread.
//
// Damage counts for the range in which it was met. A read that meets it in too many shards is done
// in parts, since it may lie at another place in each.
//
// Every byte was checked against its cell's checksum by the chunk server that sent it, and that
// one by way of the shard's checksum in the block's row; and against the frame's on arrival.

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "core/base/buffer.h"
#include "core/base/error.h"
#include "core/ec/codec.h"
#include "core/ec/read_plan.h"
#include "core/env/event.h"
#include "core/env/task.h"
#include "core/namespace/queries.h"

namespace dogfs {
class Env;
class Nursery;
}  // namespace dogfs
namespace dogfs::rpc {
class Client;
}

namespace dogfs::nodes {

class ServerHealth;

struct BlockBytes {
  std::vector<Buffer> pieces;  // in order
  uint64_t rebuilt_bytes = 0;
};

class BlockReader {
 public:
  struct Parts {
    Env& env;
    rpc::Client& rpc;
    ServerHealth& health;
    Duration hedge;      // a shard that takes longer, or than usual, is asked for elsewhere, too
    Duration limit;      // for one read
    uint64_t trace = 0;  // the id of a request, which chunk servers log; 0: none
  };
  // kCorrupt, kInvalid: a location that cannot be.
  static Result<std::shared_ptr<BlockReader>> create(const Parts& parts,
                                                     metadata::LocatedBlock block,
                                                     uint32_t cell_bytes);

  // The bytes of a range within the block. kUnavailable when too few shards can be read now;
  // kCorrupt when too few are left that ever can be. Both name the servers of the others. Within
  // Parts::limit.
  Task<Result<BlockBytes>> read(ec::ByteRange range);
  // The same range of each of these shards, decoded from any k. Errors as read().
  Task<Result<std::vector<Buffer>>> decode_shards(std::vector<uint32_t> shards,
                                                  ec::ByteRange range);

  const ec::StripeLayout& layout() const { return layout_; }
  const metadata::LocatedBlock& block() const { return block_; }
  // A server has not got its shard, or cannot tell: the location may be out of date.
  bool misplaced() const;

 private:
  // What one read has asked for and got so far.
  struct Progress {
    struct UnderWay {
      ec::ByteRange range;
      Instant begun;
      bool late = false;  // others are asked, too; its answer is still welcome
    };
    Progress(Env& env, ec::ByteRange wanted, Instant limit)
        : range(wanted), deadline(limit), changed(env) {}
    const ec::ByteRange range;
    std::vector<uint32_t> shards;  // whose range it is; none: the block's
    const Instant deadline;
    using Asked = std::multimap<uint32_t, UnderWay>;
    Asked under_way;                                               // by shard
    std::map<uint32_t, std::pair<ec::ByteRange, Buffer>> fetched;  // by shard
    std::set<uint32_t> failed;      // could not be read just now; asked again after a pause
    std::set<uint32_t> damaged;     // somewhere in what was asked of them
    std::set<uint32_t> unreadable;  // likewise: their disks gave an error
    Event changed;
  };

  BlockReader(const Parts& parts, metadata::LocatedBlock block, ec::StripeLayout layout,
              ec::Codec codec);
  Task<Result<BlockBytes>> perform(ec::ByteRange range, std::vector<uint32_t> shards,
                                   Instant deadline);
  std::optional<uint64_t> split_point(const Progress& progress) const;
  Task<Result<BlockBytes>> perform_in_parts(Progress& progress, uint64_t split);
  Result<ec::ReadPlan> plan_for(const Progress& progress, std::span<const uint32_t> usable) const;
  Task<> gather(Nursery& children, Progress& progress, Result<ec::ReadPlan>& gathered);
  bool is_hopeless(const Progress& progress) const;
  Result<bool> ask(Nursery& children, Progress& progress);
  std::vector<uint32_t> candidates(const Progress& progress) const;
  std::optional<ec::ReadPlan> complete(const Progress& progress) const;
  void mark_late(Progress& progress);
  Instant next_late(const Progress& progress) const;
  Task<> fetch(Progress& progress, Progress::Asked::iterator asked);
  Task<Result<Buffer>> call(uint32_t index, ec::ByteRange range, Duration limit);
  void failed(Progress& progress, const metadata::LocatedShard& shard, const Error& error);
  Task<Result<BlockBytes>> assemble(ec::ReadPlan plan, Progress& progress);
  BlockBytes slices(ec::ByteRange range, const Progress& progress) const;
  struct Trouble {
    std::string_view text;  // empty: none
    bool for_good = false;
  };
  Trouble trouble_of(const Progress& progress, const metadata::LocatedShard& shard) const;
  Error too_few(const Progress& progress) const;
  const metadata::LocatedShard* shard(uint32_t index) const;

  const Parts parts_;
  const metadata::LocatedBlock block_;
  const ec::StripeLayout layout_;
  const std::shared_ptr<const ec::Codec> codec_;
  std::set<uint32_t> missing_;     // their servers have not got them
  std::set<uint32_t> damaged_;     // somewhere: they are asked last
  std::set<uint32_t> unreadable_;  // their disks could not read them when they were asked last
};

}  // namespace dogfs::nodes
