#include "nodes/chunk/appends/append_primary.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/base/outcome.h"
#include "core/env/env.h"
#include "core/env/nursery.h"
#include "core/proto/append.pb.h"
#include "core/rpc/client.h"
#include "core/rpc/waits.h"
#include "core/trust/trust.h"
#include "nodes/capability/receipt.h"
#include "nodes/transport/append_replica.h"
#include "nodes/transport/links/link_rules.h"
#include "nodes/transport/metadata_calls.h"
#include "nodes/transport/open_commands.h"
#include "nodes/transport/server_name.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kActivationLimit = waits::kActivation;
constexpr Duration kAcknowledgeLimit = waits::kActivation;
constexpr Duration kRequestsLimit = waits::kActivation;
constexpr Duration kNextHolderAfter = waits::kQuickHedge;
constexpr Duration kStoreLimit = waits::kAnswer;
constexpr Duration kStorePause = 50ms;
constexpr uint64_t kUnevenShares = 6;
constexpr Duration kReplicaLag = waits::kShardLag;  // without progress a replica is in doubt
constexpr size_t kEntryBytes = 256 * limits::kKiB;  // more records make another entry
constexpr size_t kEntryRecordsMax = 4096;
constexpr size_t kStoreBytes = 2 * limits::kMiB;  // of entries in one call
static_assert(kStoreBytes + limits::kAppendRecordBytesMax + limits::kAppendHeadBytesMax <
              limits::kFrameBulkBytesMax + limits::kMiB);

using proto::AppendRecordReply;

void answer_writer(rpc::Responder& respond, AppendRecordReply::Outcome outcome, uint64_t offset = 0,
                   const std::string& receipt = {}) {
  AppendRecordReply reply;
  reply.set_outcome(outcome);
  reply.set_file_offset(offset);
  if (!receipt.empty()) reply.set_receipt(receipt);
  respond(rpc::Reply{rpc::serialize(reply), {}});
}

void answer_closed(rpc::Responder& respond, const std::vector<NodeId>& laggards) {
  AppendRecordReply reply;
  reply.set_outcome(AppendRecordReply::kClosed);
  for (const NodeId server : laggards) reply.add_laggards(server.value);
  respond(rpc::Reply{rpc::serialize(reply), {}});
}

// Asks the holders of a block for its requests. A slow holder must not use up a writer's patience,
// so the next holder is asked beside it.
struct RequestsInquiry {
  RequestsInquiry(Env& env, rpc::Client& r, metadata::AppendLog l)
      : client(r), log(std::move(l)), answered(env) {}

  Task<> ask_in_turn(Nursery& children) {
    for (const auto& holder : log.holders) {
      ++under_way;
      children.spawn(ask(holder));
      (void)co_await answered.wait_for(kNextHolderAfter);
      if (found) co_return;
    }
    while (!found && under_way > 0) co_await answered.wait();
  }

  Task<> ask(metadata::PlacedShard holder) {
    proto::AppendRequestsRequest request;
    *request.mutable_replica() =
        append_replica(log.block, log.generation, holder.index, holder.node);
    request.set_length(log.length);
    if (const auto address = Address::parse(holder.address))
      if (auto reply = co_await client.call<proto::AppendRequestsReply>(
              *address, rpc::Method::kAppendRequests, std::move(request), kRequestsLimit))
        if (auto requests = chunk::AppendRequests::decode(reply->bulk.text()))
          found = *std::move(requests);
    --under_way;
    answered.notify();
  }

  rpc::Client& client;
  const metadata::AppendLog log;
  Event answered;
  size_t under_way = 0;
  std::optional<chunk::AppendRequests> found;
};

}  // namespace

// A record with all who asked for it.
struct AppendPrimary::Waiter {
  Record record;
  std::vector<rpc::Responder> responders;
  uint64_t file_offset = 0;  // once it is in an entry
  std::string receipt{};

  void stored() {
    for (auto& respond : responders)
      answer_writer(respond, AppendRecordReply::kStored, file_offset, receipt);
    responders.clear();
  }
};

struct AppendPrimary::Entry {
  Buffer bytes;
  uint64_t end = 0;  // of the block, with it
  std::vector<Waiter> waiters;
};

struct AppendPrimary::Replica {
  metadata::PlacedShard shard;
  uint64_t stored = 0;  // entries
  Instant last_progress;
  bool failing = false;  // its last call has failed
};

AppendPrimary::AppendPrimary(const Parts& parts, Place place)
    : parts_(parts),
      place_(place),
      activation_(parts.env.random().next() | 1),
      last_record_(parts.env.now()),
      changed_(parts.env) {}

AppendPrimary::~AppendPrimary() = default;

Task<> AppendPrimary::run(std::shared_ptr<AppendPrimary> self) {
  // The log may have lost the block, and nobody would ever read its further records.
  const KnownWorld::Watch watch(self->parts_.metadata.world(), [&self](WorldChange change) {
    if (change == WorldChange::kHistory) self->close("the metadata were recovered or imported");
  });
  co_await nursery(self->parts_.env, [&](Nursery& children) { return self->live(children); });
  self->close("it ended");
}

Task<> AppendPrimary::live(Nursery& children) {
  if (auto activated = co_await activate(); !activated) {
    close(activated.error().message);
    co_return;
  }
  for (const auto& replica : replicas_) children.spawn(feed(replica));
  children.spawn(watch());
  if (owner_ != LengthOwner::kMajority) children.spawn(acknowledge());
  co_await begin();
  while (!closed_) {
    while (!closed_ && wants_entry()) make_entry();
    if (draining_ && committed_ == first_entry_ + entries_.size()) close("it is full");
    if (!closed_) co_await changed_.wait();
  }
}

// --- The beginning ---

Task<Result<void>> AppendPrimary::activate() {
  CO_TRY(active, co_await ask_for_activation(false));
  active_ = std::move(active);
  requests_ = co_await requests_before(active_.previous);
  for (const auto& shard : active_.block.shards)
    replicas_.push_back(std::make_shared<Replica>(Replica{shard, 0, parts_.env.now()}));
  if (replicas_.size() % 2 == 0)
    owner_ = active_.row_owns_length ? LengthOwner::kBlockRow : LengthOwner::kCommitMark;
  requests_.hand_over_to(active_.ordinal);
  if (requests_.size() > limits::kAppendRequestsMax / 2)
    requests_ = chunk::AppendRequests(active_.ordinal);
  push_entry(chunk::encode_requests({parts_.cluster, place_.block, place_.generation}, place_.epoch,
                                    requests_.encode()),
             0, {});
  activated_ = true;
  changed_.notify();
  co_return Result<void>();
}

Task<Result<metadata::AppendActivated>> AppendPrimary::ask_for_activation(bool begun) {
  CO_TRY(reply, co_await execute_openly(parts_.metadata,
                                        metadata::ActivateAppend{.file = place_.file,
                                                                 .block = place_.block,
                                                                 .epoch = place_.epoch,
                                                                 .node = parts_.node,
                                                                 .activation = activation_,
                                                                 .begun = begun},
                                        kActivationLimit));
  if (auto* active = std::get_if<metadata::AppendActivated>(&reply)) co_return std::move(*active);
  co_return fail(Code::kCorrupt,
                 "the metadata server sent an answer that does not fit the request");
}

// Waits until every replica has a log, and has the metadata log say so.
Task<> AppendPrimary::begin() {
  while (!closed_ && first_entry_ == 0) co_await changed_.wait();
  if (closed_) co_return;
  const auto said = co_await ask_for_activation(true);
  if (!said) close(said.error().message);
}

Task<> AppendPrimary::resume() {
  auto log = co_await parts_.logs.find(origin().identity.name);
  if (!log || (*log)->entries() == 0) co_return;
  if (auto known = co_await (*log)->requests((*log)->length())) requests_ = std::move(*known);
  entries_.clear();
  entry_bytes_ = 0;
  length_ = committed_length_ = (*log)->length();
  first_entry_ = committed_ = (*log)->entries();
  for (const auto& replica : replicas_) replica->stored = committed_;
}

// What the file's blocks before this one hold. Whoever cannot be asked leaves doubts about what was
// first tried there, and about nothing else.
Task<chunk::AppendRequests> AppendPrimary::requests_before(
    std::optional<metadata::AppendLog> previous) {
  chunk::AppendRequests none(active_.first ? 0 : active_.ordinal);
  if (!previous) co_return none;
  RequestsInquiry inquiry(parts_.env, parts_.rpc, *std::move(previous));
  co_await nursery(parts_.env, [&](Nursery& children) { return inquiry.ask_in_turn(children); });
  co_return std::move(inquiry.found).value_or(std::move(none));
}

// --- Records ---

void AppendPrimary::append(Record record, rpc::Responder respond) {
  if (closed_ || draining_) return answer_closed(respond, laggards_);
  last_record_ = parts_.env.now();
  const auto same = [&](const Waiter& waiter) {
    return waiter.record.head.writer == record.head.writer &&
           waiter.record.head.request == record.head.request;
  };
  if (const auto waits = std::ranges::find_if(waiting_, same); waits != waiting_.end()) {
    waits->responders.push_back(std::move(respond));
    return;
  }
  if (waiting_bytes_ + record.data.size() > limits::kAppendQueueBytesMax)
    return answer_writer(respond, AppendRecordReply::kBusy);
  waiting_bytes_ += record.data.size();
  Waiter waiter{.record = std::move(record), .responders = {}};
  waiter.responders.push_back(std::move(respond));
  waiting_.push_back(std::move(waiter));
  changed_.notify();
}

bool AppendPrimary::is_full(size_t record_bytes) const {
  const bool entries = first_entry_ + entries_.size() + 1 >= limits::kAppendLogEntriesMax;
  return entries || length_ + record_bytes > active_.capacity ||
         requests_.size() >= limits::kAppendRequestsMax;
}

// One entry at a time is under way, so that all who come meanwhile share the next one's sync; two,
// when there is much to send.
bool AppendPrimary::wants_entry() const {
  if (waiting_.empty() || draining_ || entry_bytes_ >= limits::kAppendQueueBytesMax) return false;
  const uint64_t under_way = first_entry_ + entries_.size() - committed_;
  return under_way == 0 || (under_way == 1 && waiting_bytes_ >= kEntryBytes);
}

void AppendPrimary::make_entry() {
  std::vector<chunk::AppendedRecord> heads;
  std::vector<Buffer> data;
  std::vector<Waiter> waiters;
  uint64_t end = length_;
  while (!waiting_.empty() && end - length_ < kEntryBytes && heads.size() < kEntryRecordsMax) {
    Waiter& next = waiting_.front();
    const auto& head = next.record.head;
    const size_t bytes = next.record.data.size();
    if (!data.empty() && end - length_ + bytes > limits::kAppendRecordBytesMax) break;
    auto known = requests_.find(head.writer, head.request);
    if (!known) known = requests_.find(next.record.alias, head.request);
    if (known) {
      // No receipt: the record of this name may have another length, or lie in another block.
      next.file_offset = *known;
    } else if (!requests_.is_new(head.writer, head.request, next.record.first_tried)) {
      for (auto& respond : next.responders) answer_writer(respond, AppendRecordReply::kForgotten);
      next.responders.clear();
    } else if (is_full(end - length_ + bytes)) {
      draining_ = true;
      break;
    } else {
      next.file_offset = active_.block.file_offset + end;
      next.receipt = receipt(next.record, end);
      requests_.add(active_.ordinal, head, next.file_offset);
      heads.push_back(head);
      data.push_back(next.record.data);
      end += bytes;
    }
    waiting_bytes_ -= bytes;
    waiters.push_back(std::move(next));
    waiting_.pop_front();
  }
  if (draining_) refuse_waiting();
  if (heads.empty()) return answer_known(std::move(waiters));
  push_entry(chunk::encode_records({parts_.cluster, place_.block, place_.generation}, place_.epoch,
                                   length_, heads, data),
             end, std::move(waiters));
}

std::string AppendPrimary::receipt(const Record& record, uint64_t block_offset) const {
  const trust::Trust* own = parts_.env.trust();
  if (!record.receipt_for || own == nullptr) return {};
  return capability::sign({place_.block, {block_offset, record.data.size()}, *record.receipt_for},
                          parts_.node, own->capability_keys());
}

// Records that were stored before: by an entry that is committed, or with the last one under way.
void AppendPrimary::answer_known(std::vector<Waiter> waiters) {
  const bool under_way = committed_ < first_entry_ + entries_.size();
  for (Waiter& waiter : waiters) {
    if (waiter.responders.empty()) continue;
    if (under_way)
      entries_.back().waiters.push_back(std::move(waiter));
    else
      waiter.stored();
  }
}

void AppendPrimary::refuse_waiting() {
  for (Waiter& waiter : waiting_)
    for (auto& respond : waiter.responders) answer_closed(respond, laggards_);
  waiting_.clear();
  waiting_bytes_ = 0;
}

void AppendPrimary::push_entry(Buffer bytes, uint64_t end, std::vector<Waiter> waiters) {
  entry_bytes_ += bytes.size();
  length_ = end;
  for (Waiter& waiter : waiters) waiter.record.data = {};
  entries_.push_back({std::move(bytes), end, std::move(waiters)});
  changed_.notify();
}

// --- Replicas ---

// Gives one replica the entries that it lacks, in order, as many at a time as have come together.
Task<> AppendPrimary::feed(std::shared_ptr<Replica> replica) {
  while (!closed_) {
    std::vector<Buffer> entries = entries_for(*replica);
    if (entries.empty()) {
      co_await changed_.wait();
      replica->last_progress = parts_.env.now();
      continue;
    }
    const size_t count = entries.size();
    auto stored = co_await store(*replica, std::move(entries));
    if (closed_) co_return;  // what was under way is nobody's any more
    replica->failing = !stored;
    if (stored) {
      replica->stored += count;
      replica->last_progress = parts_.env.now();
      advance();
      continue;
    }
    const bool transient = is_transient(stored.error());
    const Duration since = parts_.env.now() - replica->last_progress;
    if (transient && since >= kReplicaLag) note_laggards();
    if (!transient || since >= kReplicaLag)
      close(fmt::format("replica {} at {}: {}", replica->shard.index, server_name(replica->shard),
                        stored.error()));
    if (!closed_) co_await parts_.env.sleep(kStorePause);
  }
}

std::vector<Buffer> AppendPrimary::entries_for(const Replica& replica) const {
  const bool follows = owner_ == LengthOwner::kCommitMark && replica.shard.node != parts_.node;
  // The first entry has no records, so both logs may begin at once.
  const uint64_t end =
      follows ? std::max<uint64_t>(replicas_.front()->stored, 1) - first_entry_ : entries_.size();
  std::vector<Buffer> entries;
  size_t bytes = 0;
  for (uint64_t i = replica.stored - first_entry_; i < end && bytes < kStoreBytes;
       bytes += entries_[i++].bytes.size())
    entries.push_back(entries_[i].bytes);
  return entries;
}

Task<Result<void>> AppendPrimary::store(Replica& replica, std::vector<Buffer> entries) {
  if (replica.shard.node == parts_.node) return store_here(std::move(entries), replica.stored == 0);
  return store_there(replica, std::move(entries));
}

chunk::AppendOrigin AppendPrimary::origin() const {
  return {.identity = {parts_.cluster, {place_.block, 0, place_.generation}},
          .epoch = place_.epoch,
          .activation = activation_,
          .ordinal = active_.ordinal,
          .file_offset = active_.block.file_offset};
}

// A log that is gone, with its disk, is never begun anew: it would seem to have all it ever had.
Task<Result<void>> AppendPrimary::store_here(std::vector<Buffer> entries, bool beginning) {
  CO_TRY(log, beginning ? co_await parts_.logs.find_or_create(origin(), active_.capacity)
                        : co_await parts_.logs.find(origin().identity.name));
  co_return co_await log->append(std::move(entries), place_.epoch, activation_);
}

Task<Result<void>> AppendPrimary::store_there(Replica& replica, std::vector<Buffer> entries) {
  const auto address = Address::parse(replica.shard.address);
  if (!address) co_return fail(Code::kInvalid, "\"{}\" is not an address", replica.shard.address);
  parts_.rpc.expect(*address, replica.shard.node);
  proto::AppendStoreRequest request;
  *request.mutable_replica() =
      append_replica(place_.block, place_.generation, replica.shard.index, replica.shard.node);
  request.set_epoch(place_.epoch.value);
  request.set_activation(activation_);
  request.set_ordinal(active_.ordinal);
  request.set_file_offset(active_.block.file_offset);
  // A repetition sends all entries again, which would only make a full link fuller. Other
  // programs may fill a distant link before this server has measured it.
  const rpc::OwnLink& own = parts_.rpc.own_link();
  const bool is_distant = parts_.rpc.estimate(*address).round_trip_min >= rpc::kWideAreaRoundTrip;
  const Duration limit =
      is_distant
          ? waits::kCommit + waits::kStall
          : kStoreLimit + rpc::stall_allowance(own.may_be_full(parts_.env.now()) ? own.rate : 0);
  CO_TRY_VOID(co_await parts_.rpc.call<proto::AppendStoreReply>(
      *address, rpc::Method::kAppendStore, std::move(request), limit, Buffer::join(entries)));
  co_return Result<void>();
}

void AppendPrimary::commit(uint64_t entries) {
  for (; committed_ < entries; ++committed_) {
    Entry& entry = entries_[committed_ - first_entry_];
    committed_length_ = entry.end;
    for (Waiter& waiter : entry.waiters) waiter.stored();
    entry.waiters.clear();
  }
}

uint64_t AppendPrimary::stored_by_quorum() const {
  std::vector<uint64_t> stored;
  for (const auto& replica : replicas_) stored.push_back(replica->stored);
  std::ranges::sort(stored, std::greater());
  return stored[metadata::append_quorum(stored.size()) - 1];
}

// All entries that are stored meanwhile share the next request to the owner.
Task<> AppendPrimary::acknowledge() {
  while (!closed_) {
    const uint64_t entries = stored_by_quorum();
    if (entries <= committed_) {
      co_await changed_.wait();
      continue;
    }
    const auto told = co_await tell_owner(entries_[entries - 1 - first_entry_].end);
    if (!told) close(fmt::format("its length was not recorded: {}", told.error()));
    if (closed_) co_return;
    commit(entries);
    advance();
  }
}

Task<Result<void>> AppendPrimary::tell_owner(uint64_t length) {
  if (owner_ == LengthOwner::kCommitMark) {
    CO_TRY(log, co_await parts_.logs.find(origin().identity.name));
    co_return co_await log->mark_committed(length);
  }
  if (length == committed_length_) co_return Result<void>();
  CO_TRY_VOID(co_await execute_openly(parts_.metadata,
                                      metadata::AcknowledgeAppend{.file = place_.file,
                                                                  .block = place_.block,
                                                                  .node = parts_.node,
                                                                  .activation = activation_,
                                                                  .length = length},
                                      kAcknowledgeLimit));
  co_return Result<void>();
}

// Forgets the entries that are acknowledged and on every replica.
void AppendPrimary::advance() {
  if (owner_ == LengthOwner::kMajority) commit(stored_by_quorum());
  const uint64_t everywhere = std::ranges::min(replicas_, {}, &Replica::stored)->stored;
  while (first_entry_ < std::min(everywhere, committed_)) {
    entry_bytes_ -= entries_.front().bytes.size();
    entries_.pop_front();
    ++first_entry_;
  }
  changed_.notify();
}

// --- The end ---

Task<Result<uint64_t>> AppendPrimary::committed_length(std::shared_ptr<AppendPrimary> self) {
  while (!self->closed_ && !self->activated_) co_await self->changed_.wait();
  if (self->closed_)
    co_return fail(Code::kPrecondition,
                   "block {} is not open for appends on this server; open the file again",
                   self->place_.block);
  co_return self->committed_length_;
}

// Its call has not fallen silent, and another server would not get its entries sooner.
bool AppendPrimary::keeps_pace(const Replica& replica) const {
  if (replica.failing || replica.shard.node == parts_.node) return false;
  uint64_t rate = 0;
  std::vector<uint64_t> others;
  for (const auto& each : replicas_) {
    const auto address = Address::parse(each->shard.address);
    if (!address || each->shard.node == parts_.node) continue;
    if (each.get() == &replica)
      rate = parts_.rpc.estimate(*address).send_rate;
    else if (each->stored > replica.stored)
      others.push_back(parts_.rpc.estimate(*address).send_rate);
  }
  // The replicas share this server's link unevenly, so only a part of the others' rate is certain.
  const Detour detour{entry_bytes_, median_rate(std::move(others)) / kUnevenShares, kReplicaLag};
  return rate == 0 || !is_detour_quicker({entry_bytes_, rate, rate}, detour);
}

// Notes the replicas that lack an entry and have made no progress for too long. Returns the first.
const AppendPrimary::Replica* AppendPrimary::note_laggards() {
  if (closed_) return nullptr;
  const Replica* first = nullptr;
  for (const auto& replica : replicas_) {
    const bool behind = replica->stored < first_entry_ + entries_.size();
    if (!behind || parts_.env.now() - replica->last_progress < kReplicaLag || keeps_pace(*replica))
      continue;
    laggards_.push_back(replica->shard.node);
    if (first == nullptr) first = replica.get();
  }
  return first;
}

Task<> AppendPrimary::watch() {
  while (!closed_) {
    co_await parts_.env.sleep(kReplicaLag / 4);
    const Instant now = parts_.env.now();
    if (const Replica* laggard = note_laggards())
      close(
          fmt::format("replica {} at {} lags", laggard->shard.index, server_name(laggard->shard)));
    if (now - last_record_ >= parts_.idle && entries_.empty()) close("nobody appends");
  }
}

void AppendPrimary::close(const std::string& why) {
  if (closed_) return;
  parts_.env.log().info("append block {} is to be sealed: {}", place_.block, why);
  closed_ = true;
  refuse_waiting();
  // What was given to replicas may be stored: a responder that is dropped says so.
  entries_.clear();
  changed_.notify();
}

}  // namespace dogfs::nodes
