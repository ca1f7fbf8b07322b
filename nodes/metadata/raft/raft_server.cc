#include "nodes/metadata/raft/raft_server.h"

#include <algorithm>

#include "core/chunk/emptied_directory.h"
#include "core/env/disk.h"
#include "core/env/nursery.h"
#include "core/env/shortage.h"
#include "core/proto/raft.pb.h"
#include "core/proto/raft_codec.h"
#include "core/raft/record.h"
#include "nodes/metadata/raft/damage_history.h"
#include "nodes/metadata/raft/directory_check.h"
#include "nodes/server/data_directory.h"

namespace dogfs::nodes {
namespace {
std::map<NodeId, Address> addresses_of(const std::vector<MetadataPeer>& peers) {
  std::map<NodeId, Address> addresses;
  for (const auto& peer : peers) addresses[peer.node] = peer.address;
  return addresses;
}

RaftHostOptions host_options(const RaftServerOptions& options, StoreId store) {
  RaftHostOptions host;
  host.raft.group = kRootGroup;
  host.raft.self = {options.node, store};
  host.raft.tail_entries = options.tail_entries;
  host.raft.lease_drift_percent = options.lease_drift_percent;
  host.tick = options.tick;
  host.snapshot_after_bytes = options.snapshot_after_bytes;
  return host;
}

bool has_peers(const RaftServerOptions& options) {
  return !options.seeds.empty() ||
         std::ranges::any_of(options.peers,
                             [&](const MetadataPeer& peer) { return peer.node != options.node; });
}

// The log of a group before its first entry (core/raft/README.md).
Result<raft::SnapshotMeta> first_configuration(const Bootstrap& bootstrap) {
  raft::SnapshotMeta birth;
  birth.configuration.voters = bootstrap.voters;
  std::sort(birth.configuration.voters.begin(), birth.configuration.voters.end());
  if (birth.configuration.empty() || !birth.configuration.valid())
    return fail(Code::kInvalid, "the first members are not a valid group");
  return birth;
}

// Marked first: what a write that is still under way leaves behind is worth nothing.
Task<Result<void>> set_log_aside(Env& env, StartHistory& starts) {
  if (auto noted = co_await starts.note(StartHistory::Own::kBlank);
      !noted && !is_shortage(noted.error()))
    co_return noted;
  co_return co_await set_aside(env, {kWalDirectory, kSnapshotDirectory});
}

std::string set_aside_for(const Error& damage) {
  return "the log was set aside, below damaged-*: " + damage.message;
}

bool is_in_own_name(const trust::Principal& sender, const raft::Envelope& envelope) {
  return !sender.pinned || sender.node == envelope.from.node;
}

}  // namespace

RaftServer::RaftServer(Env& env, const RaftServerOptions& options, Found found,
                       ReplicatedState& state)
    : env_(env),
      directory_(options.directory),
      has_peers_(has_peers(options)),
      identity_{options.cluster, options.node, found.store, {}},
      found_(std::move(found)),
      client_(env, identity_),
      overtaking_(env, identity_),
      peers_(env, client_, overtaking_, addresses_of(options.peers)),
      groups_(env,
              {.root = host_options(options, identity_.store),
               .segment_bytes = options.segment_bytes,
               .make_state = options.make_state},
              {.wal = *found_.wal,
               .snapshots = {kSnapshotDirectory, options.cluster, identity_.store, kRootGroup},
               .peers = peers_,
               .state = state,
               .observer = options.observer},
              std::move(found_.recovered)),
      scrubber_(env, *found_.wal, groups_, found_.damage),
      scrub_pause_(options.scrub_pause),
      founded_(options.founded),
      over_(env) {}

Task<Result<std::unique_ptr<RaftServer>>> RaftServer::open(Env& env, RaftServerOptions options,
                                                           ReplicatedState& state) {
  CO_TRY(damaged_before, co_await finish_set_aside(env, {kWalDirectory, kSnapshotDirectory}));
  // It founded the group, or joined it, and lost that.
  if (damaged_before) options.bootstrap.reset();
  CO_TRY_VOID(co_await check_complete(env, options.directory));
  auto starts = std::make_unique<StartHistory>(env);
  CO_TRY_VOID(co_await starts->read());
  proto::DamageReport damage = co_await read_damage_history(env);
  auto found = co_await read_back(env, options, *starts);
  if (!found && found.error().is(Code::kCorrupt) && has_peers(options)) {
    env.log().error(
        "the data directory is damaged and set aside, below damaged-*; this server comes back as a "
        "new member and takes no part in what it had promised: {}",
        found.error());
    co_await record_damage(env, damage, set_aside_for(found.error()));
    CO_TRY_VOID(co_await set_log_aside(env, *starts));
    options.bootstrap.reset();
    found = co_await read_back(env, options, *starts);
  }
  if (!found) co_return fail(found.error());
  found->starts = std::move(starts);
  found->damage = std::move(damage);
  co_return std::unique_ptr<RaftServer>(new RaftServer(env, options, std::move(*found), state));
}

Task<Result<RaftServer::Found>> RaftServer::read_back(Env& env, RaftServerOptions options,
                                                      StartHistory& starts) {
  CO_TRY(identity, co_await read_identity(env, options.cluster, options.node));
  if (!identity) CO_TRY_VOID(co_await starts.note(StartHistory::Own::kBlank));
  if (!identity && !options.bootstrap) CO_TRY_VOID(co_await remove_unfinished_log(env));
  co_return co_await read_back_log(env, std::move(options),
                                   identity ? std::optional(identity->store) : std::nullopt);
}

// `store` of the identity, if there is one.
Task<Result<RaftServer::Found>> RaftServer::read_back_log(Env& env, RaftServerOptions options,
                                                          std::optional<StoreId> store) {
  Found found;
  found.blank = !store;
  found.store = StoreId(env.random().next() | 1);
  if (store)
    found.store = *store;
  else if (options.bootstrap)
    found.store = options.bootstrap->store;
  std::map<GroupId, raft::Replay> replays;
  raft::Replay& root = replays[kRootGroup];
  bool empty = true;
  const auto add = [&](const wal::Record& logged) -> Result<void> {
    empty = false;
    TRY(record, raft::decode_record(logged.payload.view()));
    // A later build has written it.
    if (record.group != kRootGroup && !options.make_state)
      return fail(Code::kUnsupported, "the log has records of group {}", record.group);
    return replays[record.group].add(record.body);
  };
  const wal::Options log{.directory = kWalDirectory,
                         .cluster = options.cluster,
                         .store = found.store,
                         .segment_bytes = options.segment_bytes,
                         .reserve_bytes = options.reserve_bytes,
                         .zeros_ahead_bytes = options.zeros_ahead_bytes};
  CO_TRY(opened, co_await wal::Wal::open(env, log, add));
  found.wal = std::move(opened);
  // It may have voted and acknowledged under this id, and all of it is gone.
  if (store && empty)
    co_return fail(
        Code::kCorrupt,
        "{}/ is empty, and nothing says whether it always was; treat the directory as lost",
        kWalDirectory);
  if (found.blank && options.bootstrap && root.state().snapshot.configuration.empty()) {
    CO_TRY(birth, first_configuration(*options.bootstrap));
    CO_TRY_VOID(root.add(birth));
    found.birth = std::move(birth);
  }
  for (auto& [group, replay] : replays) {
    CO_TRY(recovered, std::move(replay).take());
    found.recovered.emplace(group, std::move(recovered));
  }
  co_return found;
}

void RaftServer::register_with(rpc::Server& server) {
  server.handle_one_way(rpc::Method::kRaftMessages,
                        [this](const rpc::Call& call) { receive_messages(call); });
  server.handle(rpc::Method::kRaftSnapshotPiece,
                [this](rpc::Call call) { return receive_snapshot_piece(std::move(call)); });
}

void RaftServer::receive_messages(const rpc::Call& call) {
  auto messages = proto::decode_raft_frame(call.message);
  if (!messages) {
    env_.log().warning("raft messages from {}: {}", call.peer.address.to_string(),
                       messages.error());
    return;
  }
  const auto is_forged = [&](const raft::Message& message) {
    return !is_in_own_name(call.peer.principal, message.envelope);
  };
  if (std::ranges::any_of(*messages, is_forged)) {
    env_.log().warning("{} sent Raft messages in the name of another member",
                       call.peer.principal.to_string());
    return;
  }
  // Streams keep their order, but an old connection can deliver after the one that replaced it.
  if (!late_.empty() && env_.random().chance(1, 2))
    std::ranges::move(std::exchange(late_, {}), std::back_inserter(*messages));
  else if (late_.empty() && env_.buggify("raft messages come again, late"))
    late_ = *messages;
  groups_.receive(*std::move(messages));
}

Task<Result<rpc::Reply>> RaftServer::receive_snapshot_piece(rpc::Call call) {
  proto::RaftSnapshotPieceRequest request;
  CO_TRY_VOID(rpc::parse(call.message, request));
  CO_TRY_VOID(proto::validate(request.offer));
  if (!is_in_own_name(call.peer.principal, request.offer.envelope))
    co_return fail(Code::kDenied, "{} sent a snapshot in the name of another member",
                   call.peer.principal.to_string());
  request.bytes = std::move(call.bulk);
  CO_TRY(next, co_await groups_.receive_snapshot_piece(std::move(request)));
  proto::RaftSnapshotPieceReply reply;
  reply.set_next_offset(next);
  co_return rpc::Reply{rpc::serialize(reply), {}};
}

Task<Result<void>> RaftServer::run() {
  co_await nursery(env_, [this](Nursery& children) { return drive(children); });
  if (sets_aside_) {
    const auto aside = co_await set_log_aside(env_, *found_.starts);
    if (!aside) env_.log().error("{} could not be set aside: {}", directory_, aside.error());
    begins_anew_ = aside.has_value();
  }
  co_return fail(ended_.value_or(Error{Code::kClosed, "stopped"}));
}

Task<> RaftServer::drive(Nursery& children) {
  children.spawn(found_.wal->run());
  children.spawn(client_.run());
  children.spawn(overtaking_.run());
  children.spawn(take_part());
  children.spawn(watch_directory());
  children.spawn(scrubber_.run(scrub_pause_));
  co_await over_.wait();
}

// Writes to the open log would still succeed, and be gone with the process.
Task<> RaftServer::watch_directory() {
  for (;;) {
    co_await env_.sleep(chunk::kLookForIdentityEvery);
    if (host().started() && co_await chunk::was_emptied(env_.disk(), ""))
      end({Code::kIo,
           fmt::format("the files in {} were removed while the server ran; start it again",
                       directory_)});
  }
}

Task<> RaftServer::take_part() {
  Result<void> ended = co_await make_whole();
  if (ended && gate_) co_await gate_();
  if (ended) ended = co_await groups_.run();
  const Error error = ended ? Error{Code::kClosed, "stopped"} : ended.error();
  // The log is whole, but the snapshot that it stands on is not: no better than a damaged log.
  const bool damaged = error.is(Code::kCorrupt) || error.is(Code::kNotFound);
  if (!host().started() && damaged && has_peers_) {
    env_.log().error("{} is damaged; what it holds is kept below damaged-*: {}", directory_, error);
    sets_aside_ = true;
    co_await record_damage(env_, found_.damage, set_aside_for(error));
  }
  end(error);
}

void RaftServer::end(Error error) {
  if (!ended_) ended_ = std::move(error);
  over_.set();
}

void RaftServer::leave(Directory directory) {
  sets_aside_ = directory == Directory::kCountsNoMore;
  begins_anew_ = true;
  end({Code::kClosed, "begins anew"});
}

// The identity is written last: a directory that has one is whole, and its log holds a record at
// least. A first member is written down as one before it takes part in anything.
Task<Result<void>> RaftServer::make_whole() {
  if (found_.blank) {
    raft::Record first{kRootGroup, raft::HardState()};
    if (found_.birth) first.body = *found_.birth;
    CO_TRY(ticket, found_.wal->append(kRootGroup, {raft::encode_record(first)}));
    CO_TRY_VOID(co_await found_.wal->durable(ticket));
    CO_TRY_VOID(
        co_await write_identity(env_, {identity_.cluster, identity_.node, identity_.store}));
  }
  // With a full disk it is not counted: others are told of the start before once more.
  if (auto begun = co_await found_.starts->begin(identity_.store);
      !begun && !is_shortage(begun.error()))
    co_return begun;
  co_return founded_ ? founded_() : Result<void>();
}

}  // namespace dogfs::nodes
