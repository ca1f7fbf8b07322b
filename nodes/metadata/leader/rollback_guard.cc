#include "nodes/metadata/leader/rollback_guard.h"

#include <algorithm>
#include <utility>

#include "core/namespace/api/cluster_version.h"
#include "core/namespace/store/tables.h"
#include "core/rpc/waits.h"

namespace dogfs::nodes {
namespace {

constexpr Duration kLookForLeaderEvery = 1s;
constexpr int kLooksToFollow = 5;
// The wait for a shard report, which a large server sends slowly. Its remembered log position
// reveals a rollback anyway, unless the restored copy is from the last second before the crash.
constexpr Duration kReportAwaited = waits::kAnswer;
constexpr Duration kUnresponsiveAwaited =
    waits::kOpinion;  // after the first heartbeat of any chunk server

constexpr std::string_view kWaysOut =
    "Stop all metadata servers, then start them from their current disks; or give up the newer "
    "changes: dogfs admin accept-loss";

}  // namespace

Task<> RollbackGuard::run() {
  Term watched;  // the term in which this server had caught up with its leader at the last check
  uint64_t blocks = 0;
  for (int looks = 0; looks < kLooksToFollow;) {
    co_await env_.sleep(kLookForLeaderEvery);
    const bool follows = !group_.leading() && group_.host().core().leader().node;
    looks = follows ? looks + 1 : 0;
    const bool level =
        follows && group_.is_current() && !group_.state().tables().settings().importing;
    const uint64_t before =
        std::exchange(blocks, group_.state().tables().local().groups().blocks_given_out());
    if (level && watched == group_.term() && blocks > before) saw_trusted_leader_ = true;
    watched = level ? group_.term() : Term();
  }
  followed_ = true;
}

Task<Result<void>> RollbackGuard::hear(SeenLogPosition testimony) {
  if (!rollback_evidence_in(testimony)) {
    if (!own_evidence().empty()) co_await record();
    co_return Result<void>();
  }
  // Pass a read barrier first: a new or deposed leader may just be behind, and not rolled back.
  if (!co_await group_.host().read_barrier())
    co_return fail(Code::kUnavailable, "this metadata server may not be the leader any more");
  auto proof = rollback_evidence_in(testimony);
  if (!proof) co_return Result<void>();
  const Incarnation seen = proof->seen;
  if (!proof_ || proof_->at != proof->at)
    env_.log().error(
        "the metadata were restored from an old copy: {}. The cluster is read-only "
        "and deletes nothing. {}",
        proof->text, kWaysOut);
  if (!proof_ || proof_->at != proof->at || proof_->seen < seen) proof_ = std::move(proof);
  co_await record();
  co_return Result<void>();
}

Task<> RollbackGuard::record() {
  const auto current = group_.current();
  if (!current) co_return;
  const metadata::SettingsRow& row = current->tables().settings();
  if (row.settings.cluster_version >= metadata::kTrustedStatusVersion &&
      row.rolled_back_from < proof_->seen && group_.id() == kRootGroup)
    (void)co_await current->propose(
        metadata::RecordRollback{proof_->seen});  // a failure is retried
}

std::string RollbackGuard::own_evidence() const {
  return proof_ && proof_->at == group_.state().settings().incarnation ? proof_->text : "";
}

void RollbackGuard::note_group_evidence(std::string evidence, Incarnation seen) {
  const Incarnation at = group_.state().settings().incarnation;
  if (seen >= at && own_evidence().empty())
    proof_ = RollbackEvidence{at, seen, std::move(evidence)};
}

void RollbackGuard::note_root_evidence(std::string evidence, Incarnation incarnation) {
  root_evidence_ = std::move(evidence);
  root_incarnation_ = incarnation;
}

std::optional<RollbackGuard::RollbackEvidence> RollbackGuard::rollback_evidence_in(
    const SeenLogPosition& testimony) const {
  const auto& state = group_.state();
  const placement::Node* witness = state.cluster_map().find(testimony.node);
  const metadata::SettingsRow& row = state.tables().settings();
  if (row.importing) return std::nullopt;
  const Incarnation at = row.settings.incarnation;
  if (witness == nullptr) {
    if (group_.id() != kRootGroup) return std::nullopt;  // its cluster map may lag the root group's
    // An unknown node id proves no rollback in a cluster without chunk servers, which may await an
    // import.
    if (testimony.node.value < row.next_node ||
        state.cluster_map().registered(placement::NodeKind::kChunk) == 0)
      return std::nullopt;
    return RollbackEvidence{
        at, std::max(at, testimony.incarnation),
        fmt::format("a chunk server has the id {}, which the log never gave out", testimony.node)};
  }
  if (testimony.incarnation > at)
    return RollbackEvidence{
        at, testimony.incarnation,
        fmt::format("{} knows of an import or a recovery that the log lacks", witness->name)};
  if (testimony.incarnation == at && !log_has(testimony.furthest))
    return RollbackEvidence{
        at, at,
        fmt::format("{} knows entry {} of term {}, which the log lacks", witness->name,
                    testimony.furthest.index, testimony.furthest.term)};
  for (const BlockId block : testimony.blocks)
    if (state.tables().local().slots().contains(slot_of(block)) &&
        block >= state.allocation_mark(slot_of(block)))
      return RollbackEvidence{
          at, incarnation_of(block),
          fmt::format("{} has block {}, which the log never gave out", witness->name, block)};
  return std::nullopt;
}

// Of entries that a snapshot has replaced, only the highest term is known.
bool RollbackGuard::log_has(raft::LogPosition position) const {
  if (position.index > group_.host().applied()) return false;
  const raft::Log& log = group_.host().core().log();
  const auto term = log.term_at(position.index);
  return term ? *term == position.term : position.term <= log.snapshot().last.term;
}

void RollbackGuard::heard_heartbeat(NodeId node, bool report_due) {
  const Instant first = first_heard_.try_emplace(node, env_.now()).first->second;
  const Duration awaited = group_.host().stretched(kReportAwaited, round_trips::kGroupCall);
  if (!report_due || env_.now() - first >= awaited) heard_out_.insert(node);
}

bool RollbackGuard::has_heard_all(placement::NodeState up_to) const {
  return followed_ ||
         std::ranges::all_of(group_.state().cluster_map().nodes(), [&](const auto& entry) {
           const placement::Node& node = entry.second;
           return node.kind != placement::NodeKind::kChunk || node.state > up_to ||
                  heard_out_.contains(node.id);
         });
}

bool RollbackGuard::found() const {
  const metadata::SettingsRow& row = group_.state().tables().settings();
  return row.rolled_back_from || (proof_ && proof_->at == row.settings.incarnation) ||
         !root_evidence_.empty();
}

std::string RollbackGuard::evidence() const {
  if (!found()) return "";
  return proof_ ? proof_->text : "a chunk server has seen more of the log than there is";
}

bool RollbackGuard::trusted() const {
  if (found() || group_.state().settings().incarnation < root_incarnation_) return false;
  if (saw_trusted_leader_ || has_heard_all(placement::NodeState::kDead)) return true;
  // Wait a little for unresponsive chunk servers too: after a power loss they all return shortly.
  return has_heard_all(placement::NodeState::kLive) &&
         std::ranges::any_of(first_heard_, [this](const auto& heard) {
           return env_.now() - heard.second >=
                  group_.host().stretched(kUnresponsiveAwaited, round_trips::kGroupCall);
         });
}

bool RollbackGuard::confirms_log_position() const {
  return !found() && has_heard_all(placement::NodeState::kSuspect);
}

Result<void> RollbackGuard::check(const metadata::Operation& operation) const {
  if (found() && !std::holds_alternative<metadata::RegisterClient>(operation))
    return fail(Code::kPrecondition,
                "the cluster is read-only: its metadata were restored from an old copy. {}",
                kWaysOut);
  const bool gives_out = std::holds_alternative<metadata::AllocateBlocks>(operation) ||
                         std::holds_alternative<metadata::OpenAppend>(operation) ||
                         std::holds_alternative<metadata::ReserveBlock>(operation) ||
                         std::holds_alternative<metadata::BeginConversion>(operation);
  if (!gives_out || trusted()) return {};
  return fail(Code::kUnavailable,
              "the metadata leader has just started, and waits to hear the chunk servers");
}

Task<Result<void>> RollbackGuard::accept() {
  CO_TRY(current, co_await group_.catch_up());
  if (!found())
    co_return fail(
        Code::kPrecondition,
        "there is no rollback to accept: no chunk server has seen more than the log has");
  const Incarnation seen = proof_ ? proof_->seen : Incarnation();
  // The loop repeats only in a cluster whose log could not record the incarnation that was seen.
  do {
    CO_TRY_VOID(co_await current.propose(metadata::RaiseIncarnation{}));
  } while (current.state().settings().incarnation <= seen);
  env_.log().warning("an operator accepted the rollback of the metadata");
  co_return Result<void>();
}

}  // namespace dogfs::nodes
