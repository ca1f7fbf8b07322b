#include "nodes/metadata/state/metadata_group.h"

#include <algorithm>

#include "core/namespace/api/cluster_version.h"
#include "core/proto/namespace_codec.h"
#include "core/rpc/waits.h"
#include "nodes/transport/held_work.h"

namespace dogfs::nodes {
namespace {

// The usual answers have fields below 16, whose tags are one byte long, and are not decoded.
template <class Kind>
std::optional<Kind> answer_of_kind(const Committed& committed) {
  const std::string_view bytes = committed.reply.text();
  if (bytes.empty() || static_cast<uint8_t>(bytes.front()) < 0x80) return std::nullopt;
  const auto response = proto::decode_response(bytes);
  const Kind* kind = response && *response ? std::get_if<Kind>(&**response) : nullptr;
  return kind != nullptr ? std::optional(*kind) : std::nullopt;
}

// Background work on files and blocks, which clients may change before its entry is applied.
bool works_on_files(const metadata::Operation& operation) {
  constexpr std::string_view kNames[] = {
      "count_live_bytes",  "convert_files",     "convert_blocks",      "check_demands",
      "finish_conversion", "withdraw_marks",    "record_snapshot_use", "record_snapshot_run",
      "charge_live_links", "redate_retentions", "remove_step",         "advance_trash",
      "adopt_shards"};
  const auto* step = std::get_if<metadata::StepTreeSnapshots>(&operation);
  return step != nullptr ? !step->prune.empty()
                         : std::ranges::count(kNames, metadata::operation_name(operation)) > 0;
}

// The leader's own work that may add rows. The exceptions are steps towards freeing space, and the
// creation of the cluster.
bool waits_for_memory(const metadata::Operation& operation) {
  return metadata::leader_operation(operation) && metadata::needs_room(operation) &&
         !std::holds_alternative<metadata::CreateCluster>(operation) &&
         !std::holds_alternative<metadata::MoveVersions>(operation) &&
         !std::holds_alternative<metadata::CountLiveBytes>(operation) &&
         !std::holds_alternative<metadata::CheckDemands>(operation);
}

bool waits_for_leases(const Committed& committed) {
  const auto why = unfinished_in(committed);
  return why && !why->leased.empty();
}

// `premise` may be null or empty.
Task<Result<Committed>> execute_if_due(MetadataGroup& group, metadata::Command command,
                                       const MetadataGroup::Premise* premise) {
  if (auto readers = group.holds().readers_blocking(command.operation); !readers.empty()) {
    const Term asked_in = group.term();
    co_await group.holds().wait_for(std::move(readers));
    if (!group.leads(asked_in))
      co_return fail(Code::kNotLeader, "this server leads the group no more");
    // Commands that were held too may have gone first, such as the renewal of a lease.
    if (premise != nullptr && *premise && !(*premise)())
      co_return fail(Code::kPrecondition, "{} is not due any more",
                     metadata::operation_name(command.operation));
  }
  CO_TRY_VOID(group.check_version(command));
  command.wall = group.time();
  co_return co_await group.host().propose(Buffer::take(proto::encode_command(command)));
}

}  // namespace

std::optional<metadata::Unfinished> unfinished_in(const Committed& committed) {
  return answer_of_kind<metadata::Unfinished>(committed);
}

bool is_referral(const Committed& committed) {
  return answer_of_kind<metadata::Elsewhere>(committed).has_value();
}

MetadataGroup::MetadataGroup(Env& env, RaftHost& host, MetadataState& state)
    : GroupContext(env, host, state),
      stepped_(env),
      holds_(env, [&host] { return host.stretched(WriteHolds::kLease, round_trips::kGroupCall); }) {
  state_.when_stepped([this] { stepped_.notify(); });
  state_.when_leases_end([this] { leases_.note_suspensions(); });
}

MetadataGroup::~MetadataGroup() {
  state_.when_stepped({});
  state_.when_leases_end({});
}

Instant MetadataGroup::end_of_patience() {
  const Duration most = host_.stretched(60ms, 1);
  return env_.now() + most * static_cast<int64_t>(env_.random().between(10, 60)) / 60;
}

uint32_t MetadataGroup::newest_version() const { return state_.newest_version(); }

Result<void> MetadataGroup::check_version(const metadata::Command& command) const {
  auto allowed = metadata::check_version(command, state().settings().cluster_version);
  // Who has just been elected may have applied too little to know the version.
  if (!allowed && !is_current())
    return fail(Code::kUnavailable,
                "the leader is new and does not know the cluster's version yet");
  return allowed;
}

Task<Result<Committed>> MetadataGroup::execute(metadata::Command command) {
  return execute_if_due(*this, std::move(command), nullptr);
}

void MetadataGroup::execute(std::string_view command, RaftHost::ProposalThen then) {
  host_.propose(Buffer::take(proto::stamped_command(command, time())), std::move(then));
}

Task<Result<metadata::Reply>> MetadataGroup::propose(Term asked_in, metadata::Operation operation,
                                                     Premise premise) {
  if (!leads(asked_in)) co_return fail(Code::kNotLeader, "this server leads the group no more");
  if (waits_for_memory(operation) && memory_pressure() == MemoryPressure::kFull)
    co_return fail(Code::kNoSpace, "{} waits, because the memory of a metadata server is full",
                   metadata::operation_name(operation));
  metadata::Command command;
  command.operation = std::move(operation);
  while (works_on_files(command.operation) && env_.buggify(kProposalHeldUp)) {
    co_await env_.sleep(kHoldUpStep);
    if (!leads(asked_in)) co_return fail(Code::kNotLeader, "this server leads the group no more");
  }
  const bool is_step = std::holds_alternative<metadata::StepGroup>(command.operation);
  CO_TRY(committed, co_await execute_if_due(*this, command, &premise));
  while (auto why = unfinished_in(committed)) {
    if (is_step) {
      // The step's sender has little time, and sends it again.
      if (!why->leased.empty()) co_await leases_.recall(std::move(why->leased), end_of_patience());
      break;
    }
    if (why->leased.empty()) {
      CO_TRY(finished, co_await finisher_(command, std::move(committed), premise));
      committed = std::move(finished);
      if (!waits_for_leases(committed)) break;
      continue;
    }
    co_await leases_.recall(std::move(why->leased), env_.now() + waits::kCommit);
    if (!leads(asked_in)) co_return fail(Code::kNotLeader, "this server leads the group no more");
    if (premise && !premise())
      co_return fail(Code::kPrecondition, "{} is not due any more",
                     metadata::operation_name(command.operation));
    CO_TRY(repeated, co_await execute_if_due(*this, command, &premise));
    committed = std::move(repeated);
  }
  CO_TRY(response, proto::decode_response(committed.reply.text()));
  co_return response;
}

std::optional<CurrentState> MetadataGroup::current() {
  if (!leading() || !is_current()) return std::nullopt;
  return CurrentState(*this);
}

Task<Result<CurrentState>> MetadataGroup::catch_up() {
  if (const auto known = current()) co_return *known;
  co_return co_await read_barrier();
}

Task<Result<CurrentState>> MetadataGroup::read_barrier() {
  CO_TRY_VOID(co_await host_.read_barrier());
  if (const auto known = current()) co_return *known;
  co_return fail(Code::kNotLeader, "this server leads the group no more");
}

void MetadataGroup::describe(Metrics& metrics) const {
  const raft::Core& core = host_.core();
  metrics.add("dogfs_raft_is_leader", "1 while this server leads.", leading());
  metrics.add("dogfs_raft_has_leader", "1 while it knows a leader.", core.leader().node.value != 0);
  metrics.add("dogfs_raft_term", "The current term.", core.term().value);
  metrics.add("dogfs_raft_last_index", "The end of the log.", core.last().index.value);
  metrics.add("dogfs_raft_commit_index", "The last committed entry.", core.commit().value);
  metrics.add("dogfs_raft_applied_index", "The last applied entry.", host_.applied().value);
}

}  // namespace dogfs::nodes
