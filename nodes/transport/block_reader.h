#pragma once
// BlockReader: reads ranges of one block: the data shards side by side as long as they answer, and
// any k of the others when one does not, or not as soon as usual: then whoever answers first
// counts. An error of one server never ends a read while k shards can be read. Shared by any number
// of reads; remembers which shards failed, and asks those last. One thread.
//
// Damage counts for the range in which it was met. A read that meets it in too many shards is done
// in parts, since it may lie at another place in each.
//
// A user who may read only a part of an erasure-coded block gets no parity. When a data shard fails
// or is late, a chunk server rebuilds for that user (remote_rebuild.h).
//
// Every byte was checked on arrival against a checksum from the shard's table, or from bytes that
// the server had verified. The shard's checksum in the block's row proves that table.

#include <functional>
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
#include "core/namespace/api/queries.h"
#include "core/rpc/link_estimate.h"
#include "nodes/transport/links/pace.h"
#include "nodes/transport/shard_reads.h"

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
    ShardReads& reads;
    ServerHealth& health;
    Duration hedge;  // a shard that takes longer, or than usual, is asked for elsewhere, too
    Duration limit;  // of silence, for one read
  };
  // kCorrupt, kInvalid: a location that cannot be.
  static Result<std::shared_ptr<BlockReader>> create(const Parts& parts,
                                                     metadata::LocatedBlock block,
                                                     uint32_t cell_bytes);

  // Whether the caller has learnt of other addresses for the shards. A read that gets no bytes asks
  // several times a second, and ends with kUnavailable on true.
  using HasMoved = std::function<bool()>;

  // The bytes of a range within the block. kUnavailable when too few shards can be read now;
  // kCorrupt when too few are left that ever can be. Both name the servers of the others. After
  // Parts::limit without progress, and a second try at silent servers. kDenied: the capabilities of
  // this location were refused. `trace`: the id of a request, which chunk servers log; 0: none.
  Task<Result<BlockBytes>> read(ec::ByteRange range, uint64_t trace = 0, HasMoved has_moved = {});
  // The same range of each of these shards, decoded from any k. Errors as read().
  Task<Result<std::vector<Buffer>>> decode_shards(std::vector<uint32_t> shards,
                                                  ec::ByteRange range);

  // After kDenied: the leader has no other capabilities. From now on a server that refuses counts
  // as one that cannot be reached, and is asked again.
  void accept_refusals() { renewable_ = false; }

  const ec::StripeLayout& layout() const { return layout_; }
  const metadata::LocatedBlock& block() const { return block_; }
  // A server has not got its shard, cannot tell, or refuses: the location may be out of date.
  bool misplaced() const;
  // Some shard failed, or is avoided because the leader doubted its server.
  bool troubled() const;
  // Replies from one of its servers are filling the link.
  bool is_congested() const;

 private:
  // What one read has asked for and got so far.
  struct Progress {
    struct UnderWay {
      ec::ByteRange range;
      Instant begun;
      std::unique_ptr<ShardReads::Read> read;
      Pace::Bytes received;  // when it began
      Pace pace{begun, received};
      bool late = false;       // others are asked, too; its answer is still welcome
      Instant next_look = {};  // at whether it is late
      bool budgeted = false;   // its hedge was paid from the HedgeBudget
    };
    Progress(Env& env, ec::ByteRange wanted, Instant limit, uint64_t request)
        : range(wanted), begun(env.now()), deadline(limit), trace(request), changed(env) {}
    const ec::ByteRange range;
    const Instant begun;
    std::vector<uint32_t> shards;  // whose range it is; none: the block's
    Instant deadline;              // moves while bytes arrive
    ReadWindow::Slot* slot = nullptr;
    size_t failures = 0;
    const uint64_t trace;
    Event changed;
    std::optional<ec::ReadPlan> plan;  // that was asked for last
    bool troubled = false;             // a shard failed or is late, so another plan may be better
    bool overloaded = false;           // a server refused for overload since the last backoff
    bool met_silence = false;          // a read failed on a connection that has fallen silent
    bool is_second_try = false;
    int backoffs = 0;
    HasMoved has_moved;
    Instant next_ask_if_moved = kNever;
    std::map<uint32_t, UnderWay> probes;  // by shard: short reads that only measure the link
    std::multimap<uint32_t, UnderWay> under_way;                   // by shard
    std::map<uint32_t, std::pair<ec::ByteRange, Buffer>> fetched;  // by shard
    std::set<uint32_t> missing;     // their servers have not got them
    std::set<uint32_t> failed;      // could not be read just now; asked again after a pause
    std::set<uint32_t> damaged;     // somewhere in what was asked of them
    std::set<uint32_t> unreadable;  // likewise: their disks gave an error
    std::set<uint32_t> denied;      // their servers refused the capability
    std::string unreachable;        // why the last server could not be reached
    std::optional<Error> denial;    // the last such refusal, while it may be mended
  };

  BlockReader(const Parts& parts, metadata::LocatedBlock block, ec::StripeLayout layout);
  Task<Result<BlockBytes>> perform(ec::ByteRange range, std::vector<uint32_t> shards,
                                   Instant deadline, uint64_t trace, HasMoved has_moved = {});
  Task<Result<BlockBytes>> read_part(ec::ByteRange range, Instant deadline, uint64_t trace);
  bool is_at_old_addresses(Progress& progress) const;
  bool needs_other_proof(const Progress& progress) const;
  std::optional<uint64_t> split_point(const Progress& progress) const;
  Task<Result<BlockBytes>> perform_in_parts(Progress& progress, uint64_t split);
  Result<ec::ReadPlan> plan_for(const Progress& progress, std::span<const uint32_t> usable) const;
  Task<Result<ec::ReadPlan>> gather(Progress& progress);
  bool is_hopeless(const Progress& progress) const;
  Result<void> ask(Progress& progress);
  bool begin_second_try(Progress& progress) const;
  Progress::UnderWay send_read(Progress& progress, const metadata::LocatedShard& place,
                               Address server, ec::ByteRange range);
  void begin_read(Progress& progress, uint32_t index, ec::ByteRange range);
  void collect(Progress& progress);
  std::vector<uint32_t> candidates(const Progress& progress) const;
  std::optional<ec::ReadPlan> complete(Progress& progress) const;
  static const ec::ShardRead* first_short(const ec::ReadPlan& plan, const Progress& progress);
  void note_progress(Progress& progress) const;
  Task<> order_by_distance();
  rpc::LinkEstimate link_to(const metadata::LocatedShard& shard) const;
  uint64_t rate_of_others(uint32_t index) const;
  Pace::Bytes received_from(const Address& server) const;
  void note_rate(uint32_t index, const Progress::UnderWay& asked);
  OtherServers others_than(uint32_t index, Instant since) const;
  bool can_probe(const Progress& progress) const;
  void probe_link(Progress& progress, const Progress::UnderWay& asked, uint64_t link_rate);
  void collect_probes(Progress& progress);
  bool is_slow(Progress& progress, uint32_t index, Progress::UnderWay& asked);
  bool is_late(Progress& progress, uint32_t index, Progress::UnderWay& asked);
  void mark_late(Progress& progress);
  Instant next_late(const Progress& progress) const;
  void fetched(Progress& progress, uint32_t index, ec::ByteRange range, Buffer bytes);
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
  const bool data_only_;   // its capabilities give nothing to decode from
  bool renewable_;         // the leader may have other capabilities than these
  bool outdated_ = false;  // a capability was refused, or a server failed to rebuild
  std::shared_ptr<const ec::Codec> codec_;  // made for the first read that has to decode
  // Of replicas, by shard, once they were measured: zero for the nearest replicas.
  std::map<uint32_t, Duration> detours_;
  std::set<uint32_t> missing_;     // when they were asked last: they are asked last
  std::set<uint32_t> damaged_;     // somewhere: they are asked last
  std::set<uint32_t> unreadable_;  // their disks could not read them when they were asked last
};

}  // namespace dogfs::nodes
