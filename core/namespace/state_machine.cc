#include "core/namespace/state_machine.h"

#include "core/base/check.h"
#include "core/base/digest.h"
#include "core/base/mutation.h"
#include "core/namespace/adoption.h"
#include "core/namespace/appends.h"
#include "core/namespace/clearance/premises.h"
#include "core/namespace/cluster.h"
#include "core/namespace/cluster_version.h"
#include "core/namespace/contents.h"
#include "core/namespace/damage.h"
#include "core/namespace/directories.h"
#include "core/namespace/encryption/key_ring.h"
#include "core/namespace/files.h"
#include "core/namespace/garbage.h"
#include "core/namespace/groups/execution.h"
#include "core/namespace/groups/steps.h"
#include "core/namespace/holds.h"
#include "core/namespace/import.h"
#include "core/namespace/known_blocks.h"
#include "core/namespace/layouts.h"
#include "core/namespace/objects/buckets.h"
#include "core/namespace/objects/multipart.h"
#include "core/namespace/objects/objects.h"
#include "core/namespace/objects/old_versions.h"
#include "core/namespace/packs.h"
#include "core/namespace/path.h"
#include "core/namespace/quota.h"
#include "core/namespace/repair.h"
#include "core/namespace/sessions.h"
#include "core/namespace/tables.h"
#include "core/namespace/trash.h"
#include "core/namespace/trust/trust_rows.h"
#include "core/namespace/uploads.h"

namespace dogfs::metadata {
namespace {

// Every answer gets the addresses of the moment: a server may have moved since the request was
// first applied, and a repeated request is answered from a row that holds none.
class AddressWriter {
 public:
  explicit AddressWriter(const placement::ClusterMap& map) : map_(map) {}

  // Members as an answer describes them; shards are the last to have any of their own.
  template <class Member>
  void operator()(int, std::string_view, Member& member, size_t = 0) {
    fill(member);
  }

 private:
  template <class Member>
  void fill(Member& member) {
    if constexpr (requires { member.describe(*this); }) member.describe(*this);
  }
  template <class Member>
  void fill(std::optional<Member>& member) {
    if (member) fill(*member);
  }
  template <class Member>
  void fill(std::vector<Member>& list) {
    for (Member& member : list) fill(member);
  }
  void fill(PlacedShard& shard) {
    const auto* node = map_.find(shard.node);
    if (node == nullptr) return;
    shard.address = node->address;
    shard.name = node->name;
  }
  const placement::ClusterMap& map_;
};

Response respond(Tables& tables, LogIndex index, const Command& command) {
  const bool create = std::holds_alternative<CreateCluster>(command.operation);
  if (!tables.created() && !create) {
    return fail(Code::kUnavailable, "the cluster is still being created; try again in a moment");
  }
  const uint32_t version = tables.created() ? tables.settings().settings.cluster_version : 0;
  const auto execute = [&]() -> Response {
    TRY_VOID(check_version(command, version));
    TRY_VOID(check_not_importing(tables, command.operation));
    const EntryContext entry = context_of(index, command);
    return tables.partitioned() ? execute_in_group(tables, entry, command)
                                : execute_command(tables, entry, command);
  };
  if (!leader_operation(command.operation)) return apply_once(tables, command, execute);
  if (command.client) {
    return fail(Code::kInvalid, "{} is not an operation of a session",
                operation_name(command.operation));
  }
  return execute();
}

}  // namespace

Response execute_command(Tables& tables, const EntryContext& entry, const Command& command) {
  const Clearance* clearance = command.client && command.clearance ? &*command.clearance : nullptr;
  if (clearance != nullptr && !premises_hold(tables, *clearance) && !MUTANT("M220"))
    return fail(outdated_premises());
  Response response = std::visit(
      [&](const auto& op) { return dogfs::metadata::apply(tables, entry, op); }, command.operation);
  if (response && clearance != nullptr && !clearance->owned_path.empty())
    give_owner(tables, *clearance);
  return response;
}

StateMachine::StateMachine() : tables_(std::make_unique<Tables>()) {}
StateMachine::StateMachine(Tables tables, LogIndex applied)
    : tables_(std::make_unique<Tables>(std::move(tables))), applied_(applied) {}
StateMachine::~StateMachine() = default;
StateMachine::StateMachine(StateMachine&&) noexcept = default;
StateMachine& StateMachine::operator=(StateMachine&&) noexcept = default;

Response StateMachine::apply(LogIndex index, const Command& command) {
  skip(index);
  Response response = respond(*tables_, index, command);
  AddressWriter addresses(tables_->map());
  if (response) std::visit([&](auto& reply) { reply.describe(addresses); }, *response);
  return response;
}

void StateMachine::skip(LogIndex index) {
  CHECK(index > applied_, "entry {} applied after {}", index, applied_);
  applied_ = index;
}

uint64_t StateMachine::digest() const {
  return Digest().add(applied_.value).add(tables_->rows().digest()).value();
}

const placement::ClusterMap& StateMachine::cluster_map() const { return tables_->map(); }
const ClusterSettings& StateMachine::settings() const { return tables_->settings().settings; }
Counters StateMachine::counters() const { return tables_->counters(); }
bool StateMachine::removal_pending() const {
  return !tables_->settings().importing && !tables_->removals().empty();
}

bool StateMachine::old_versions_pending() const {
  return !tables_->settings().importing && metadata::old_versions_pending(*tables_);
}

bool StateMachine::trash_pending() const {
  return !tables_->settings().importing && metadata::trash_pending(*tables_);
}
uint64_t StateMachine::trash_clock() const { return tables_->settings().trash_clock; }

BlockId StateMachine::allocation_mark(Slot slot) const {
  return compose_id<BlockId>(slot, settings().incarnation, tables_->slot(slot).next_block);
}

}  // namespace dogfs::metadata
